#include <unistd.h>

#include <array>
#include <map>
#include <memory>

#include "command_line.hpp"
#include "notation.hpp"
#include "object_options.hpp"
#include "output/table.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

constexpr const char* txn_footer =
    R"(If all conditions hold, the operations before --else are applied, otherwise those after it: all or nothing, with one
version. Each of the two lists may name a key only once. Exit code 7: a condition did not hold.

Examples:
  artillery txn --put a 1 --put b 2 --del c
  artillery txn --if-version stock 1.42 --if-absent order/7 --add stock -1 --put order/7 open --else --add conflicts 1
  artillery txn --if-absent leader --put leader me --expires 30s)";

struct txn_option {
  const char* name;
  const char* arguments;
  int count;
  const char* description;
};

constexpr std::array<txn_option, 9> txn_options{{
    {"--if-version", "KEY E.S", 2, "Condition: the object has this version"},
    {"--if-absent", "KEY", 1, "Condition: the object does not exist"},
    {"--if-present", "KEY", 1, "Condition: the object exists"},
    {"--put", "KEY VALUE", 2, "Write an object"},
    {"--expires", "DURATION", 1, "Erase the object of the --put before it after this time"},
    {"--del", "KEY", 1, "Erase an object"},
    {"--add", "KEY N", 2, "Add a number, which may be negative, to a counter"},
    {"--append", "KEY VALUE", 2, "Append to a value"},
    {"--set-expiry", "KEY DURATION", 2, "Erase an existing object after this time, or `never`"},
}};

/// One use of an option.
struct txn_step {
  std::string name;
  std::vector<std::string> words;

  /// Returns the last word, converted by `parse`.
  template <class Parse>
  auto last(Parse parse, const std::string& expected) const {
    const auto value = parse(words.back());
    if (!value)
      throw CLI::ValidationError(name, "invalid value '" + output::printable(words.back()) + "': expected " + expected);
    return *value;
  }
  [[nodiscard]] artillery::bytes key() const { return checked_key(name, words.front()); }
  [[nodiscard]] artillery::replication::lifetime lifetime() const {
    return artillery::replication::expires_after(last(parse_lifetime, expected_lifetime));
  }
};

constexpr const char* expected_amount = "a signed 64-bit number, such as 1 or -5";

/// Returns the conditions and operations in the order of the command line.
std::vector<txn_step> txn_steps(const CLI::App& app) {
  std::vector<txn_step> steps;
  std::map<const CLI::Option*, std::size_t> used;
  for (const CLI::Option* option : app.parse_order()) {  // one entry for each word
    const std::string name = option->get_name();
    if (name == "--else") steps.push_back({name, {}});
    for (const txn_option& known : txn_options) {
      if (name != known.name) continue;
      const std::size_t at = used[option]++;
      if (at % static_cast<std::size_t>(known.count) == 0) steps.push_back({name, {}});
      steps.back().words.push_back(option->results().at(at));
    }
  }
  return steps;
}

artillery::replication::transaction transaction_from(const std::vector<txn_step>& steps) {
  using artillery::replication::lifetime;
  artillery::replication::transaction made;
  bool is_after_else = false;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const txn_step& step = steps[i];
    const std::string& name = step.name;
    if (is_after_else && (name == "--else" || name.starts_with("--if-")))
      throw CLI::ValidationError(name, "only operations may follow --else");
    if (name == "--expires" && (i == 0 || steps[i - 1].name != "--put"))
      throw CLI::ValidationError(name, "expected --put KEY VALUE right before it");
    if (name == "--if-version")
      made.if_version(step.key(), step.last(parse_version, "EPOCH.PLACE as `get` shows it, such as 1.42"));
    if (name == "--if-absent") made.if_absent(step.key());
    if (name == "--if-present") made.if_present(step.key());
    if (name == "--put") {
      const bool expires = i + 1 < steps.size() && steps[i + 1].name == "--expires";
      made.put(step.key(), step.words.back(), expires ? steps[i + 1].lifetime() : lifetime{});
    }
    if (name == "--del") made.erase(step.key());
    if (name == "--add") made.add(step.key(), step.last(parse_amount, expected_amount));
    if (name == "--append") made.append(step.key(), step.words.back());
    if (name == "--set-expiry")
      made.set_lifetime(step.key(), step.words.back() == "never" ? lifetime{} : step.lifetime());
    if (name == "--else") {
      made.otherwise();
      is_after_else = true;
    }
  }
  if (is_after_else && made.conditions().empty())
    throw CLI::ValidationError("--else", "expected a condition before it, such as --if-absent KEY");
  return made;
}

void add_write_options(CLI::App& app, transaction_options& options) {
  add_ack_option(app, options.head_acknowledges);
  add_timeout_option(app, options.common);
  add_common_options(app, options.common);
}

void add_txn(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  CLI::App* txn = app.add_subcommand("txn", "Change several objects together, if conditions hold (transaction)");
  txn->footer(txn_footer);
  for (const txn_option& one : txn_options)
    allow_any_text(txn->add_option(one.name))
        ->description(one.description)
        ->type_name(one.arguments)
        ->type_size(one.count)
        ->take_all();
  txn->add_flag("--else")->description("The following operations are applied if a condition does not hold");
  add_write_options(*txn, *options);
  txn->callback([options, txn, &chosen] {
    const std::vector<txn_step> steps = txn_steps(*txn);
    if (steps.empty()) throw CLI::RequiredError("A condition or an operation, such as --put KEY VALUE,");
    options->what = transaction_from(steps);
    chosen = *options;
  });
}

void add_add(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  auto key = std::make_shared<std::string>();
  auto amount = std::make_shared<std::int64_t>(1);
  options->is_single = true;
  CLI::App* add = app.add_subcommand("add", "Add to a counter, and print the sum");
  add->footer(R"(A counter is a signed 64-bit number in decimal digits. An absent object counts as 0.

Examples:
  artillery add visits
  artillery add stock -5)");
  add_object_key(*add, *key)->required();
  add_parsed_option(*add, "AMOUNT", *amount, parse_amount, expected_amount, "The number to add")
      ->type_name("N")
      ->default_str("1");
  add_write_options(*add, *options);
  add->callback([options, key, amount, &chosen] {
    options->what.add(*key, *amount);
    chosen = *options;
  });
}

void add_append(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  auto key = std::make_shared<std::string>();
  auto value = std::make_shared<std::string>();
  options->is_single = true;
  CLI::App* append = app.add_subcommand("append", "Append to a value, and print its new size");
  append->footer(R"(An absent object counts as empty.

Examples:
  artillery append visitors "anna,")");
  add_object_key(*append, *key)->required();
  allow_any_text(append->add_option("VALUE", *value, "The bytes to append"))->type_name("TEXT")->required();
  add_write_options(*append, *options);
  append->callback([options, key, value, &chosen] {
    options->what.append(*key, *value);
    chosen = *options;
  });
}

void add_lock(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<lock_options>();
  options->value = host_name() + ':' + std::to_string(::getpid());
  CLI::App* lock = app.add_subcommand("lock", "Hold a lock while a program runs, or until the command is interrupted");
  lock->footer(
      R"(Waits until the object KEY is absent, and writes it. The object is erased when this command ends, or --ttl after its
agent has failed. The command ends with the exit code of the program. Exit code 4: the lock was not free within --wait.
Exit code 10: the lock was lost, and the program was ended.

The program gets a fencing token, which is higher for each later holder: a version in $ARTILLERY_LOCK_TOKEN.

Examples:
  artillery lock nightly -- ./report.sh
  artillery lock nightly --wait 0s -- ./report.sh
  artillery lock maintenance --value "anna, until noon")");
  add_object_key(*lock, options->key)->required();
  CLI::Option* program = add_words(*lock, "PROGRAM", "Program to run, and its arguments; write -- before it");
  const auto parse_ttl = [](const std::string& text) {
    const auto time = parse_duration(text);
    return time && *time >= std::chrono::milliseconds{100} ? time : std::nullopt;
  };
  add_parsed_option(*lock, "--ttl", options->time_to_live, parse_ttl, "100ms to 24h, such as 10s, 1m",
                    "How long the lock outlasts a failed agent; choose well more than a failover takes")
      ->type_name("DURATION")
      ->default_str(to_text(options->time_to_live));
  add_parsed_option(*lock, "--wait", options->wait, parse_duration, "0s to 24h, such as 0s, 30s, 5m",
                    "How long to wait for another holder; by default there is no limit")
      ->type_name("DURATION");
  allow_any_text(
      lock->add_option("--value", options->value, "Value of the object; by default the host's name and the process id"))
      ->type_name("TEXT");
  add_timeout_option(*lock, options->common);
  add_common_options(*lock, options->common);
  lock->callback([options, program, &chosen] {
    options->program = program->results();
    chosen = *options;
  });
}

}  // namespace

void add_transaction_commands(CLI::App& app, std::optional<command>& chosen) {
  add_txn(app, chosen);
  add_add(app, chosen);
  add_append(app, chosen);
  add_lock(app, chosen);
}

}  // namespace tool

#include <array>
#include <map>

#include "artillery/replication/transaction.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "control/protocol.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/object_messages.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// txn, add and append.
struct transaction_options {
  common_options common;
  artillery::replication::transaction what;
  bool head_acknowledges = false;
  bool is_single = false;  ///< add and append: the output is that of the one operation
};

/// Describes the number that an operation has returned.
std::string result_text(artillery::replication::transaction::operation::kind what, std::int64_t number) {
  using kind = artillery::replication::transaction::operation::kind;
  switch (what) {
    case kind::put: return "written";
    case kind::erase: return number == 0 ? "was absent" : "deleted";
    case kind::add: return std::to_string(number);
    case kind::append: return std::to_string(number) + " bytes";
    case kind::set_lifetime: return number == 0 ? "unchanged" : "changed";
  }
  return {};
}

exit_code run_transaction(const transaction_options& options) {
  using kind = artillery::replication::transaction::operation::kind;
  control::client client{options.common.socket_path()};
  const json result = send_transaction(client, options.what, options.head_acknowledges, options.common.timeout);
  const bool succeeded = result.at("succeeded").get<bool>();
  const auto& applied = succeeded ? options.what.on_success() : options.what.on_failure();
  output::table table{{"OPERATION", "KEY", "VERSION", "RESULT"}};
  json rows = json::array();
  for (std::size_t i = 0; i < applied.size(); ++i) {
    const auto& one = applied[i];
    const std::string word{artillery::admin::change_words.at(static_cast<std::size_t>(one.what))};
    const auto number = result.at("numbers").at(i).get<std::int64_t>();
    table.add(
        {word, std::string{one.key.text()}, output::field_text(result, "version"), result_text(one.what, number)});
    rows.push_back({{"do", word}, {"key", bytes_to_json(one.key.text())}, {"result", number}});
  }
  json answer{{"version", result.at("version")}};
  if (options.is_single) {
    answer["key"] = rows.at(0).at("key");
    answer[applied.front().what == kind::add ? "sum" : "size"] = rows.at(0).at("result");
    output::print(options.common.format, answer, output::field_text(rows.at(0), "result") + '\n');
    return exit_code::done;
  }
  answer["succeeded"] = succeeded;
  answer["operations"] = std::move(rows);
  output::print(options.common.format, answer, applied.empty() ? std::string{} : table.text());
  if (succeeded) return exit_code::done;
  throw failure{exit_code::condition_not_met,
                std::string{"a condition did not hold; "} +
                    (applied.empty() ? "nothing changed" : "the operations after --else were applied")};
}

constexpr const char* txn_footer =
    R"(If all conditions hold, the operations before --else are applied, otherwise those after it: all or nothing, with one
version. Each of the two lists may name a key only once. Exit code 7: a condition did not hold.

Examples:
  artillery txn --put a 1 --put b 2 --del c
  artillery txn --if-version stock 1.42 --if-absent order/7 --add stock -1 --put order/7 open --else --add conflicts 1
  artillery txn --if-absent leader --put leader me --ttl 30s)";

struct txn_option {
  std::string_view names;  ///< the name, and its aliases after commas
  const char* arguments;
  int count;
  const char* description;
};

constexpr std::array<txn_option, 9> txn_options{{
    {"--if-version", "KEY E.S", 2, "Condition: the key has this version"},
    {"--if-absent", "KEY", 1, "Condition: the key does not exist"},
    {"--if-present", "KEY", 1, "Condition: the key exists"},
    {"--put", "KEY VALUE", 2, "Write a key"},
    {"--ttl,--expires", "DURATION", 1, "Delete the key of the --put before it after this time"},
    {"--del", "KEY", 1, "Delete a key"},
    {"--add", "KEY N", 2, "Add a number, which may be negative, to a counter"},
    {"--append", "KEY VALUE", 2, "Append to a value"},
    {"--set-ttl,--set-expiry", "KEY DURATION", 2, "Delete an existing key after this time, or `never`"},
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
      if (name != known.names.substr(0, known.names.find(','))) continue;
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
    if (name == "--ttl" && (i == 0 || steps[i - 1].name != "--put"))
      throw CLI::ValidationError(name, "expected --put KEY VALUE right before it");
    if (name == "--if-version")
      made.if_version(step.key(), step.last(parse_version, "EPOCH.PLACE as `get` shows it, such as 1.42"));
    if (name == "--if-absent") made.if_absent(step.key());
    if (name == "--if-present") made.if_present(step.key());
    if (name == "--put") {
      const bool expires = i + 1 < steps.size() && steps[i + 1].name == "--ttl";
      made.put(step.key(), step.words.back(), expires ? steps[i + 1].lifetime() : lifetime{});
    }
    if (name == "--del") made.erase(step.key());
    if (name == "--add") made.add(step.key(), step.last(parse_amount, expected_amount));
    if (name == "--append") made.append(step.key(), step.words.back());
    if (name == "--set-ttl") made.set_lifetime(step.key(), step.words.back() == "never" ? lifetime{} : step.lifetime());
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

}  // namespace

void add_txn_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  CLI::App* txn = app.add_subcommand("txn", "Change several keys together, if conditions hold (transaction)");
  txn->footer(txn_footer);
  for (const txn_option& one : txn_options)
    allow_any_text(txn->add_option(std::string{one.names}))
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
    chosen = make_command<run_transaction>(*options);
  });
}

void add_add_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  auto key = std::make_shared<std::string>();
  auto amount = std::make_shared<std::int64_t>(1);
  options->is_single = true;
  CLI::App* add = app.add_subcommand("add", "Add to a counter, and print the sum");
  add->footer(R"(A counter is a signed 64-bit number in decimal digits. An absent key counts as 0.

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
    chosen = make_command<run_transaction>(*options);
  });
}

void add_append_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<transaction_options>();
  auto key = std::make_shared<std::string>();
  auto value = std::make_shared<std::string>();
  options->is_single = true;
  CLI::App* append = app.add_subcommand("append", "Append to a value, and print its new size");
  append->footer(R"(An absent key counts as empty.

Examples:
  artillery append visitors "anna,")");
  add_object_key(*append, *key)->required();
  allow_any_text(append->add_option("VALUE", *value, "The bytes to append"))->type_name("TEXT")->required();
  add_write_options(*append, *options);
  append->callback([options, key, value, &chosen] {
    options->what.append(*key, *value);
    chosen = make_command<run_transaction>(*options);
  });
}

}  // namespace tool

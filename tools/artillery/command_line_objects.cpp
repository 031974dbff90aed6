#include <memory>

#include "command_line.hpp"
#include "notation.hpp"
#include "object_options.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

void add_get(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<get_options>();
  CLI::App* get = app.add_subcommand("get", "Read an object, or several at one moment");
  get->footer(
      R"(Consistency levels:
  strong          linearizable (the default)
  bounded:50ms    the value is at most 50 ms old
  bounded:3       the value lacks at most 3 writes of the object
  eventual        the newest value that this replica holds, acknowledged or not

Examples:
  artillery get limit
  artillery get stock order/7
  artillery get photo --output photo.jpg
  artillery get limit --raw --consistency bounded:200ms)");
  CLI::Option* keys = add_words(*get, "KEY", "Names of the objects")->required();
  add_consistency_option(*get, options->consistency);
  add_route_option(*get, options->route);
  CLI::Option* raw = get->add_flag("--raw", options->raw, "Print only the value, byte for byte");
  get->add_option("--output", options->output, "Write the value to this file")->type_name("FILE")->excludes(raw);
  add_timeout_option(*get, options->common);
  add_common_options(*get, options->common);
  get->callback([options, keys, &chosen] {
    for (const std::string& key : keys->results()) options->keys.push_back(checked_key("KEY", key));
    if (options->keys.size() > 1 && (options->raw || !options->output.empty()))
      throw CLI::ValidationError(options->raw ? "--raw" : "--output", "takes one value: expected one KEY");
    if (options->raw && options->common.format != output_format::table)
      throw CLI::ValidationError("--raw",
                                 "prints only the value, so -o json and -o jsonl are not allowed: expected -o table");
    chosen = *options;
  });
}

void add_value(CLI::App& app, write_options& options) {
  CLI::Option* value =
      add_optional_text(app, "VALUE", options.value, "The value, any bytes; - reads it from standard input")
          ->type_name("TEXT|-");
  app.add_option("--file", options.file, "Read the value from this file")->type_name("FILE")->excludes(value);
}

void require_value(const write_options& options) {
  if (!options.value && options.file.empty()) throw CLI::RequiredError("VALUE (or --file, or - for standard input)");
}

void add_put(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  CLI::App* put = app.add_subcommand("put", "Write an object");
  put->footer(
      R"(Done when every replica of the chain holds the object. Exit code 5: the write may or may not have taken effect. Read
the object, or put it again.

A file or standard input above the agent's --value-size-max is sent in pieces, and becomes visible when it is whole.

Examples:
  artillery put limit 100
  artillery put ticket/7 open --expires 10m
  artillery put photo --file photo.jpg
  tar c . | artillery put backup -)");
  add_object_key(*put, options->key)->required();
  add_value(*put, *options);
  add_parsed_option(*put, "--expires", options->expires, parse_lifetime, expected_lifetime,
                    "Erase the object after this time")
      ->type_name("DURATION");
  add_ack_option(*put, options->head_acknowledges);
  add_timeout_option(*put, options->common);
  add_common_options(*put, options->common);
  put->callback([options, &chosen] {
    require_value(*options);
    chosen = *options;
  });
}

void add_cas(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  auto absent = std::make_shared<bool>(false);
  options->what = write_options::kind::cas;
  CLI::App* cas = app.add_subcommand(
      "cas", "Write an object if it still has the given version, or is still absent (compare and swap)");
  cas->footer(
      R"(Exit code 7: the condition did not hold, and nothing changed. The message shows the version that the object has.

Examples:
  artillery cas lock me --absent
  artillery cas limit 200 --version 1.42)");
  add_object_key(*cas, options->key)->required();
  add_value(*cas, *options);
  CLI::Option* version =
      add_parsed_option(
          *cas, "--version", options->expected, [](const std::string& text) { return parse_version(text); },
          "EPOCH.PLACE as `get` shows it, such as 1.42", "Version that the object must have")
          ->type_name("E.S");
  cas->add_flag("--absent", *absent, "The object must not exist")->excludes(version);
  add_timeout_option(*cas, options->common);
  add_common_options(*cas, options->common);
  cas->callback([options, absent, version, &chosen] {
    require_value(*options);
    if (!*absent && version->empty()) throw CLI::RequiredError("--version (or --absent)");
    chosen = *options;
  });
}

void add_del(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  options->what = write_options::kind::del;
  CLI::App* del = app.add_subcommand("del", "Erase an object, or a range of objects; succeeds also if there is none");
  del->footer(
      R"(Done when the object is erased at every replica of the chain. Exit code 5: it may or may not have been erased. Run
the command again. A range is erased in batches of 256 objects.

Examples:
  artillery del limit
  artillery del --prefix jobs/
  artillery del limit --timeout 30s)");
  auto words = std::make_shared<range_words>();
  words->add_to(*del, add_object_key(*del, options->key));
  add_timeout_option(*del, options->common);
  add_common_options(*del, options->common);
  del->callback([options, words, &chosen] {
    if (!words->is_given()) {
      if (options->key.empty()) throw CLI::RequiredError("KEY (or --prefix, --from, --to)");
      chosen = *options;
      return;
    }
    // An unset variable of a script must not erase everything.
    if (words->prefix == "" || words->from == "" || words->to == "")
      throw CLI::ValidationError("--prefix, --from and --to",
                                 "an empty text would erase without a bound: expected 1 byte or more");
    chosen = erase_range_options{options->common, words->range()};
  });
}

}  // namespace

void add_object_commands(CLI::App& app, std::optional<command>& chosen) {
  add_get(app, chosen);
  add_put(app, chosen);
  add_cas(app, chosen);
  add_del(app, chosen);
}

}  // namespace tool

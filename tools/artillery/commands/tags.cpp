#include <algorithm>

#include "byte_json.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "node/zone_tag.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// Shows the agent's own tags, or changes them.
struct tags_options {
  common_options common;
  std::vector<std::pair<std::string, std::string>> set;
  std::vector<std::string> removed;
};

exit_code run_tags(const tags_options& options) {
  control::client client{options.common.socket_path()};
  json set = json::object();
  for (const auto& [key, value] : options.set) set[key] = bytes_to_json(value);
  const control::message reply =
      client.request({{"op", "tags"}, {"set", std::move(set)}, {"remove", options.removed}}, options.common.timeout);
  const json tags = reply.head.value("tags", json::object());
  output::table table{{"KEY", "VALUE"}};
  artillery::membership::tag_map all;
  for (const auto& [key, value] : tags.items()) all.emplace(key, bytes_from_json(value).value_or(""));
  for (const auto& [key, value] : all) table.add({key, value});
  if (const std::string doubt = artillery::detail::misspelled_zone(all); !doubt.empty())
    output::print_message("warning: " + doubt);
  output::print(options.common.format, {{"tags", tags}}, table.text());
  return exit_code::done;
}

}  // namespace

void add_tags_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<tags_options>();
  CLI::App* tags = app.add_subcommand("tags", "Show or change the agent's own tags, which all members see");
  tags->footer(R"(The tags of the chain (chain, replica) are not shown and cannot be changed.

Examples:
  artillery tags
  artillery tags role=db zone=eu-1
  artillery tags --remove zone)");
  tags->add_option_function<std::vector<std::string>>(
          "TAG",
          [options](const std::vector<std::string>& texts) {
            for (const std::string& text : texts) {
              auto tag = parse_tag(text);
              if (!tag) throw CLI::ValidationError("TAG", "invalid tag '" + text + "': expected key=value");
              options->set.push_back(std::move(*tag));
            }
            require_one_value_per_key("TAG", texts);
          },
          "Tag to set")
      ->type_name("KEY=VALUE");
  tags->add_option("--remove", options->removed, "Tag to remove; may be given several times")->type_name("KEY");
  add_common_options(*tags, options->common);
  tags->callback([options, &chosen] {
    for (const std::string& key : options->removed) {
      if (key.find('=') != std::string::npos)
        throw CLI::ValidationError("--remove", "invalid key '" + key + "': write the tags to set before --remove");
      if (std::any_of(options->set.begin(), options->set.end(), [&](const auto& tag) { return tag.first == key; }))
        throw CLI::ValidationError("--remove", "the tag '" + key + "' is also set: give each key once");
    }
    chosen = make_command<run_tags>(*options);
  });
}

}  // namespace tool

#include "object_options.hpp"

#include "notation.hpp"
#include "output/table.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

std::string shown_key(const std::string& key) {
  constexpr std::size_t columns_max = 60;
  return "'" + output::printable(key, columns_max) + "'";
}

artillery::bytes range_bound(const std::string& name, const std::optional<std::string>& text) {
  return text && !text->empty() ? artillery::bytes{checked_key(name, *text)} : artillery::bytes{};
}

}  // namespace

const std::string& checked_key(const std::string& name, const std::string& text, std::size_t most) {
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): callers copy the key at once
  if (!text.empty() && text.size() <= most) return text;
  throw CLI::ValidationError(name,
                             "invalid key " + shown_key(text) + ": expected 1 to " + std::to_string(most) + " bytes");
}

CLI::Option* add_object_key(CLI::App& app, std::string& key) {
  return app
      .add_option_function<std::string>(
          "KEY", [&key](const std::string& text) { key = checked_key("KEY", text); }, "The key")
      ->type_name("TEXT");
}

CLI::Option* add_route_option(CLI::App& app, std::string& route) {
  const auto parse = [](const std::string& text) { return parse_route(text) ? std::optional{text} : std::nullopt; };
  return add_parsed_option(app, "--route", route, parse, "any, nearest, or a tag such as zone=a",
                           "Which replica answers: the agent chooses, or the nearest, or the nearest with this tag")
      ->type_name("any|nearest|TAG=VALUE")
      ->default_str("any");
}

void add_ack_option(CLI::App& app, bool& head_acknowledges) {
  const auto parse = [](const std::string& text) {
    return text == "all" || text == "head" ? std::optional{text == "head"} : std::nullopt;
  };
  add_parsed_option(app, "--ack", head_acknowledges, parse, "all or head",
                    "Which replicas must hold the write; with head it is lost if the head fails at once")
      ->type_name("all|head")
      ->default_str("all");
}

void range_words::add_to(CLI::App& app, CLI::Option* other) {
  const auto add = [&](const char* name, std::optional<std::string>& target, const char* description) {
    return add_optional_text(app, name, target, description)->type_name("TEXT")->excludes(other);
  };
  CLI::Option* start = add("--prefix", prefix, "All keys that begin with this text");
  add("--from", from, "First key of a range")->excludes(start);
  add("--to", to, "End of a range; this key is not part of it")->excludes(start);
}

artillery::replication::key_range range_words::range() const {
  if (prefix) return artillery::replication::key_range::prefix(range_bound("--prefix", prefix));
  if (from && to && !to->empty() && *to < *from)
    throw CLI::ValidationError("--to", "the range ends before it begins: expected " + shown_key(*from) +
                                           " or a later key, not " + shown_key(*to));
  return {range_bound("--from", from), range_bound("--to", to)};
}

}  // namespace tool

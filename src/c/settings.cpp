#include "c/settings.hpp"

#include <array>
#include <charconv>
#include <limits>
#include <string_view>

#include "artillery/chains.hpp"
#include "artillery/tls.hpp"
#include "c/results.hpp"

namespace artillery::c_api {
namespace {

[[noreturn]] void expected(std::string_view value, std::string_view what) {
  throw std::invalid_argument{"invalid value '" + std::string{value} + "': expected " + std::string{what}};
}

template <class Number>
Number number_in(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size())
    expected(text, "a whole number from 0 to " + std::to_string(std::numeric_limits<Number>::max()));
  return number;
}

template <class Value>
Value present(const std::optional<Value>& parsed, std::string_view text, std::string_view what) {
  if (!parsed) expected(text, what);
  return *parsed;
}

/// Returns whether `text` is `yes`. Only `no` is allowed besides.
bool choice_in(std::string_view text, const std::string& yes = "true", const std::string& no = "false") {
  if (text != yes && text != no) expected(text, yes + " or " + no);
  return text == yes;
}

endpoint endpoint_in(std::string_view text) {
  return present(parse_endpoint(text), text, "address:port, such as 192.0.2.1:7946 or [::1]:7946");
}

void set_tag(settings& all, std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) expected(text, "key=value");
  all.node.tags[std::string{text.substr(0, equals)}] = text.substr(equals + 1);
}

void set_seed(settings& all, std::string_view text) {
  if (const auto at = parse_endpoint(text)) return all.node.seeds.push_back(*at);
  all.seed_names.emplace_back(text);
}

void set_directory(settings& all, std::string_view text) {
  // An empty variable of a script must not turn a durable node into one that loses its data.
  if (text.empty()) expected(text, "a path; leave the setting out to keep the data in memory");
  all.node.directory = text;
}

void set_admin_socket(settings& all, std::string_view text) {
  if (text.empty()) expected(text, "a path; leave the setting out to open no socket");
  all.admin.socket = text;
}

void set_shards(settings& all, std::string_view text) {
  all.chains.count = number_in<std::size_t>(text);
}

void set_heartbeat_min(settings& all, std::string_view text) {
  all.node.beat_min = std::chrono::milliseconds{number_in<std::uint32_t>(text)};
}

void set_forget_after(settings& all, std::string_view text) {
  using std::chrono::milliseconds;
  constexpr auto representable = static_cast<std::uint64_t>(duration::max() / milliseconds{1});
  constexpr std::string_view range = "milliseconds, from the minimum of `timings` to 365 days";
  if (text.starts_with('-')) expected(text, range);
  const auto time = number_in<std::uint64_t>(text);
  if (time > representable) expected(text, range);
  all.node.forget_after = milliseconds{time};
}

void set_log_level(settings& all, std::string_view text) {
  for (const log_level level : {log_level::debug, log_level::info, log_level::warning, log_level::error}) {
    all.least_logged = level;
    if (text == to_string(level)) return;
  }
  expected(text, "debug, info, warning or error");
}

template <bool IsPath>
void set_keys([[maybe_unused]] settings& all, [[maybe_unused]] std::string_view text) {
#ifdef ARTILLERY_C_HAS_TLS
  if (all.node.keys != nullptr) throw std::invalid_argument{"keys are already set: give key_file or keys, once"};
  all.node.keys = IsPath ? tls::read_keys(std::string{text}) : tls::make_keys(text);
#else
  throw std::invalid_argument{"this library was built without OpenSSL: install libssl-dev, and build it again"};
#endif
}

struct setting {
  std::string_view name;
  void (*set)(settings& all, std::string_view text);
};

constexpr auto known_settings = std::to_array<setting>({
    {"cluster", [](settings& all, std::string_view text) { all.node.cluster = text; }},
    {"name", [](settings& all, std::string_view text) { all.node.name = text; }},
    {"id", [](settings& all,
              std::string_view text) { all.node.id = present(parse_node_id(text), text, "32 hexadecimal digits"); }},
    {"tag", set_tag},
    {"directory", set_directory},
    {"store_objects", [](settings& all, std::string_view text) { all.node.store_objects = choice_in(text); }},
    {"bind", [](settings& all, std::string_view text) { all.node.bind = endpoint_in(text); }},
    {"replication_port",
     [](settings& all, std::string_view text) { all.node.replication_port = number_in<std::uint16_t>(text); }},
    {"advertise", [](settings& all, std::string_view text) { all.node.advertise = endpoint_in(text); }},
    {"advertise_interface", [](settings& all, std::string_view text) { all.node.advertise_interface = text; }},
    {"seed", set_seed},
    {"discover", [](settings& all, std::string_view text) { all.node.discover = choice_in(text); }},
    {"discovery_port",
     [](settings& all, std::string_view text) { all.node.discovery_port = number_in<std::uint16_t>(text); }},
    {"timings",
     [](settings& all, std::string_view text) {
       all.node.timings = present(parse_timing_preset(text), text, "local, lan or wan");
     }},
    {"forget_after_ms", set_forget_after},
    {"expect", [](settings& all, std::string_view text) { all.node.expect = number_in<std::size_t>(text); }},
    {"needs_chain", [](settings& all, std::string_view text) { all.node.needs_chain = choice_in(text); }},
    {"replicas_min",
     [](settings& all, std::string_view text) { all.node.replicas_min = number_in<std::size_t>(text); }},
    {"shards", set_shards},
    {"chains", set_shards},
    {"copies", [](settings& all, std::string_view text) { all.chains.copies = number_in<std::size_t>(text); }},
    {"replace_after_ms", [](settings& all, std::string_view text) {
       all.node.replace_after = std::chrono::milliseconds{number_in<std::uint32_t>(text)}; }},
    {"replace_voters", [](settings& all, std::string_view text) { all.node.replace_voters = choice_in(text); }},
    {"leases",
     [](settings& all, std::string_view text) {
       all.node.leases =
           choice_in(text, "timed", "none") ? replication::lease_mode::timed : replication::lease_mode::none;
     }},
    {"heartbeat_min_ms", set_heartbeat_min},
    {"beat_min_ms", set_heartbeat_min},
    {"value_size_max",
     [](settings& all, std::string_view text) { all.node.value_size_max = number_in<std::size_t>(text); }},
    {"large_value_size_max",
     [](settings& all, std::string_view text) { all.node.large_value_size_max = number_in<std::uint64_t>(text); }},
    {"clients_max", [](settings& all, std::string_view text) { all.node.clients_max = number_in<std::size_t>(text); }},
    {"store_bytes_max",
     [](settings& all, std::string_view text) { all.node.store_bytes_max = number_in<std::size_t>(text); }},
    {"watches_max", [](settings& all, std::string_view text) { all.node.watches_max = number_in<std::size_t>(text); }},
    {"history_bytes_max",
     [](settings& all, std::string_view text) { all.node.history_bytes_max = number_in<std::size_t>(text); }},
    {"maps_bytes_max",
     [](settings& all, std::string_view text) { all.node.maps_bytes_max = number_in<std::size_t>(text); }},
    {"events_bytes_max",
     [](settings& all, std::string_view text) { all.node.events_bytes_max = number_in<std::size_t>(text); }},
    {"events_max", [](settings& all, std::string_view text) { all.node.events_max = number_in<std::size_t>(text); }},
    {"start_patience_ms",
     [](settings& all,
        std::string_view
            text) {
       all.node.start_patience = std::chrono::milliseconds{number_in<std::uint32_t>(text)}; }},
    {"key_file", set_keys<true>},
    {"keys", set_keys<false>},
    {"log_level", set_log_level},
    {"admin_socket", set_admin_socket},
    {"admin_http", [](settings& all, std::string_view text) { all.admin.http = endpoint_in(text); }},
    {"admin_insecure", [](settings& all, std::string_view text) { all.admin.insecure = choice_in(text); }},
    {"admin_commands_max",
     [](settings& all, std::string_view text) { all.admin.commands_max = number_in<std::size_t>(text); }},
});

void apply_setting(settings& all, std::string_view line, std::size_t place) {
  const std::size_t equals = line.find('=');
  const std::string_view name = line.substr(0, equals);
  std::string names;
  for (const setting& known : known_settings) {
    names += (names.empty() ? "" : ", ") + std::string{known.name};
    if (known.name != name || equals == std::string_view::npos) continue;
    try {
      return known.set(all, line.substr(equals + 1));
    } catch (const std::bad_alloc&) {
      throw;
    } catch (const std::exception& why) {
      throw refusal{ARTILLERY_INVALID_CONFIGURATION, "setting " + std::string{name} + ": " + why.what()};
    }
  }
  // A key without "keys=" before it must not appear in the message.
  constexpr std::size_t shown_max = 24;
  const std::string shown = name.size() > shown_max ? "" : " '" + std::string{name} + "'";
  throw refusal{ARTILLERY_INVALID_CONFIGURATION, "unknown setting" + shown + " at index " + std::to_string(place) +
                                                     ": expected name=value with one of the names " + names};
}

}  // namespace

settings read_settings(const char* const* list) {
  settings all;
  for (std::size_t i = 0; list != nullptr && list[i] != nullptr; ++i) apply_setting(all, list[i], i);
  if (all.chains.count == 1 && all.chains.copies != 0)
    throw refusal{ARTILLERY_INVALID_CONFIGURATION,
                  "copies is for a sharded cluster: set `shards`, too. One chain has `expect` copies"};
  all.chains.replace_after = all.node.replace_after;
  all.node.chains = chains::layout(all.chains);
  if (const std::string problem = all.node.validate(); !problem.empty())
    throw refusal{ARTILLERY_INVALID_CONFIGURATION, problem};
  return all;
}

}  // namespace artillery::c_api

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "artillery/version.hpp"
#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/glob.hpp"

namespace tool::redis {
namespace {

void reply_error(conversation& in, const std::string& text) {
  in.reply([&](reply_writer to) { to.error(text); });
}

/// A client prints names in lists, where a space would end them.
bool is_name(std::string_view text) {
  constexpr std::size_t size_max = 1024;
  return text.size() <= size_max && std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

constexpr const char* no_passwords =
    "ERR this agent has no passwords: connect without one. Whoever reaches its port can read and write";
constexpr const char* bad_name =
    "ERR the name of a connection cannot contain spaces or special characters, or have more than 1024 bytes";

/// Reads what follows the version in HELLO. Returns an error, or an empty text.
std::string take_hello_options(conversation& in, const arguments& request) {
  for (std::size_t i = 2; i < request.size(); ++i) {
    if (is_word(request[i], "auth")) return no_passwords;
    if (!is_word(request[i], "setname") || i + 1 == request.size()) return "ERR syntax error in HELLO";
    if (!is_name(request[++i])) return bad_name;
    in.record().rename(request[i]);
  }
  return {};
}

/// Which sections a request for INFO names.
class info_sections {
public:
  explicit info_sections(const arguments& request) {
    for (std::size_t i = 1; i < request.size(); ++i) names_.insert(lowered(request[i]));
    if (names_.contains("all") || names_.contains("default") || names_.contains("everything")) names_.clear();
  }

  [[nodiscard]] bool has(std::string_view name) const { return names_.empty() || names_.contains(lowered(name)); }

  /// Returns these sections of `text`. Each begins with `# Name`, and empty lines separate them.
  [[nodiscard]] std::string of(std::string_view text) const {
    std::string chosen;
    while (!text.empty()) {
      const std::size_t gap = text.find("\r\n\r\n");
      const std::string_view section = gap == std::string_view::npos ? text : text.substr(0, gap + 2);
      text.remove_prefix(std::min(section.size() + 2, text.size()));
      if (has(section.substr(2, section.find('\r') - 2))) chosen.append(chosen.empty() ? "" : "\r\n").append(section);
    }
    return chosen;
  }

private:
  std::set<std::string> names_;
};

constexpr std::string_view events_setting = "notify-keyspace-events";

void get_settings(conversation& in, const arguments& request) {
  if (request.size() < 3) throw command_error{wrong_arity("config|get")};
  // redis-benchmark and the exporter for Prometheus ask for the last three.
  std::vector<std::pair<std::string_view, std::string>> settings{
      {events_setting, in.chain().shared().notified.load().text()},
      {"save", ""},
      {"appendonly", ""},
      {"databases", "1"}};
  std::erase_if(settings, [&](const auto& each) {
    return std::none_of(request.begin() + 2, request.end(),
                        [&](std::string_view pattern) { return glob_matches(lowered(pattern), each.first); });
  });
  in.reply([&](reply_writer to) {
    to.map(settings.size());
    for (const auto& [name, value] : settings) to.text(name).text(value);
  });
}

void set_events(conversation& in, std::string_view letters) {
  const auto wanted = event_classes::parse(letters);
  if (!wanted)
    throw command_error{
        "ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - Invalid event class "
        "character. Use 'Ag$lshzxeKEtmdn'."};
  in.chain().shared().notified = *wanted;
  in.reply_ok();
}

}  // namespace

void ping(conversation& in, const arguments& request) {
  if (request.size() > 2) throw command_error{wrong_arity("ping")};
  in.reply([&](reply_writer to) {
    if (in.only_listens())
      return static_cast<void>(to.list(2).text("pong").text(request.size() == 2 ? request[1] : ""));
    request.size() == 2 ? to.text(request[1]) : to.simple("PONG");
  });
}

step echo_step(const arguments& request) {
  if (request.size() > 2) throw command_error{wrong_arity("ping")};
  const auto text = request.size() == 2 ? std::optional<std::string>{request[1]} : std::nullopt;
  return {.run = [text](workspace&, reply_writer to) { text ? to.text(*text) : to.simple("PONG"); },
          .only_reads = true};
}

void echo(conversation& in, const arguments& request) {
  in.reply([&](reply_writer to) { to.text(request[1]); });
}

void hello(conversation& in, const arguments& request) {
  if (request.size() > 1) {
    if (request[1] != "2" && request[1] != "3")
      return reply_error(in, "NOPROTO unsupported protocol version: this agent supports 2 and 3");
    if (const std::string problem = take_hello_options(in, request); !problem.empty()) return reply_error(in, problem);
    in.speak(request[1] == "2" ? protocol::resp2 : protocol::resp3);
  }
  in.reply([&](reply_writer to) {
    to.map(7).text("server").text("artillery").text("version").text(artillery::version_text);
    to.text("proto").number(static_cast<std::int64_t>(in.spoken()));
    to.text("id").number(static_cast<std::int64_t>(in.record().id()));
    to.text("mode").text(in.chain().has_many_chains() ? "cluster" : "standalone");
    to.text("role").text("master").text("modules").list(0);
  });
}

// The conversation has refused other databases.
void select(conversation& in, const arguments& /*request*/) {
  in.select_database_0();
  in.reply_ok();
}

step ok_step(const arguments& /*request*/) {
  return {.run = [](workspace&, reply_writer to) { to.simple("OK"); }, .only_reads = true};
}

void authenticate(conversation& in, const arguments& /*request*/) {
  reply_error(in, no_passwords);
}

void client(conversation& in, const arguments& request) {
  const std::string_view what = request[1];
  if (is_word(what, "id"))
    return in.reply([&](reply_writer to) { to.number(static_cast<std::int64_t>(in.record().id())); });
  if (is_word(what, "getname")) {
    const std::string name = in.record().name();
    return in.reply([&](reply_writer to) { name.empty() ? to.none() : to.text(name); });
  }
  if (is_word(what, "setname") && request.size() == 3) {
    if (!is_name(request[2])) return reply_error(in, bad_name);
    in.record().rename(request[2]);
    return in.reply_ok();
  }
  // Client libraries send these at their start, and need no effect.
  if (is_word(what, "setinfo") || is_word(what, "no-evict") || is_word(what, "no-touch")) return in.reply_ok();
  if (is_word(what, "info")) return in.reply([&](reply_writer to) { to.plain_text(in.record().line()); });
  if (is_word(what, "list")) {
    if (request.size() > 2) return reply_error(in, "ERR CLIENT LIST has no filters here: send it without TYPE or ID");
    return in.reply([&](reply_writer to) { to.plain_text(in.chain().shared().clients.lines()); });
  }
  reply_error(in, "ERR unknown subcommand '" + std::string{what} +
                      "': CLIENT supports GETNAME, ID, INFO, LIST, NO-EVICT, NO-TOUCH, SETINFO and SETNAME");
}

void quit(conversation& in, const arguments& /*request*/) {
  in.reply_ok();
  in.end();
}

void reset(conversation& in, const arguments& /*request*/) {
  in.speak(protocol::resp2);
  in.record().rename({});
  in.select_database_0();
  in.transaction() = {};
  in.chain().notifications().remove_all(in);
  in.reply([](reply_writer to) { to.simple("RESET"); });
}

void wait_for_replicas(conversation& in, const arguments& request) {
  for (const std::string_view word : {request[1], request[2]}) {
    std::int64_t value = 0;
    const auto [end, fault] = std::from_chars(word.data(), word.data() + word.size(), value);
    if (fault != std::errc{} || end != word.data() + word.size())
      return reply_error(in, "ERR value is not an integer or out of range: WAIT replicas milliseconds");
  }
  // Earlier writes of this connection count only once they are acknowledged.
  in.run_in_any_case(conversation::effect::reads_alone, [&in](const auto& finish) {
    const std::size_t copies = in.report_doubt() ? 0 : in.chain().further_copies();
    finish([&](reply_writer to) { to.number(static_cast<std::int64_t>(copies)); });
  });
}

void info(conversation& in, const arguments& request) {
  const info_sections wanted{request};
  if (!wanted.has("keyspace")) return in.reply([&](reply_writer to) { to.plain_text(wanted.of(in.chain().info())); });
  in.run_in_any_case(conversation::effect::reads, [&of = in.chain(), wanted](const conversation::finish& finish) {
    of.keyspace_info([&of, wanted, finish](const std::string& lines) {
      finish([&](reply_writer to) { to.plain_text(wanted.of(of.info() + "\r\n# Keyspace\r\n" + lines)); });
    });
  });
}

void config(conversation& in, const arguments& request) {
  if (is_word(request[1], "get")) return get_settings(in, request);
  if (is_word(request[1], "set") && request.size() == 4 && is_word(request[2], events_setting))
    return set_events(in, request[3]);
  reply_error(in,
              "ERR CONFIG can only set notify-keyspace-events: the other settings of an agent are options of its "
              "command line");
}

}  // namespace tool::redis

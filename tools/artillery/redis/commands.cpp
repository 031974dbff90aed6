#include "redis/commands.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "redis/conversation.hpp"

namespace tool::redis {
namespace {

constexpr std::array commands{
    command{"append", 3, "write denyoom fast", 1, 1, "string", "2.0.0", "Appends to a value", nullptr, append_step},
    command{"asking", 1, "fast", 0, 0, "cluster", "3.0.0", "Has no effect, since the agent never redirects", nullptr,
            ok_step},
    command{"auth", -2, "noscript fast", 0, 0, "connection", "1.0.0", "Refuses passwords, since the agent has none",
            authenticate},
    command{"client", -2, "noscript", 0, 0, "connection", "2.4.0", "Names or lists connections", client},
    command{"cluster", -2, "stale", 0, 0, "cluster", "3.0.0", "Shows this agent as one shard with all slots",
            describe_cluster},
    command{"command", -1, "loading stale", 0, 0, "server", "2.8.13", "Describes the commands", describe},
    command{"config", -2, "admin noscript", 0, 0, "server", "2.0.0", "Reads or sets notify-keyspace-events", config},
    command{"dbsize", 1, "readonly fast", 0, 0, "server", "1.0.0", "Counts all keys", count_keys},
    command{"decr", 2, "write denyoom fast", 1, 1, "string", "1.0.0", "Subtracts 1 from a counter", nullptr, add_step},
    command{"decrby", 3, "write denyoom fast", 1, 1, "string", "1.0.0", "Subtracts from a counter", nullptr, add_step},
    command{"del", -2, "write", 1, -1, "generic", "1.0.0", "Deletes keys, and counts them", erase, erase_step},
    command{"discard", 1, "noscript fast", 0, 0, "transactions", "2.0.0", "Drops a transaction", discard},
    command{"echo", 2, "fast", 0, 0, "connection", "1.0.0", "Returns the given text", echo, echo_step},
    command{"exec", 1, "noscript", 0, 0, "transactions", "1.2.0", "Runs a transaction", exec},
    command{"exists", -2, "readonly fast", 1, -1, "generic", "1.0.0", "Counts the keys that exist", exists,
            exists_step},
    command{"expire", -3, "write fast", 1, 1, "generic", "1.0.0", "Lets a key expire after seconds", nullptr,
            expire_step},
    command{"expireat", -3, "write fast", 1, 1, "generic", "1.2.0", "Lets a key expire at a Unix time", nullptr,
            expire_step},
    command{"flushall", -1, "write", 0, 0, "server", "1.0.0", "Deletes all keys of the chain", flush_keys},
    command{"flushdb", -1, "write", 0, 0, "server", "1.0.0", "Deletes all keys of the chain", flush_keys},
    command{"get", 2, "readonly fast", 1, 1, "string", "1.0.0", "Returns the value of a key", get, get_step},
    command{"getdel", 2, "write fast", 1, 1, "string", "6.2.0", "Returns a value, and deletes the key", nullptr,
            get_and_erase_step},
    command{"getex", -2, "write fast", 1, 1, "string", "6.2.0", "Returns a value, and sets its expiry", nullptr,
            get_and_expire_step},
    command{"getset", 3, "write denyoom fast", 1, 1, "string", "1.0.0", "Writes a key, and returns the old value",
            nullptr, get_and_set_step},
    command{"hello", -1, "noscript fast", 0, 0, "connection", "6.0.0", "Selects the version of the protocol", hello},
    command{"incr", 2, "write denyoom fast", 1, 1, "string", "1.0.0", "Adds 1 to a counter", nullptr, add_step},
    command{"incrby", 3, "write denyoom fast", 1, 1, "string", "1.0.0", "Adds to a counter", nullptr, add_step},
    command{"incrbyfloat", 3, "write denyoom fast", 1, 1, "string", "2.6.0", "Adds to a floating-point number", nullptr,
            add_float_step},
    command{"info", -1, "loading stale", 0, 0, "server", "1.0.0", "Describes the agent", info},
    command{"keys", 2, "readonly", 0, 0, "generic", "1.0.0", "Returns all keys that match a pattern", list_keys},
    command{"mget", -2, "readonly fast", 1, -1, "string", "1.0.0", "Returns the values of several keys", get_many,
            get_many_step},
    command{"mset", -3, "write denyoom", 1, -1, "string", "1.0.1", "Writes several keys", nullptr, set_many_step},
    command{"msetnx", -3, "write denyoom", 1, -1, "string", "1.0.1", "Writes several keys if none exists", nullptr,
            set_if_absent_step},
    command{"multi", 1, "noscript fast", 0, 0, "transactions", "1.2.0", "Begins a transaction", multi},
    command{"persist", 2, "write fast", 1, 1, "generic", "2.2.0", "Removes the expiry of a key", nullptr, persist_step},
    command{"pexpire", -3, "write fast", 1, 1, "generic", "2.6.0", "Lets a key expire after milliseconds", nullptr,
            expire_step},
    command{"pexpireat", -3, "write fast", 1, 1, "generic", "2.6.0", "Lets a key expire at a Unix time in milliseconds",
            nullptr, expire_step},
    command{"ping", -1, "fast", 0, 0, "connection", "1.0.0", "Returns PONG, or the given text", ping, echo_step},
    command{"psetex", 4, "write denyoom", 1, 1, "string", "2.6.0", "Writes a key that expires after milliseconds",
            nullptr, set_expiring_step},
    command{"psubscribe", -2, "pubsub noscript", 0, 0, "pubsub", "2.0.0",
            "Subscribes to keyspace notifications by patterns", subscribe},
    command{"pttl", 2, "readonly fast", 1, 1, "generic", "2.6.0", "Returns the milliseconds until a key expires",
            nullptr, time_to_live_step},
    command{"punsubscribe", -1, "pubsub noscript", 0, 0, "pubsub", "2.0.0", "Ends subscriptions to patterns",
            unsubscribe},
    command{"quit", -1, "noscript fast", 0, 0, "connection", "1.0.0", "Ends the connection", quit},
    command{"readonly", 1, "loading stale fast", 0, 0, "cluster", "3.0.0", "Has no effect: reads stay linearizable",
            nullptr, ok_step},
    command{"readwrite", 1, "loading stale fast", 0, 0, "cluster", "3.0.0", "Has no effect: every connection can write",
            nullptr, ok_step},
    command{"reset", 1, "noscript fast", 0, 0, "connection", "6.2.0", "Resets the connection", reset},
    command{"scan", -2, "readonly", 0, 0, "generic", "2.8.0", "Returns the next keys", scan_keys},
    command{"select", 2, "fast", 0, 0, "connection", "1.0.0", "Accepts database 0, the only one", select, ok_step},
    command{"set", -3, "write denyoom", 1, 1, "string", "1.0.0", "Writes a key", set, set_step},
    command{"setex", 4, "write denyoom", 1, 1, "string", "2.0.0", "Writes a key that expires after seconds", nullptr,
            set_expiring_step},
    command{"setnx", 3, "write denyoom fast", 1, 1, "string", "1.0.0", "Writes a key that does not exist",
            set_if_absent, set_if_absent_step},
    command{"strlen", 2, "readonly fast", 1, 1, "string", "2.2.0", "Returns the size of a value", size_of, size_step},
    command{"subscribe", -2, "pubsub noscript", 0, 0, "pubsub", "2.0.0", "Subscribes to keyspace notifications",
            subscribe},
    command{"ttl", 2, "readonly fast", 1, 1, "generic", "1.0.0", "Returns the seconds until a key expires", nullptr,
            time_to_live_step},
    command{"type", 2, "readonly fast", 1, 1, "generic", "1.0.0", "Returns string, or none for an absent key", type_of,
            type_step},
    command{"unlink", -2, "write fast", 1, -1, "generic", "4.0.0", "Deletes keys, and counts them", erase, erase_step},
    command{"unsubscribe", -1, "pubsub noscript", 0, 0, "pubsub", "2.0.0", "Ends subscriptions to channels",
            unsubscribe},
    command{"unwatch", 1, "noscript fast", 0, 0, "transactions", "2.2.0", "Forgets the watched keys", unwatch, ok_step},
    command{"wait", 3, "blocking", 0, 0, "generic", "3.0.0",
            "Returns how many further replicas hold every acknowledged write", wait_for_replicas},
    command{"watch", -2, "noscript fast", 1, -1, "transactions", "2.2.0", "Lets EXEC fail if these keys change",
            watch_keys},
};

static_assert(std::is_sorted(commands.begin(), commands.end(),
                             [](const command& a, const command& b) { return a.name < b.name; }));

/// For each byte, the place of the first command whose name does not begin with a smaller one.
constexpr auto first_with_letter = [] {
  std::array<std::uint8_t, 257> places{};
  for (const command& each : commands) {
    for (std::size_t i = static_cast<std::size_t>(each.name.front()) + 1; i < places.size(); ++i) ++places[i];
  }
  return places;
}();

bool is_offered(const command& one, const service& at) noexcept {
  return one.group != "cluster" || at.has_many_chains();
}

std::vector<command> offered_commands(const service& at) {
  std::vector<command> offered{commands.begin(), commands.end()};
  std::erase_if(offered, [&](const command& each) { return !is_offered(each, at); });
  return offered;
}

void describe_briefly(reply_writer& to, const command& one) {
  to.list(10).text(one.name).number(one.arity);
  to.list(static_cast<std::size_t>(std::count(one.flags.begin(), one.flags.end(), ' ')) + 1);
  for (std::string_view rest = one.flags; !rest.empty();) {
    const std::size_t size = std::min(rest.find(' '), rest.size());
    to.simple(rest.substr(0, size));
    rest.remove_prefix(std::min(size + 1, rest.size()));
  }
  to.number(one.first_key).number(one.last_key).number(one.key_step());
  to.list(0).list(0).list(0).list(0);  // categories, tips, key specifications and subcommands
}

void describe_fully(reply_writer& to, const command& one) {
  to.text(one.name).map(3);
  to.text("summary").text(one.summary).text("since").text(one.since).text("group").text(one.group);
}

}  // namespace

bool command::is_never_queued() const noexcept {
  return handle == multi || handle == exec || handle == discard || handle == watch_keys || handle == quit ||
         handle == reset;
}

bool command::is_for_listeners() const noexcept {
  return handle == subscribe || handle == unsubscribe || handle == ping || handle == quit || handle == reset;
}

bool command::uses_objects() const noexcept {
  return first_key != 0 || flags.starts_with("write") || flags.starts_with("readonly");
}

bool command::is_split_by_slot() const noexcept {
  return handle == get_many || handle == exists || handle == erase;
}

void command::add_keys(const arguments& request, slot_set& to) const noexcept {
  if (first_key == 0) return;
  const std::size_t end = last_key < 0 ? request.size() : static_cast<std::size_t>(last_key) + 1;
  for (auto i = static_cast<std::size_t>(first_key); i < end; i += static_cast<std::size_t>(key_step()))
    to.add(request[i]);
}

const command* find_command(const service& at, std::string_view name) noexcept {
  if (name.empty()) return nullptr;
  const std::size_t letter = static_cast<unsigned char>(lowered(name.front()));
  for (std::size_t i = first_with_letter[letter]; i < first_with_letter[letter + 1]; ++i) {
    if (commands[i].name.size() == name.size() && is_word(name, commands[i].name))
      return is_offered(commands[i], at) ? &commands[i] : nullptr;
  }
  return nullptr;
}

std::string unknown_command(const service& at, std::string_view name) {
  constexpr std::size_t shown_max = 128;
  std::string text = "ERR unknown command '" + std::string{name.substr(0, shown_max)} + "': artillery supports";
  for (const command& each : offered_commands(at)) text += ' ' + std::string{each.name};
  return text;
}

void describe(conversation& in, const arguments& request) {
  const std::vector<command> offered = offered_commands(in.chain());
  in.reply([&](reply_writer to) {
    const std::string_view what = request.size() < 2 ? std::string_view{} : request[1];
    const bool has_names = request.size() > 2;
    if (is_word(what, "count")) {
      to.number(static_cast<std::int64_t>(offered.size()));
    } else if (is_word(what, "list") && !has_names) {
      to.list(offered.size());
      for (const command& each : offered) to.text(each.name);
    } else if (is_word(what, "docs")) {
      const auto is_wanted = [&](const command& each) {
        return !has_names || std::any_of(request.begin() + 2, request.end(),
                                         [&](std::string_view name) { return is_word(name, each.name); });
      };
      to.map(static_cast<std::size_t>(std::count_if(offered.begin(), offered.end(), is_wanted)));
      for (const command& each : offered) {
        if (is_wanted(each)) describe_fully(to, each);
      }
    } else if (is_word(what, "info") && has_names) {
      to.list(request.size() - 2);
      for (std::size_t i = 2; i < request.size(); ++i) {
        const command* const found = find_command(in.chain(), request[i]);
        found == nullptr ? static_cast<void>(to.none()) : describe_briefly(to, *found);
      }
    } else if (what.empty() || is_word(what, "info")) {
      to.list(offered.size());
      for (const command& each : offered) describe_briefly(to, each);
    } else {
      to.error("ERR unknown subcommand '" + std::string{what} + "': COMMAND supports COUNT, DOCS, INFO and LIST");
    }
  });
}

}  // namespace tool::redis

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "artillery/membership/shared_state.hpp"

// Requests that write this member's map, and read the maps of all members.

namespace artillery::admin {

namespace {

using artillery::membership::map_change;
using artillery::membership::map_update;
using artillery::membership::member_map;
using nlohmann::json;

json map_report(const member_map& map) {
  return {{"id", artillery::to_string(map.owner)}, {"name", bytes_to_json(map.name)}, {"state", to_string(map.state)},
          {"status", to_string(map.status)},       {"generation", map.generation()},  {"version", map.version()}};
}

std::string map_key_field(const json& head) {
  constexpr std::size_t most = artillery::membership::map_key_size_max;
  std::string key = bytes_field(head, "key");
  if (key.empty() || key.size() > most) throw bad_field{"'key' must have 1 to " + std::to_string(most) + " bytes"};
  return key;
}

std::vector<map_change> map_changes_of(const std::string& body) try {
  std::vector<map_change> changes;
  // A write may erase all keys, and set as many others.
  for (const control::message& item : control::decode_list(body, 2 * artillery::membership::map_keys_max)) {
    const std::string what = text_field(item.head, "do");
    if (what != "put" && what != "del") throw bad_field{"'do' must be put or del"};
    changes.push_back({map_key_field(item.head)});
    if (what == "put") changes.back().value = artillery::bytes{item.body};
  }
  return changes;
} catch (const control::malformed& wrong) {
  throw bad_field{wrong.what()};
}

json full_map_reply(served_node& node) {
  const member_map own = node.shared_state().map_of(node.self().id).value_or(member_map{});
  return control::error_reply(
      "map_full", "the write does not fit into this agent's map, which has " + std::to_string(own.size_bytes()) +
                      " of " + std::to_string(artillery::membership::map_size_max) + " bytes and " +
                      std::to_string(own.keys()) + " of " + std::to_string(artillery::membership::map_keys_max) +
                      " keys; nothing was changed. Delete keys with `artillery state del`");
}

json unsaved_map_reply(std::error_code error) {
  return control::error_reply("outcome_unknown", "cannot save the map in the agent's directory: " + error.message() +
                                                     ". No member sees the write, but it may appear after a restart. "
                                                     "Repair the disk or free space, and write again");
}

void handle_state_write(served_node& node, const control::message& request, const reply_handler& done) {
  if (request.body_dropped) return done(full_map_reply(node), std::nullopt);
  constexpr std::size_t most = artillery::membership::map_value_size_max;
  std::vector<map_change> changes = map_changes_of(request.body);
  for (const map_change& one : changes) {
    if (!one.value || one.value->size() <= most) continue;
    return done(
        control::error_reply("too_large", "the value of '" + one.key + "' has " + std::to_string(one.value->size()) +
                                              " bytes; at most " + std::to_string(most) + " are allowed"),
        std::nullopt);
  }
  const auto ttl =
      time_field(request.head, "ttl_ms", artillery::membership::map_ttl_min, artillery::membership::map_ttl_max);
  auto answer = node.bind([&node, done](std::error_code error) {
    if (error == artillery::errc::map_full) return done(full_map_reply(node), std::nullopt);
    if (error && error.category() != artillery::error_category()) return done(unsaved_map_reply(error), std::nullopt);
    done(error ? control::error_reply(error) : json{{"ok", true}}, std::nullopt);
  });
  if (ttl) return node.shared_state().async_write(std::move(changes), *ttl, std::move(answer));
  node.shared_state().async_write(std::move(changes), std::move(answer));
}

void handle_state_get(served_node& node, const control::message& request, const reply_handler& done) {
  const std::string key = map_key_field(request.head);
  const artillery::node_id owner = request.head.contains("member")
                                       ? present_node_called(bytes_field(request.head, "member"), node.members())
                                       : node.self().id;
  const auto map = node.shared_state().map_of(owner);
  auto value = map ? map->get(key) : std::nullopt;
  json reply = map ? map_report(*map) : json{{"id", artillery::to_string(owner)}};
  reply.update({{"ok", true}, {"found", value.has_value()}, {"key", bytes_to_json(key)}});
  if (value) reply["size"] = value->size();
  done(std::move(reply), std::move(value));
}

void handle_state_maps(served_node& node, const control::message&, const reply_handler& done) {
  json rows = json::array();
  for (const member_map& map : node.shared_state().maps()) {
    rows.push_back(map_report(map));
    rows.back().update({{"keys", map.keys()}, {"size", map.size_bytes()}});
  }
  done({{"ok", true}, {"maps", std::move(rows)}}, std::nullopt);
}

/// Sends the keys of one map after the other, in pieces.
class map_stream : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) final {
    if (request.head.contains("prefix")) prefix_ = bytes_field(request.head, "prefix");
    if (request.head.contains("member")) select(bytes_field(request.head, "member"));
    keys_only_ = flag_field(request.head, "keys_only");
    begin();
    json reply{{"ok", true}, {"more", true}};
    if (awaited_) reply["awaits_member"] = true;
    client().send(control::encode(std::move(reply)), step([this] { fetch(); }));
    client().listen_for_end();
  }

protected:
  [[nodiscard]] virtual bool accepts_unknown_member() const noexcept { return false; }
  virtual void begin() = 0;
  /// Passes the next map to `send`, or ends the request.
  virtual void fetch() = 0;

  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  [[nodiscard]] bool is_selected(const member_map& map) const {
    if (awaited_) return map.name == *awaited_ || abbreviates(*awaited_, map.owner);
    return (!name_ || map.name == *name_) && (!owner_ || map.owner == *owner_);
  }

  /// Sends a message for each change, or one for the map if there is none. Then calls `fetch`.
  void send(map_update update) {
    head_ = map_report(update.map);
    head_.update({{"ok", true}, {"more", true}, {"kind", "map"}, {"last", true}});
    if (update.changes.empty()) return client().send(control::encode(head_), step([this] { fetch(); }));
    changes_ = std::move(update.changes);
    send_from(0);
  }

private:
  /// A name selects all members that have it, since an agent without a directory restarts with another id.
  void select(const std::string& text) {
    const auto members = node().members();
    if (std::any_of(members.begin(), members.end(), [&](const auto& one) { return one.name == text; })) {
      name_ = text;
    } else if (accepts_unknown_member() && !artillery::parse_node_id(text) &&
               std::ranges::none_of(members, [&](const auto& one) { return abbreviates(text, one.id); })) {
      awaited_ = text;
    } else {
      owner_ = node_called(text, members);
    }
  }

  void send_from(std::size_t next) {
    constexpr std::size_t piece_size = std::size_t{64} << 10U;
    if (next == changes_.size()) {
      changes_ = std::vector<map_change>{};
      return fetch();
    }
    std::string messages;
    for (; next < changes_.size() && messages.size() < piece_size; ++next) {
      const map_change& one = changes_[next];
      json head = head_;
      head["kind"] = one.value ? "put" : "del";
      head["key"] = bytes_to_json(one.key);
      head["last"] = next + 1 == changes_.size();
      if (one.value) head["size"] = one.value->size();
      messages += one.value && !keys_only_ ? control::encode(std::move(head), one.value->text())
                                           : control::encode(std::move(head));
    }
    client().send(std::move(messages), step([this, next] { send_from(next); }));
  }

  std::string prefix_;
  std::optional<std::string> name_;
  std::optional<artillery::node_id> owner_;
  std::optional<std::string> awaited_;  ///< a name or the start of an id that no member had at the start
  bool keys_only_ = false;
  json head_;  ///< what all messages of the current map have
  std::vector<map_change> changes_;
};

/// Reads each map only when it is due, so that a slow client keeps at most one outdated map in memory.
class state_list_request final : public map_stream {
public:
  using map_stream::map_stream;

private:
  void begin() override {
    std::vector<member_map> maps = node().shared_state().maps();
    std::sort(maps.begin(), maps.end(),
              [](const auto& a, const auto& b) { return std::tie(a.name, a.owner) < std::tie(b.name, b.owner); });
    for (const member_map& map : maps) {
      if (is_selected(map)) unsent_.push_back(map.owner);
    }
  }

  void fetch() override {
    while (!unsent_.empty()) {
      const auto map = node().shared_state().map_of(unsent_.front());
      unsent_.pop_front();
      if (map) return send({*map, map->changes_since({}, prefix())});
    }
    finish({{"ok", true}});
  }

  std::deque<artillery::node_id> unsent_;
};

/// The subscription combines the changes that happen while the client does not read.
class state_watch_request final : public map_stream {
public:
  using map_stream::map_stream;

private:
  [[nodiscard]] bool accepts_unknown_member() const noexcept override { return true; }
  void begin() override { updates_.emplace(node().shared_state().subscribe(prefix())); }
  void release() override { updates_.reset(); }

  void fetch() override {
    updates_->async_next(cancellable_step([this](std::error_code error, map_update update) {
      if (error) return client().stop();  // the agent ends
      if (!is_selected(update.map)) return fetch();
      send(std::move(update));
    }));
  }

  std::optional<artillery::membership::map_subscription> updates_;
};

}  // namespace

void add_state_handlers(dispatcher& to, served_node& node) {
  to.add("state_write", std::bind_front(handle_state_write, std::ref(node)));
  // Agents up to 0.3 would ignore `ttl_ms` and keep the keys forever, but they refuse this name.
  to.add("state_write_ttl", std::bind_front(handle_state_write, std::ref(node)));
  to.add("state_get", std::bind_front(handle_state_get, std::ref(node)));
  to.add("state_maps", std::bind_front(handle_state_maps, std::ref(node)));
}

std::shared_ptr<long_request> make_state_list_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<state_list_request>(std::move(client), node);
}

std::shared_ptr<long_request> make_state_watch_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<state_watch_request>(std::move(client), node);
}

}  // namespace artillery::admin

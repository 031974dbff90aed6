#include "membership/core.hpp"

#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "fuzz/conversation.hpp"
#include "fuzz/membership_examples.hpp"
#include "fuzz/targets.hpp"

// A member that receives any messages from others, in any order, and writes its map.

namespace fuzz {
namespace {

using artillery::connection;

/// What the member sends is lost.
class lost_messages final : public membership::core::effects_type {
public:
  void send(const connection& /*to*/, bytes_view /*header*/, std::span<const artillery::bytes> /*body*/) override {}
  void open(std::uint64_t number, const artillery::endpoint& /*to*/) override { open_streams.open(number); }
  void close(std::uint64_t number) override { open_streams.close(number); }
  void persist(artillery::operation /*op*/, std::span<const artillery::bytes> /*slices*/) override {}
  void deliver(membership::event /*what*/) override {}

  streams open_streams;
};

/// Writes and saves the member's map, and checks the copies that the member reports.
class map_user {
public:
  /// A step that ends a stream carries no message. Its bytes are a write, or the result of a save.
  void act(const conversation::step& next, membership::core& core, artillery::time_point now, lost_messages& out) {
    if (next.message.empty()) return;
    if (next.way == way::accepted_ends) {
      membership::map_change change{std::string{artillery::as_text(next.message.first(1))}};
      if (next.message.size() > 1) change.value = artillery::bytes::copy(next.message.subspan(1));
      std::optional<artillery::duration> ttl;
      if (next.message.size() > 2) ttl = std::chrono::milliseconds{std::to_integer<int>(next.message[2])};
      static_cast<void>(core.write_map(++calls_, {&change, 1}, now, out, ttl));
    } else if (next.way == way::own_ends && std::exchange(is_saving_, false)) {
      core.map_saved(next.message.size() == 1 ? std::error_code{} : make_error_code(std::errc::io_error), now, out);
    }
  }

  void read_notices(membership::core& core) {
    for (const membership::driver_notice& each : core.take_notices()) {
      if (std::holds_alternative<membership::map_to_save>(each))
        check(!std::exchange(is_saving_, true), "one save runs at a time");
      const auto* copy = std::get_if<membership::member_map>(&each);
      if (copy == nullptr || copy->content == nullptr) continue;
      const membership::map_stamp stamp = copy->content->head().stamp;
      check(std::exchange(stamps_[copy->owner], stamp) <= stamp, "a copy never goes back");
      check(copy->entries().size() == copy->keys(), "a copy counts its keys");
    }
  }

private:
  std::uint64_t calls_ = 0;
  bool is_saving_ = false;
  std::map<artillery::node_id, membership::map_stamp> stamps_;
};

/// Short inputs reach these limits.
membership::config settings_of_member() {
  membership::config settings = membership::config::lan();
  settings.tags = {{"role", "db"}};
  settings.map_file = "map";  // the core only asks for saves
  settings.maps_bytes_max = 1'024;
  settings.map_tombstones_max = 2;
  return settings;
}

void run_membership_core(bytes_view data) {
  constexpr std::size_t held_max = 10'000;
  const std::uint32_t tag = artillery::detail::cluster_tag("default");
  artillery::time_point now{std::chrono::hours{1}};
  lost_messages out;
  map_user user;
  membership::core core{settings_of_member(), {.id = {0xAAAA, 1}, .boot = 5}, artillery::detail::random{7}};
  core.start(artillery::endpoint::v4(10, 0, 0, 200, 7946), now, out);
  conversation messages{data};
  for (conversation::step next; messages.next(next);) {
    pass(core, now, next.after, [&] { core.expire(now, out); });
    const auto sender = artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(next.peer), 7946);
    if (next.way == way::datagram) {
      const input datagram = with_valid_start(next.message, artillery::detail::module::membership, tag);
      core.receive(connection::datagram(sender), datagram, now, out);
    } else {
      const std::uint64_t stream = out.open_streams.carry(next, [&](std::uint64_t number, artillery::link_state state) {
        core.link(connection::stream(number, sender), state, now, out);
      });
      if (stream != 0) core.receive(connection::stream(stream, sender), next.message, now, out);
    }
    user.act(next, core, now, out);
    user.read_notices(core);
    core.check_invariants();
    check(core.held() < held_max, "the member keeps a bounded number of things");
  }
}

/// The member writes, takes two deltas, and fetches what a third one lacks.
input conversation_about_maps(const input& introduction, std::uint32_t tag, way stream) {
  input talk;
  conversation::add(talk, way::datagram, 1, 0, introduction);
  for (const auto& [change, result] : {std::pair{"kvalue", "1"}, {"k", "failed"}, {"k", "1"}}) {
    conversation::add(talk, way::accepted_ends, 1, 1, artillery::as_bytes(change));
    conversation::add(talk, way::own_ends, 1, 1, artillery::as_bytes(result));
  }
  for (const unsigned from : {0U, 2U, 5U})
    conversation::add(talk, way::datagram, 1, 1, written({a_map_message(from, from + 2), {}}, tag));
  for (const bool is_first : {true, false}) {
    input frame;
    membership::write_frame(frame, tag, is_first, a_map_message(4, 8));
    conversation::add(talk, stream, 1, 1, frame);
  }
  conversation::add(talk, way::datagram, 1, 14, introduction);
  return talk;
}

std::vector<input> conversations_of_members() {
  const std::uint32_t tag = artillery::detail::cluster_tag("default");
  const input introduction = written({membership::gossip{}, {{a_claim(membership::member_state::alive)}, {}}}, tag);
  std::vector<input> all{conversation_about_maps(introduction, tag, way::own_stream),
                         conversation_about_maps(introduction, tag, way::accepted_stream)};
  for (const input& each : membership_datagrams(tag)) {
    input talk;
    conversation::add(talk, way::datagram, 1, 0, introduction);
    conversation::add(talk, way::datagram, 1, 12, each);
    all.push_back(std::move(talk));
  }
  for (const membership::message_body& each : message_bodies()) {
    input talk;
    conversation::add(talk, way::datagram, 1, 0, introduction);
    for (const way how : {way::accepted_stream, way::own_stream}) {
      for (const bool is_first : {true, false}) {
        input frame;
        membership::write_frame(frame, tag, is_first, each);
        conversation::add(talk, how, 1, 10, frame);
      }
    }
    all.push_back(std::move(talk));
  }
  return all;
}

}  // namespace

const target membership_core{"membership_core", run_membership_core, conversations_of_members};

}  // namespace fuzz

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "membership/recorder.hpp"

using namespace bench;

namespace {

/// A core with two tags that knows a member of this release.
struct tagged_member : table {
  explicit tagged_member(membership::config config = membership::config::lan()) : table{std::move(config)} {
    REQUIRE_FALSE(core.set_tags({{"role", "db"}, {"zone", "a"}}, now, out));
    membership::claim alive = origin.claim();
    membership::facts published = *alive.facts;
    published.version_newest = membership::messages_version;
    alive.facts = std::make_shared<const membership::facts>(published);
    receive(origin.at, membership::gossip{}, {alive});
    out.clear();
  }
  void receive_event(std::uint64_t number, const membership::tag_map& group) {
    const membership::event_record record{.origin = membership::shorten(origin.id),
                                          .boot = origin.boot,
                                          .sequence = number,
                                          .previous = number - 1,
                                          .lamport = number,
                                          .topic = "t",
                                          .payload = bytes{std::to_string(number)},
                                          .question = membership::group_filter(group)};
    receive(origin.at, membership::gossip{}, {}, {record});
  }
  std::error_code send_to(const membership::tag_map& group, std::size_t size, const std::string& topic = "t") {
    return core.broadcast_to(group, topic, bytes{std::string(size, 'x')}, now, out);
  }
  [[nodiscard]] bool has_sent_group_event() const {
    return std::ranges::any_of(out.datagrams, [](const sent_datagram& each) {
      const auto& events = each.message.items.events;
      return !events.empty() && events.front().question != nullptr && events.front().question->is_group_filter();
    });
  }

  const peer origin = make_peer(1);
};

}  // namespace

TEST_CASE("a member delivers the events for its groups once, in order with the others", "[membership][events]") {
  tagged_member t;
  for (int round = 0; round < 2; ++round) {
    t.receive_event(4, {{"role", "db"}, {"zone", "a"}});
    t.receive_event(3, {});
    t.receive_event(2, {{"role", "db"}, {"zone", "b"}});
    t.receive_event(1, {{"role", "db"}});
  }
  t.pass(300ms);
  std::string delivered;
  for (const auto& each : t.out.events) delivered += std::get<membership::user_event>(each).payload.text();
  CHECK(delivered == "134");
  CHECK(t.out.all<membership::reply>().empty());
}

TEST_CASE("a member counts and passes on an event for another group", "[membership][events]") {
  tagged_member t;
  t.receive_event(1, {{"role", "web"}});
  t.pass(300ms);
  CHECK(t.out.events.empty());
  CHECK(t.core.events_base(t.origin.id) == 1);
  CHECK(t.has_sent_group_event());
}

TEST_CASE("the largest event for a group is announced in the smallest datagram, though no member matches",
          "[membership][events]") {
  auto config = membership::config::lan();
  config.datagram_max = membership::datagram_size_least;
  tagged_member t{config};
  const std::string topic(membership::topic_size_max, 't');
  const std::string value(membership::tags_size_max - 3, 'v');
  const std::size_t most = config.event_size_max - membership::tags_size_max - 24;
  CHECK(t.send_to({{"k", value + "v"}}, 0) == errc::too_large);
  CHECK(t.send_to({{"k", value}}, 0, "") == errc::invalid_argument);
  CHECK(t.send_to({{"k", value}}, most + 1, topic) == errc::too_large);
  CHECK_FALSE(t.send_to({{"k", value}}, most, topic));
  t.pass(500ms);
  CHECK(t.has_sent_group_event());
}

TEST_CASE("an event for a group must fit into a datagram until all members of version 1 have left",
          "[membership][events]") {
  tagged_member t;
  const peer old = make_peer(2);
  t.meet(old);
  const membership::tag_map group{{"role", "db"}};
  const std::size_t most = membership::payload_size_max({}, "t") - membership::size_of(group) - 24;
  CHECK_FALSE(t.send_to(group, most));
  CHECK(t.send_to(group, most + 1) == errc::too_large);
  CHECK_FALSE(t.send_to({}, 20'000));
  t.receive(old.at, membership::gossip{}, {old.claim(membership::member_state::left)});
  CHECK_FALSE(t.send_to(group, 20'000));
}

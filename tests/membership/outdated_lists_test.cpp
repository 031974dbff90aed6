// The rules that keep departed members from returning. In a build with mutants, each scenario must fail with its own.
#include <functional>
#include <set>

#include "membership/mutant.hpp"
#include "membership/retention.hpp"
#include "recorder.hpp"

namespace outdated_lists {
namespace {

using namespace bench;
using membership::claim;
using membership::mutation;
using enum membership::member_state;

claim entry_of(const peer& who, membership::member_state state, std::optional<duration> age = {}) {
  claim entry = who.claim();
  entry.state = state;
  entry.age = age;
  return entry;
}

/// A node with one other member, the server. Only the server answers pings.
struct node_with_server : table {
  node_with_server() {
    meet(server);
    live(15s);
  }

  void live(duration length) {
    for (const time_point end = now + length; now < end;) {
      out.clear();
      pass(std::clamp<duration>(core.next_deadline().value_or(end) - now, 0s, end - now));
      for (const sent_datagram& each : out.all<membership::ping>()) {
        if (each.to == server.at) answer(each);
        if (each.to == laptop.at) ++pings_to_laptop;
      }
    }
  }
  /// Lets all members answer pings, except the `silent` ones.
  void live_without(const std::set<endpoint>& silent, duration length) {
    for (const time_point end = now + length; now < end;) {
      out.clear();
      pass(std::clamp<duration>(core.next_deadline().value_or(end) - now, 0s, end - now));
      for (const sent_datagram& each : out.all<membership::ping>()) {
        if (!silent.contains(each.to)) answer(each);
      }
    }
  }
  void gossip(const claim& what) { receive(server.at, membership::gossip{}, {what}); }
  void bury(const peer& who) {
    gossip(entry_of(who, failed, 599s));
    live(2s);
  }
  void accuse_of_absence(duration age) { accuse_of_absence(age, server); }
  void accuse_of_absence(duration age, const peer& sender) {
    const auto self = core.self();
    receive(sender.at, membership::gossip{},
            {{.about = self.id, .boot = self.boot, .state = failed, .accuser = {}, .facts = {}, .age = age}});
  }
  [[nodiscard]] auto unverified() const {
    return std::count_if(core.table().begin(), core.table().end(), [](const auto& row) { return row.unverified; });
  }

  void wait_synced() {
    out.clear();
    REQUIRE_FALSE(core.wait_synced(1, now, out));
  }
  /// Answers the wait's request for the server's view. Returns true if the wait ends.
  bool accepts_view(const std::vector<claim>& entries, bool is_partial = false) {
    if (out.opened.empty()) pass(200ms);
    const connection stream = connection::stream(out.opened.at(0).first, server.at);
    membership::push_pull view{.answer = true, .last = true, .entries = {{server.claim()}}, .is_partial = is_partial};
    for (const claim& each : entries) view.entries.push_back({each});
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), true, view);
    core.link(stream, link_state::up, now, out);
    out.clear();
    core.receive(stream, frame, now, out);
    return !take<membership::finished_sync>().empty();
  }

  /// Receives a push-pull, and returns the answer. A sender without further `entries` is new.
  membership::push_pull exchange(const claim& sender, const std::vector<claim>& entries = {}) {
    membership::push_pull question{.joining = entries.empty(), .last = true, .entries = {{sender}}};
    for (const claim& each : entries) question.entries.push_back({each});
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), true, question);
    const connection stream = connection::stream(streams += 2, sender.facts->at);
    out.clear();
    core.link(stream, link_state::up, now, out);
    core.receive(stream, frame, now, out);
    const auto read = membership::read_frame(out.frames.at(0).second.view(), detail::cluster_tag("default"), true);
    return std::get<membership::push_pull>(read.value.body);
  }

  /// True if a new member of that version can learn of `who` by push-pull, announce, repair or gossip.
  bool spreads(const peer& who, std::uint8_t version = membership::messages_version) {
    const peer added = make_peer(100 + streams);
    claim own = added.claim();
    own.facts = std::make_shared<membership::facts>(
        membership::facts{.name = to_string(added.at), .at = added.at, .tags = {}, .version_newest = version});
    std::vector<claim> sent;
    for (const auto& entry : exchange(own).entries) sent.push_back(entry.claim);
    receive(added.at, membership::announce{}, {own});
    receive(added.at, membership::view_summary{.sender = membership::shorten(added.id),
                                               .entries = {{membership::shorten(core.self().id)}}});
    for (const auto& each : out.datagrams) std::ranges::copy(each.message.items.claims, std::back_inserter(sent));
    return std::ranges::any_of(sent, [&](const claim& each) { return each.about == who.id && each.facts != nullptr; });
  }
  [[nodiscard]] bool lists(const peer& who) const {
    const auto* row = core.table().find(who.id);
    return row != nullptr && row->is_listed();
  }

  peer server = make_peer(1);
  peer guest = make_peer(2);
  peer laptop = make_peer(3);
  std::uint64_t streams = 0;
  std::size_t pings_to_laptop = 0;
};

void check_rule([[maybe_unused]] mutation mistake, const std::function<bool(node_with_server&)>& holds) {
  node_with_server correct;
  CHECK(holds(correct));
#ifdef ARTILLERY_MUTANTS
  node_with_server mutated;
  detail::plant(mistake);
  CHECK_FALSE(holds(mutated));
  detail::plant(mutation::none);
#endif
}

}  // namespace

TEST_CASE("the presets keep departed members for a safe time", "[membership][outdated]") {
  CHECK(safe_tombstone_min(membership::config::lan()) == 60s);
  CHECK(safe_tombstone_min(membership::config::wan()) == 410s);
  CHECK(safe_tombstone_min(membership::config::local()) == 20s);
  CHECK(membership::config::wan().tombstone >= 410s);
}

TEST_CASE("a tombstone expires by the age with which it arrived", "[membership][outdated]") {
  const auto state = GENERATE(failed, left);
  check_rule(mutation::ignores_ages, [state](node_with_server& node) {
    node.exchange(node.server.claim(), {entry_of(node.guest, state, 590s)});
    node.live(9s);
    const bool was_listed = node.lists(node.guest);
    node.live(2s);
    return was_listed && !node.lists(node.guest);
  });
}

TEST_CASE("a tombstone of an older release is listed once, and not passed on", "[membership][outdated]") {
  check_rule(mutation::spreads_undated, [](node_with_server& node) {
    node.exchange(node.server.claim(), {entry_of(node.guest, left)});
    return node.lists(node.guest) && !node.spreads(node.guest);
  });
  check_rule(mutation::relists_undated, [](node_with_server& node) {
    node.exchange(node.server.claim(), {entry_of(node.guest, left)});
    node.live(601s);
    node.exchange(node.server.claim(), {entry_of(node.guest, left)});
    return !node.lists(node.guest);
  });
}

TEST_CASE("only new members that know ages inherit expired failures", "[membership][outdated]") {
  check_rule(GENERATE(mutation::spreads_buried, mutation::withholds_buried), [](node_with_server& node) {
    node.bury(node.guest);
    return node.spreads(node.guest) && !node.spreads(node.guest, 3);
  });
}

TEST_CASE("hundreds of crashed jobs do not displace a member beyond a partition", "[membership][outdated]") {
  check_rule(GENERATE(mutation::buries_newest_only, mutation::searches_evenly), [](node_with_server& node) {
    node.bury(node.laptop);
    for (std::uint64_t i = 0; i < 300; ++i) {
      node.gossip(entry_of({.id = {7, i}, .boot = 3'000'000'000, .at = node.guest.at}, failed, 599s));
    }
    node.live(2h);
    return node.core.table().gone() == 256 && node.pings_to_laptop >= 3;
  });
}

TEST_CASE("a suspicion does not revive a member that failed long ago", "[membership][outdated]") {
  check_rule(mutation::suspicion_revives, [](node_with_server& node) {
    node.bury(node.guest);
    ++node.guest.incarnation;
    node.gossip(node.guest.claim(suspect));
    return !node.lists(node.guest);
  });
}

TEST_CASE("after a long pause a node spreads only the members that answer", "[membership][outdated]") {
  const auto mistake =
      GENERATE(mutation::trusts_list_after_pause, mutation::spreads_unverified, mutation::never_verifies);
  check_rule(mistake, [](node_with_server& node) {
    node.meet(node.guest);
    node.now += 1h;
    REQUIRE_FALSE(node.core.broadcast("awake", {}, node.now, node.out));
    node.live(1ms);
    return !node.spreads(node.guest) && node.spreads(node.server);
  });
}

TEST_CASE("a node with poor local health still pings every member of a long list", "[membership][outdated]") {
  node_with_server node;
  for (std::uint64_t i = 10; i < 210; ++i) node.meet(make_peer(i));
  for (int pauses = 0; pauses < 8; ++pauses) {
    node.now += 1h;
    node.core.expire(node.now, node.out);
  }
  node.live_without({}, 40s);
  CHECK(node.unverified() == 0);
}

TEST_CASE("answered pings make room for further ones before the next probe", "[membership][outdated]") {
  check_rule(mutation::keeps_answered_checks, [](node_with_server& node) {
    for (std::uint64_t i = 10; i < 190; ++i) node.meet(make_peer(i));
    for (int pauses = 0; pauses < 8; ++pauses) node.core.expire(node.now += 1h, node.out);
    node.live_without({}, 9s);
    return node.unverified() == 0;
  });
}

TEST_CASE("unanswered verifying pings leave room for a ping to a failed member", "[membership][outdated]") {
  check_rule(mutation::verifies_in_all_slots, [](node_with_server& node) {
    node.gossip(entry_of(node.laptop, failed, 0s));
    for (std::uint64_t i = 10; i < 190; ++i) node.meet(make_peer(i));
    for (int pauses = 0; pauses < 8; ++pauses) node.core.expire(node.now += 20s, node.out);
    node.live(20s);
    return node.pings_to_laptop >= 4;
  });
}

TEST_CASE("a woken node drops a few forgotten members of many within a minute", "[membership][outdated]") {
  const std::uint64_t count = GENERATE(1U, 20U, 45U);
  check_rule(mutation::calls_no_unverified, [count](node_with_server& node) {
    std::set<endpoint> departed;
    for (std::uint64_t i = 2; i < 200; ++i) node.meet(make_peer(i));
    for (std::uint64_t i = 0; i < count; ++i) departed.insert(make_peer(2 + 4 * i).at);
    node.now += 1h;
    node.live_without(departed, 55s);
    return node.core.present() == 199 - count && node.core.counted().failures_declared == count;
  });
}

TEST_CASE("a view is marked as partial until its members are verified", "[membership][outdated]") {
  check_rule(mutation::hides_partial_view, [](node_with_server& node) {
    node.now += 1h;
    const bool was_partial = node.exchange(node.guest.claim()).is_partial;
    node.live_without({}, 2s);
    return was_partial && !node.exchange(node.guest.claim()).is_partial;
  });
}

TEST_CASE("the wait for the state turns to a recent contact if older members are silent", "[membership][outdated]") {
  check_rule(mutation::syncs_with_oldest_only, [](node_with_server& node) {
    for (std::uint64_t i = 10; i < 30; ++i) node.meet(make_peer(i));
    claim youngest = node.guest.claim();
    youngest.boot += 1'000'000;
    auto facts = std::make_shared<membership::facts>(*youngest.facts);
    facts->version_newest = membership::messages_version;
    youngest.facts = facts;
    node.exchange(youngest);
    node.live_without({}, 1s);
    node.wait_synced();
    for (const time_point end = node.now + 5s; node.now < end;) {
      node.out.clear();
      node.pass(10ms);
      if (std::ranges::any_of(node.out.opened, [&](const auto& each) { return each.second == node.guest.at; }))
        return true;
      for (const sent_datagram& each : node.out.all<membership::ping>()) node.answer(each);
    }
    return false;
  });
}

TEST_CASE("the wait for the state requests the view again while members are missing", "[membership][outdated]") {
  check_rule(mutation::syncs_with_partial_view, [](node_with_server& node) {
    node.wait_synced();
    return !node.accepts_view({}, true) && node.accepts_view({node.guest.claim()});
  });
  check_rule(mutation::syncs_while_screening, [](node_with_server& node) {
    node.now += 1h;
    node.live(5s);
    node.wait_synced();
    if (node.accepts_view({node.guest.claim()})) return false;
    node.meet(node.guest);
    return node.accepts_view({node.guest.claim()});
  });
  check_rule(mutation::syncs_before_refutation, [](node_with_server& node) {
    node.meet(node.guest);
    node.gossip(node.guest.claim(failed));
    node.wait_synced();
    if (node.accepts_view({entry_of(node.guest, suspect)})) return false;
    ++node.guest.incarnation;
    return node.accepts_view({node.guest.claim()});
  });
}

TEST_CASE("a member that returns from isolation starts no verification at a healthy node", "[membership][outdated]") {
  const auto verifies = [](node_with_server& node, duration age, duration cut_off) {
    for (std::uint64_t i = 10; i < 20; ++i) node.meet(make_peer(i));
    node.gossip(entry_of(node.laptop, failed, 5min));
    node.live(cut_off);
    node.accuse_of_absence(age, node.laptop);
    return node.unverified() > 0;
  };
  check_rule(mutation::trusts_isolated_accuser, [&](node_with_server& node) { return !verifies(node, 280s, 0s); });
  check_rule(mutation::ignores_absent_accusers, [&](node_with_server& node) { return verifies(node, 1h, 0s); });
  check_rule(mutation::ignores_absent_accusers, [&](node_with_server& node) { return verifies(node, 2min, 0s); });
  check_rule(mutation::ignores_absent_accusers, [&](node_with_server& node) { return verifies(node, 280s, 15s); });
}

TEST_CASE("after a long pause a node first probes the members that stay silent", "[membership][outdated]") {
  node_with_server node;
  for (std::uint64_t i = 10; i < 110; ++i) node.meet(make_peer(i));
  node.meet(node.guest);
  node.meet(node.laptop);
  node.now += 1h;
  node.live_without({node.guest.at, node.laptop.at}, 20s);
  CHECK(node.core.table().find(node.guest.id)->standing.state == suspect);
  CHECK(node.core.table().find(node.laptop.id)->standing.state == suspect);
}

TEST_CASE("a claim that waited in the socket during a pause is not spread", "[membership][outdated]") {
  check_rule(mutation::trusts_queued_claims, [](node_with_server& node) {
    node.now += 1h;
    node.meet(node.guest);
    return !node.spreads(node.guest);
  });
}

TEST_CASE("a node whose clock stood still learns of its absence from other members", "[membership][outdated]") {
  check_rule(mutation::trusts_old_failure, [](node_with_server& node) {
    node.meet(node.guest);
    node.accuse_of_absence(1h);
    return !node.spreads(node.guest);
  });
  check_rule(mutation::trusts_when_forgotten, [](node_with_server& node) {
    node.meet(node.guest);
    node.receive(node.server.at,
                 membership::view_summary{.sender = membership::shorten(node.server.id), .entries = {}});
    return !node.spreads(node.guest);
  });
  check_rule(mutation::trusts_stopped_clock, [](node_with_server& node) {
    node.gossip(entry_of(node.guest, left, 0s));
    node.accuse_of_absence(1h);
    return !node.spreads(node.guest);
  });
}

TEST_CASE("a node whose clock counted its absence still passes tombstones on", "[membership][outdated]") {
  node_with_server node;
  node.gossip(entry_of(node.guest, left, 0s));
  node.now += 5min;
  node.accuse_of_absence(290s);
  CHECK(node.spreads(node.guest));
}

TEST_CASE("a node that reaches itself at a failed member's address is not unknown", "[membership][outdated]") {
  node_with_server node;
  node.bury(node.guest);
  const peer self{.id = node.core.self().id, .boot = node.core.self().boot, .at = node.self_at};
  CHECK_FALSE(node.exchange(self.claim(), {node.server.claim()}).joining);
}

TEST_CASE("an unknown member in the list of a returning one must answer first", "[membership][outdated]") {
  check_rule(GENERATE(mutation::trusts_returned_senders, mutation::drops_screened_members), [](node_with_server& node) {
    node.bury(node.laptop);
    ++node.laptop.incarnation;
    node.meet(node.laptop);
    node.exchange(node.laptop.claim(), {node.guest.claim()});
    const bool was_listed = node.lists(node.guest);
    for (const sent_datagram& each : node.out.all<membership::ping>()) {
      if (each.to == node.guest.at) node.receive(each.to, membership::stranger{}, {node.guest.claim()});
    }
    return !was_listed && node.lists(node.guest);
  });
}

TEST_CASE("a node that has just woken does not trust the list of another sleeper", "[membership][outdated]") {
  const auto state = GENERATE(alive, left);
  check_rule(mutation::trusts_other_sleepers, [state](node_with_server& node) {
    node.now += 1h;
    node.live(5s);
    node.exchange(node.server.claim(), {entry_of(node.guest, state, 0s)});
    return node.core.present() == 1 && !node.spreads(node.guest);
  });
}

TEST_CASE("a member that returns with new tags is sent the length of its absence", "[membership][outdated]") {
  check_rule(mutation::hides_absence, [](node_with_server& node) {
    node.bury(node.laptop);
    ++node.laptop.incarnation;
    node.meet(node.laptop);
    return std::ranges::any_of(node.out.datagrams, [&](const sent_datagram& each) {
      const auto& claims = each.message.items.claims;
      return each.to == node.laptop.at && !claims.empty() && claims.front().age == 601s;
    });
  });
}

TEST_CASE("members that return in the same probe interval are all sent the length of their absence",
          "[membership][outdated]") {
  check_rule(mutation::hides_absence, [](node_with_server& node) {
    for (const peer& each : {node.guest, node.laptop}) node.bury(each);
    for (peer each : {node.guest, node.laptop}) {
      ++each.incarnation;
      node.meet(each);
    }
    return std::ranges::any_of(node.out.datagrams, [&](const sent_datagram& each) {
      const auto& claims = each.message.items.claims;
      return each.to == node.laptop.at && !claims.empty() && claims.front().age == 601s;
    });
  });
}

TEST_CASE("a node that was offline for long searches in every reconnect interval", "[membership][outdated]") {
  check_rule(mutation::searches_rarely, [](node_with_server& node) {
    node.bury(node.laptop);
    node.gossip(entry_of(node.server, left, 599s));
    node.live(1min);
    return node.pings_to_laptop >= 12;
  });
}

TEST_CASE("a forgotten member adds only itself, and learns that it was unknown", "[membership][outdated]") {
  const auto state = GENERATE(alive, suspect, failed, left);
  check_rule(mutation::trusts_absent_senders, [state](node_with_server& node) {
    node.bury(make_peer(4));
    node.receive(node.laptop.at, membership::gossip{}, {node.guest.claim()});
    const auto reply = node.exchange(node.laptop.claim(), {entry_of(node.guest, state, 0s)});
    return reply.joining && node.lists(node.laptop) && !node.lists(node.guest);
  });
}

}  // namespace outdated_lists

// Rules that a part of a replica decides by itself.
#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "catch.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/persistence.hpp"
#include "replication/chain/placement.hpp"
#include "replication/chain/settings_exchange.hpp"
#include "replication/failing_store.hpp"
#include "replication/model/draft.hpp"
#include "replication/model/reserved.hpp"
#include "replication/store/store_failure.hpp"
#include "replication/views/authority_client.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/health_monitor.hpp"
#include "replication/views/join_requests.hpp"
#include "replication/views/joiner.hpp"
#include "replication/views/learner_feeds.hpp"

namespace artillery::replication::parts_test {
namespace {

member numbered(std::uint8_t number) {
  return {{{1, number}, 1}, endpoint::v4(10, 0, 0, number, 1)};
}

chosen_view chain_of(std::uint64_t epoch, std::initializer_list<std::uint8_t> numbers) {
  chosen_view chosen;
  chosen.view.epoch = epoch;
  chosen.view.leases = lease_mode::timed;
  for (const std::uint8_t each : numbers) chosen.view.replicas.push_back(numbered(each));
  return chosen;
}

placement started_as(std::uint8_t number) {
  placement place{numbered(number).id};
  place.follow_authority();
  return place;
}

/// Lends a step to the parts of one node, and keeps their effects.
struct lending_core final : core_effects {
  explicit lending_core(std::uint8_t number) : place{started_as(number)} {}

  using network_effects::send;
  void send(const connection& /*to*/, bytes_view /*header*/, std::span<const bytes> /*body*/) override { ++frames; }
  void open(std::uint64_t /*number*/, const endpoint& /*to*/) override {}
  void close(std::uint64_t /*number*/) override {}
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void deliver(event what) override { events.push_back(what.what); }
  void answer(request_id /*request*/, std::error_code /*error*/, const read_result& /*result*/) override {}
  void changed(request_id /*request*/, std::error_code /*error*/) override {}
  void ask(const authority_question& /*question*/) override {}
  void keep(const kept_item& what) override { kept.push_back(what); }
  time_point sample_clock() override { return now; }

  replica_step step() { return {{now, objects, *this}, config, place, counters, random, scratch, 0}; }
  view_transition adopt(const chosen_view& next, const own_past& past = {}) { return place.adopt(next, past, now); }

  time_point now{std::chrono::hours{1}};
  failing_store objects;
  replica_config config;
  placement place;
  replica_counters counters;
  detail::random random{1};
  frame scratch;
  std::size_t frames = 0;
  std::vector<event::kind> events;
  std::vector<kept_item> kept;
};

chosen_view on_disks(chosen_view chosen) {
  chosen.view.storage = storage_mode::disk;
  return chosen;
}

constexpr std::uint64_t forced_epoch = 5 + epoch_gap;

TEST_CASE("a new process takes its place in a first epoch, but not in a later one", "[replication][parts]") {
  placement founder = started_as(2);
  CHECK_FALSE(founder.adopt(chain_of(1, {1, 2, 3}), {}, {}).was_listed);
  CHECK(founder.role() == role::middle);

  placement restarted = started_as(2);
  CHECK(restarted.adopt(chain_of(5, {1, 2, 3}), {}, {}).was_listed);
  CHECK(restarted.role() == role::none);
}

TEST_CASE("a passive replica serves only in a view of itself that it has proposed", "[replication][parts]") {
  const bool has_proposed = GENERATE(false, true);
  placement place = started_as(2);
  place.become_passive();
  chosen_view next = chain_of(6, {2});
  next.view.storage = storage_mode::disk;
  const own_past past{.last = {5, 10}, .kept_epoch = 5, .alone_epoch = has_proposed ? 6U : 0U};
  CHECK_FALSE(place.adopt(next, past, {}).was_replica);
  CHECK(place.is_replica() == has_proposed);
  CHECK(place.is_passive() != has_proposed);
}

TEST_CASE("a log that went on in a forced chain cannot restart the former one", "[replication][parts]") {
  const std::uint64_t written_in = GENERATE(std::uint64_t{5}, forced_epoch);
  lending_core node{2};
  node.place.become_passive();
  node.adopt(on_disks(chain_of(5, {1, 2})), {.last = {written_in, 10}, .kept_epoch = written_in});
  CHECK(node.place.is_passive() == (written_in == 5));
}

TEST_CASE("a force begins a new history, also at a node that did not serve", "[replication][parts]") {
  lending_core node{2};
  own_past past{.last = {5, 10}, .kept_epoch = 5};
  chosen_view forced = on_disks(chain_of(forced_epoch, {2}));
  SECTION("it was a learner") {
    chosen_view lost = chain_of(5, {1});
    lost.view.learners = {numbered(2)};
    node.adopt(lost);
  }
  SECTION("it had restarted, and proposed a view of itself in the forced chain") {
    node.place.become_passive();
    node.adopt(forced, past);
    past.alone_epoch = ++forced.view.epoch;
  }
  SECTION("it had forgotten its view") {
    forced.view.voters = forced.view.replicas;
  }
  const view_transition from = node.adopt(forced, past);
  REQUIRE(node.place.is_replica());
  persistence disk{storage::disk};
  CHECK_FALSE(disk.note_branch(from, past, node.step()));
  CHECK(disk.branches().history_begins() == forced.view.epoch);
}

TEST_CASE("a replica that finds no record on its disk discards the rest before it writes", "[replication][parts]") {
  lending_core node{2};
  persistence{storage::disk}.end_restore(ledger{node.config, node.random}, node.step());
  CHECK(std::holds_alternative<kept_nothing>(node.kept.at(0)));  // there may be a part of a checkpoint
}

TEST_CASE("a learner that has restarted gives up its name, and is not promoted under it", "[replication][parts]") {
  lending_core node{2};
  chosen_view first = chain_of(5, {1});
  first.view.learners = {numbered(2)};
  CHECK(joiner{}.begin(node.adopt(first).was_listed, true, node.place, node.step()) == nullptr);
  CHECK(node.events == std::vector{event::kind::removed});
  node.adopt(chain_of(6, {1, 2}));  // the tail had already proposed this
  CHECK_FALSE(node.place.is_replica());
}

TEST_CASE("a node gives way to another process with its id only if that one answers", "[replication][parts]") {
  lending_core node{2};
  node.adopt(chain_of(5, {1}));
  chosen_view next = chain_of(6, {1});
  next.view.learners = {{{numbered(2).id.node, 7}, numbered(9).at}};
  joiner asks;
  REQUIRE(asks.begin(node.adopt(next).was_listed, false, node.place, node.step()) != nullptr);
  const bool answers = GENERATE(false, true);
  if (answers) asks.note_answer(next.view.learners.front().id, node.place, node.step());
  for (int i = 0; i < 3 && !answers; ++i) CHECK(asks.next_target(nullptr, node.place) == numbered(9).at);
  CHECK(asks.gives_up_on_rival(node.place, node.step()) != answers);
  CHECK(node.events == std::vector{answers ? event::kind::replaced : event::kind::removed});
}

TEST_CASE("a commit that loses an object in the store also writes its newer versions again", "[replication][parts]") {
  lending_core node{1};
  node.adopt(chain_of(1, {1, 2}));
  ledger data{node.config, node.random};
  for (const std::uint64_t seq : {1U, 2U}) {
    record next{.seq = seq, .epoch = 1, .result = {}, .effects = {}};
    next.effects.push_back({.key = "k", .value = bytes{std::to_string(seq)}});
    REQUIRE_FALSE(data.apply(next, false, node.step()));
    data.append({.record = std::move(next), .arrived = node.now, .waiting = {}});
  }
  node.objects.clear();
  node.objects.on_call = [](std::string_view function) {
    if (function == "commit") throw store_failure{store_failure::kind::refused, "no room"};
    return failing_store::fault::none;
  };
  CHECK(data.commit_next(1, node.step()).record.seq == 1);
  CHECK(node.objects.fetch_at("k", 1).version.seq == 1);
  CHECK(node.objects.fetch("k").version.seq == 2);
}

TEST_CASE("a session is open after its deadline, until a record ends it", "[replication][parts]") {
  using std::chrono::seconds;
  lending_core node{1};
  lifetimes known{1};
  known.clock.note({1, seconds{60}}, node.now);
  const session_terms terms{.deadline = seconds{50}, .time_to_live = seconds{10}};
  known.note(session_key(session_id{7}), {{1, 1}, encode_row(terms), 0}, node.now);
  const head_state head{node.objects, nullptr, known, node.config, {1, 2}, node.now};
  REQUIRE(draft{head}.time() > terms.deadline);
  CHECK_NOTHROW(draft{head}.open_session(session_id{7}));  // the clock of the next head may be behind
}

TEST_CASE("a predecessor that got an interim report gets the next one, even if it is unchanged",
          "[replication][parts]") {
  lending_core node{2};
  node.adopt(chain_of(1, {1, 2, 3}));
  link_table links{node.config, 1};
  links.begin_epoch(node.step());
  links.connect(links.successor(), node.step());
  links.accept(2, {.role = link_role::predecessor, .from = numbered(1).id}, 0, node.step());
  learner_feeds feeds;
  settings_exchange settings{node.config, storage::disk};
  const auto frames_after_report_of_tail = [&] {
    const peer_settings told{.disks = disks_in_chain::some, .effects_max = effects_max};
    settings.receive(links.successor().connection(), told, links, feeds, node.step());
    node.frames = 0;
    settings.spread(links, feeds, node.step());
    return node.frames;
  };
  frames_after_report_of_tail();
  REQUIRE(frames_after_report_of_tail() == 0);
  settings.begin_epoch();
  settings.send_to(2, stream_version, feeds, node.step());
  CHECK(frames_after_report_of_tail() == 1);
}

TEST_CASE("a replica of one of many chains needs witnesses against a last peer whose lease has lapsed",
          "[replication][parts]") {
  lending_core node{1};
  node.config.has_witnesses = true;
  node.config.is_one_of_many = GENERATE(false, true);
  node.place.listen_at(numbered(1).at);
  node.adopt(chain_of(1, {1, 2}));
  lease own;
  own.hold(node.now, std::chrono::minutes{1});
  node.now += node.config.failed_after;
  health_monitor health;
  health.on_lapsed(true, own, durability{storage::memory}, node.step());
  REQUIRE(health.has_suspects());
  CHECK(health.is_witnessed(chain_of(2, {1}).view, {}, node.step()) != node.config.is_one_of_many);
}

TEST_CASE("the doubt about a replica outlasts the epoch until its links can show a failure again",
          "[replication][parts]") {
  lending_core node{2};
  node.adopt(chain_of(1, {1, 2}));
  const std::uint8_t failed = GENERATE(std::uint8_t{1}, std::uint8_t{4});
  health_monitor health;
  health.note_failed(numbered(failed).id.node);
  health.begin_epoch(node.step());
  CHECK(health.awaits_evidence(node.now) == (failed == 1));
  CHECK_FALSE(health.awaits_evidence(node.now + node.config.failed_after));
}

TEST_CASE("the replicas of many chains that are outside their views ask for views at the same moments",
          "[replication][parts]") {
  const auto asks_again_at = [](duration answered_after) {
    lending_core node{4};
    node.config.is_one_of_many = true;
    authority_client authority{node.config};
    const question_id id = authority.next_question();
    authority.ask_newest(node.step());
    node.now += answered_after;
    static_cast<void>(authority.on_view({.id = id, .newest = chain_of(1, {1})}, node.step()));
    return authority.next_deadline(node.place, node.config);
  };
  CHECK(asks_again_at(std::chrono::milliseconds{1}) == asks_again_at(std::chrono::milliseconds{2}));
}

TEST_CASE("a node that cannot reach the tail asks the other replicas in between", "[replication][parts]") {
  placement place = started_as(4);
  CHECK_FALSE(place.adopt(chain_of(1, {1, 2, 3}), {}, {}).was_listed);
  joiner asks;
  for (const member& expected : {numbered(3), numbered(1), numbered(3), numbered(2), numbered(3)})
    CHECK(asks.next_target(nullptr, place) == expected.at);
}

TEST_CASE("a process that has served does not displace a new one that asks to join", "[replication][parts]") {
  const replica_config config;
  const node_id node = numbered(4).id.node;
  join_requests joins;
  const auto ask = [&](std::uint64_t incarnation, std::uint64_t former, time_point now) {
    const hello peer{.role = link_role::learner, .from = {node, incarnation}, .former = former};
    joins.note_newcomer(peer, now, config);
    joins.note_candidate(peer, now);
    REQUIRE(joins.candidates().size() == 1);
    return joins.candidates().front().who.id.incarnation;
  };
  CHECK(ask(2, 0, {}) == 2);
  CHECK(ask(9, 1, {}) == 2);
  CHECK(ask(9, 1, time_point{} + 2 * config.silence_max) == 9);  // the new one has stopped asking
}

TEST_CASE("a stream that sends no hello counts as silent at its deadline", "[replication][parts]") {
  const replica_config config;
  link_table links{config, 1};
  links.await_hello(2, {});
  const time_point due = links.next_deadline(started_as(1), false).value();
  CHECK_FALSE(links.next_silent(due - duration{1}));
  CHECK(links.next_silent(due) == 2U);
  CHECK_FALSE(links.remove(2, due));
  CHECK_FALSE(links.next_silent(due));
}

}  // namespace
}  // namespace artillery::replication::parts_test

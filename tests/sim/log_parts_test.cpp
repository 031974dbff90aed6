// Parts of the log's core, in situations that simulated nodes reach rarely or never.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "log/log_core.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication::machines {
namespace {

/// Keeps the effects that the tests look at.
struct noted_effects : log_effects {
  void append(ticket which, log_append what, std::optional<time_point> /*deadline*/) override {
    last = which;
    appends.push_back(std::move(what));
  }
  void query(ticket which, const window_query& what) override {
    last = last_query = which;
    asked_about = what.own;
  }
  void call(ticket which, const endpoint& to, bytes /*request*/) override { calls_made.emplace_back(which, to); }
  void run(ticket which, disk_job job) override {
    last = last_run = which;
    last_job = std::move(job);
  }
  void run(machine_job job) override { is_hashing = job.what == machine_job::kind::digest; }
  void reply(std::uint64_t /*caller*/, bytes answer) override { last_reply = decode_peer_message(answer).value(); }
  void submitted(ticket request, std::error_code error, submit_result result) override {
    errors[request] = error;
    problem = result.problem;
  }
  void trimmed(ticket request, std::error_code error) override { errors[request] = error; }
  void barrier_passed(ticket request, std::error_code error, std::uint64_t /*index*/) override {
    errors[request] = error;
  }
  void entries_read(ticket /*request*/, std::error_code /*error*/, std::vector<committed_entry> /*entries*/) override {}
  void skip_ended(ticket /*request*/, std::error_code /*error*/, std::string /*problem*/) override {}
  void report(log_level /*level*/, const std::string& /*text*/) override {}
  virtual ~noted_effects() = default;

  log_step step() { return {{now, *this}, setup, chain, last, wakes_at}; }
  /// Opens a journal of ten entries, and starts a machine on disk.
  void start(local_log& log, applier& machine, std::uint64_t applied) {
    log.flush(0, step());
    log.finished(last, {.stored = {.last = {1, 1, 10}, .synced = 10}}, step());
    machine.flush(log, step());
    machine.finished({.last_applied = applied, .is_durable = true}, log, step());
    machine.finished({.of = machine_job::kind::digest}, log, step());
  }

  log_setup setup;
  chain_facts chain;
  time_point now{};
  ticket last = 0;
  time_point wakes_at = time_point::max();
  ticket last_query = 0;
  ticket last_run = 0;
  position asked_about;
  bool is_hashing = false;
  std::vector<std::pair<ticket, endpoint>> calls_made;
  disk_job last_job;
  peer_message last_reply;
  std::vector<log_append> appends;
  std::map<ticket, std::error_code> errors;
  std::string problem;
};

member log_node(std::uint8_t number) {
  return {{{0, number}, number}, endpoint::v4(10, 0, 0, number, 7000)};
}

/// A node whose head checks the order. It has submitted the entries 1 to `count`, which each fill an append.
struct pipeline_scene : noted_effects {
  explicit pipeline_scene(ticket count, bool checks_order = true) {
    calls.submit(99, "first", {}, step());
    send();
    calls.appended(last, {.first = 1, .checks_order = checks_order}, step());
    calls.complete(1, {}, step());
    appends.clear();
    errors.clear();
    for (ticket i = 1; i <= count; ++i)
      calls.submit(i, bytes{std::string(65'536, static_cast<char>('0' + i))}, {}, step());
    send();
  }
  void send() {
    now += std::chrono::milliseconds{20};
    calls.send(100, {}, step());
  }
  void end(std::size_t append, const append_outcome& outcome) {
    calls.appended(appends.at(append).origin.number, outcome, step());
    send();
  }
  /// Returns the last entry of each append.
  [[nodiscard]] std::string sent() const {
    std::string text;
    for (const log_append& each : appends) text += each.packed.text().back();
    return text;
  }

  submissions calls;
};

}  // namespace

TEST_CASE("a chain with an older release ends the log's calls with the remedy", "[log]") {
  noted_effects out;
  log_core core{{.has_machine = false}};
  core.set_chain({.epoch = 1});
  core.submit(1, "entry", {}, out.step());
  core.barrier(2, {}, out.step());
  core.flush(out.step());
  core.finished(out.last, {}, out.step());
  core.flush(out.step());
  core.queried(out.last, errc::unsupported_version, {}, out.step());
  CHECK(out.errors.at(1) == errc::unsupported_version);
  CHECK(out.errors.at(2) == errc::unsupported_version);
  CHECK(out.problem.ends_with("upgrade it"));
  CHECK(core.status().problem == out.problem);
  CHECK(!core.ending());
}

TEST_CASE("the status names the older release for which the head refuses entries", "[log]") {
  noted_effects out;
  const log_context at{time_point{}, out};
  log_core core{{.has_machine = false}};
  core.set_chain({.epoch = 1});
  core.flush(at);
  core.finished(out.last, {}, at);
  core.flush(at);
  core.queried(out.last, {}, {.epoch = 1, .has_position = true}, at);
  core.submit(7, "entry", {}, at);
  core.flush(at);
  core.appended(out.last, {errc::unsupported_version, "upgrade b"}, at);
  CHECK(core.status().problem == "upgrade b");
  SECTION("the view changes") {
    core.set_chain({.epoch = 2});
  }
  SECTION("another node appends") {
    core.committed({}, {}, at);
  }
  SECTION("this node appends") {
    core.submit(8, "entry", {}, at);
    core.flush(at);
    core.appended(out.last, {.first = 1}, at);
  }
  CHECK(core.status().problem.empty());
}

TEST_CASE("an entry that times out for lack of replicas names that cause", "[log]") {
  noted_effects out;
  out.chain = {.epoch = 1, .replicas = {member{}}, .replicas_min = 2};
  submissions calls;
  calls.submit(1, "entry", out.now, out.step());
  calls.expire({}, out.step());
  CHECK(out.errors.at(1) == errc::timed_out);
  CHECK_THAT(out.problem, Catch::Contains("replicas_min"));
}

TEST_CASE("at most waiting_max trims are open", "[log]") {
  noted_effects out;
  out.setup.config.waiting_max = 1;
  submissions calls;
  calls.trim(1, {}, {}, out.step());
  calls.trim(2, {}, {}, out.step());
  CHECK(out.appends.size() == 1);
  CHECK(out.errors[2] == errc::would_overflow);
}

TEST_CASE("an entry that a force has lost does not get the result of its successor", "[log]") {
  noted_effects out;
  submissions calls;
  calls.submit(1, "entry", {}, out.step());
  calls.send(1, {}, out.step());
  calls.appended(out.last, {.first = 5}, out.step());
  calls.recognise({{1, 1, 4}, {1, 2, 5}, {out.setup.submitter + 1, 1}, {}}, out.step());
  calls.note_results(5, {bytes{"of another entry"}});
  calls.complete(5, {}, out.step());
  CHECK(out.errors.at(1) == errc::outcome_unknown);
}

TEST_CASE("an append waits briefly for the callers of the last one", "[log]") {
  noted_effects out;
  submissions calls;
  calls.submit(1, "first caller", {}, out.step());
  calls.send(9, {}, out.step());
  calls.submit(2, "second caller", {}, out.step());
  out.now += std::chrono::microseconds{900};
  calls.appended(out.last, {.first = 1}, out.step());
  calls.send(9, {}, out.step());
  CHECK(calls.sendable() == 1);
  CHECK(out.wakes_at == out.now + std::chrono::microseconds{300});
  SECTION("they return") {
    calls.submit(3, "first caller", {}, out.step());
  }
  SECTION("they do not") {
    out.now = out.wakes_at;
  }
  calls.send(9, {}, out.step());
  CHECK(calls.sendable() == 0);
}

TEST_CASE("sixteen appends are in flight, and each names the one before it", "[log]") {
  pipeline_scene node{20};
  REQUIRE(node.appends.size() == 16);
  CHECK(node.appends[0].after == 0);
  node.end(0, {.first = 2, .checks_order = true});
  REQUIRE(node.appends.size() == 17);
  CHECK(node.appends[16].after == node.appends[15].origin.number);
}

TEST_CASE("a head of release 0.3 gets one large append at a time", "[log]") {
  CHECK(pipeline_scene{4, false}.sent() == "4");
}

TEST_CASE("the entries behind a refused append are sent again in order, without cancelled ones", "[log]") {
  pipeline_scene node{4};
  const errc refusal = GENERATE(errc::busy, errc::timed_out, errc::future_version, errc::disk_full);
  node.calls.cancel(3);
  node.end(1, {refusal});
  node.end(3, {errc::outcome_unknown});
  CHECK(node.sent() == "1234");
  node.end(0, {.first = 2, .checks_order = true});
  CHECK(node.sent() == (refusal == errc::disk_full ? "12344" : "123424"));
  CHECK(node.errors.size() == (refusal == errc::disk_full ? 1U : 0U));
}

TEST_CASE("an append behind an unknown outcome is sent again only if the head refuses it", "[log]") {
  pipeline_scene node{2};
  node.end(0, {errc::outcome_unknown});
  CHECK(node.errors.at(1) == errc::outcome_unknown);
  CHECK(node.sent() == "12");
  node.end(1, {errc::future_version});
  CHECK(node.sent() == "122");
  CHECK(node.appends.back().after == 0);
}

TEST_CASE("with replicas_min, each committed append waits for its own outcome", "[log]") {
  pipeline_scene node{2};
  node.chain.replicas_min = 2;
  for (std::size_t i = 0; i < 2; ++i)
    node.calls.recognise({{1, 1, i + 1}, {1, 1, i + 2}, {1, node.appends[i].origin.number}, {}}, node.step());
  node.calls.complete(3, {}, node.step());
  CHECK(node.errors.empty());
  node.end(1, {errc::outcome_unknown});
  node.end(0, {.first = 2});
  CHECK_FALSE(node.errors.at(1));
  CHECK(node.errors.at(2) == errc::outcome_unknown);
}

TEST_CASE("a node without callers applies the first entry at once, and later ones in groups", "[log]") {
  noted_effects out;
  apply_pace pace;
  CHECK(pace.update(1, out.step()));
  CHECK_FALSE(pace.update(2, out.step()));
  CHECK(out.wakes_at == out.now + apply_pace::interval);
  SECTION("the pause ends") {
    out.now = out.wakes_at;
  }
  SECTION("a caller arrives") {
    pace.note_caller(out.now);
  }
  CHECK(pace.update(2, out.step()));
  out.now += apply_pace::interval;
  out.wakes_at = time_point::max();
  CHECK_FALSE(pace.update(2, out.step()));
  CHECK_FALSE(pace.is_pausing());
  CHECK(out.wakes_at == time_point::max());
}

TEST_CASE("a received snapshot that the machine has passed counts as loaded", "[log]") {
  noted_effects out;
  local_log log;
  applier machine;
  out.start(log, machine, 10);
  stored_state stored = log.stored();
  stored.snapshot = {{1, 1, 8}, 100};
  stored.must_load = true;
  log.finished(out.last, {.stored = stored}, out.step());
  machine.flush(log, out.step());
  log.flush(10, out.step());
  CHECK(machine.works());
  CHECK(std::holds_alternative<disk::mark_loaded>(out.last_job));
}

TEST_CASE("the pieces in flight fill a link of any speed, and keep its queue short", "[log]") {
  using namespace std::chrono_literals;
  const std::uint64_t rate = GENERATE(500U, 100'000U, 10'000'000U, 100'000'000U);
  const duration round_trip = GENERATE(1ms, 40ms);
  CAPTURE(rate, round_trip);
  const auto time_for = [rate](std::uint64_t count) {
    return duration{1s} * static_cast<duration::rep>(count) / static_cast<duration::rep>(rate);
  };
  const bytes content{std::string(1U << 20U, 'x')};
  const std::uint64_t size = 60 * rate;
  noted_effects out;
  piece_window window;
  std::deque<std::pair<time_point, piece_window::request>> link;
  time_point free_at{};
  duration queued_max{};
  while (window.taken() < size) {
    while (const auto next = window.next_request(size, out.step())) {
      free_at = std::max(free_at, out.now + round_trip) + time_for(next->length);
      queued_max = std::max(queued_max, free_at - out.now - round_trip);
      link.emplace_back(free_at, *next);
    }
    const auto [arrives_at, asked] = link.at(0);
    link.pop_front();
    out.now = arrives_at;
    const peer_message reply{.piece = content.slice(0, asked.length), .length = content.size()};
    window.add(window.end_call(asked.call, reply, out.step()).value(), reply.piece);
    while (window.take()) {
    }
  }
  CHECK(out.now - time_point{} < 70s);
  CHECK(queued_max < 250ms + 3 * time_for(4096));
}

TEST_CASE("a donor of release 0.3 is asked for one piece at a time, whose size it chooses", "[log]") {
  noted_effects out;
  piece_window window;
  const peer_message reply{.piece = bytes{std::string(GENERATE(100U, 10'000U), 'x')}};
  for (std::uint64_t i = 0; i < 5; ++i) {
    const piece_window::request asked = window.next_request(1'000'000, out.step()).value();
    CHECK(asked.offset == i * reply.piece.size());
    CHECK(!window.next_request(1'000'000, out.step()));
    window.add(window.end_call(asked.call, reply, out.step()).value(), reply.piece);
  }
}

TEST_CASE("a receiver asks for one piece at a time until it knows the snapshot", "[log]") {
  noted_effects out;
  out.chain = {log_node(1), 4, {log_node(2)}};
  const snapshot_info stored{{1, 1, 8}, 1'000'000};
  const machine_report own{.self = log_node(1)};
  machine_report other{.self = log_node(2), .checked_in = 4, .state = machine_state::complete, .applied = 8};
  other.offers = tag_of(stored);
  peer_reports peers;
  peers.note(other, own, out.now);
  other.checked_in = 0;  // so its pieces are refused
  local_log log;
  snapshot_download download;
  for (std::size_t round = 1; round <= 4; ++round, out.now += std::chrono::milliseconds{50}) {
    download.flush({.lowest = 1}, own, peers, log, out.step());
    REQUIRE(out.calls_made.size() == round);
    download.call_ended(out.calls_made.back().first,
                        peer_message{.from = other, .snapshot = stored, .piece = "x", .length = 65'536}, out.step());
  }
}

TEST_CASE("a receiver of release 0.3 gets no snapshot with a folder, and causes no further one", "[log]") {
  noted_effects out;
  local_log log;
  applier machine;
  out.start(log, machine, 10);
  donor serving;
  const auto ask = [&](const std::optional<snapshot_info>& held) {
    stored_state stored = log.stored();
    stored.snapshot = held;
    log.finished(out.last, {.stored = stored}, out.step());
    const machine_report own{.applied = 10, .offers = tag_of(held)};
    serving.serve(1, {peer_message::kind::snapshot, {.is_of_0_3 = true}, 1}, own, snapshot_supply::on_request, log,
                  out.step());
    serving.flush(own, out.step());
    if (serving.awaits(out.last)) serving.on_read(out.last, {.stored = stored, .piece = "x"}, own, out.step());
    return out.last_reply.what;
  };
  CHECK(ask({}) == peer_message::kind::preparing);
  CHECK(ask(snapshot_info{{1, 1, 8}, 100}) == peer_message::kind::snapshot);
  CHECK(ask(snapshot_info{{1, 1, 9}, 100, 0, true}) == peer_message::kind::report);
  CHECK(ask({}) == peer_message::kind::report);
  CHECK(serving.problem().ends_with("cannot load one with a directory: upgrade it"));
}

TEST_CASE("a machine whose entries cannot be read counts as stalled", "[log]") {
  noted_effects out;
  local_log log;
  applier machine;
  out.start(log, machine, 5);
  machine.flush(log, out.step());
  machine.on_read(out.last, {std::make_error_code(std::errc::permission_denied), "no access"}, log, {});
  CHECK(machine.is_stalled());
  CHECK(machine.problem() == "no access");
}

TEST_CASE("release 0.3 gets no digest of another version", "[log]") {
  peer_message sent{.from = {.digests = {{7, 9}}, .digest_version = GENERATE(0U, 2U)}};
  const bytes whole = encode_peer_message(sent);
  CHECK(decode_peer_message(whole).value().from.digests.size() == 1);
  sent.from.is_of_0_3 = true;
  const bytes known_part = whole.slice(0, encode_peer_message(sent).size());
  CHECK(decode_peer_message(known_part).value().from.digests.empty() == (sent.from.digest_version != 0));
}

TEST_CASE("the window waits for silent replicas, and for stalled ones of release 0.3 that the chain needs", "[log]") {
  noted_effects out;
  const std::vector<member> three{{{{0, 1}, 1}, {}}, {{{0, 2}, 2}, {}}, {{{0, 3}, 3}, {}}};
  out.chain = {.self = three[0], .epoch = 4, .replicas = three, .replicas_wanted = 3};
  const auto report = [&](std::size_t of, machine_state state) {
    return machine_report{.self = three[of],
                          .checked_in = 4,
                          .state = state,
                          .stored = state == machine_state::complete ? 9U : 0U,
                          .is_of_0_3 = of != 0};
  };
  const machine_report own = report(0, machine_state::complete);
  peer_reports peers;
  peers.follow_view(out.step());
  out.now += std::chrono::minutes{1};
  peers.note(report(1, machine_state::complete), own, out.now);
  peers.follow_view(out.step());
  CHECK(peers.stored_by_all(own, out.chain) == 0);
  peers.note(report(2, machine_state::stalled), own, out.now);
  CHECK(peers.stored_by_all(own, out.chain) == 9);
  peers.note(report(1, machine_state::stalled), own, out.now);
  CHECK(peers.stored_by_all(own, out.chain) == 0);
}

TEST_CASE("a replica without a disk counts towards replicas_min for the window", "[log]") {
  noted_effects out;
  out.chain = {log_node(1), 4, {log_node(1), log_node(2)}, 2, true};
  machine_report own{.self = log_node(1), .checked_in = 4, .state = machine_state::complete, .stored = 9};
  machine_report other = own;
  other.self = log_node(2);
  peer_reports peers;
  peers.follow_view(out.step());
  peers.note(other, own, out.now);
  CHECK(peers.stored_by_all(own, out.chain) == 0);
  own.has_directory = true;
  CHECK(peers.stored_by_all(own, out.chain) == 9);
}

TEST_CASE("a log ignores the messages of a chain that was forced from its own", "[log]") {
  noted_effects out;
  log_core core{{.has_machine = false}};
  core.set_chain({log_node(1), 4, {log_node(1), log_node(2)}});
  core.flush(out.step());
  const bool is_forced = GENERATE(false, true);
  const machine_report other{.self = log_node(2), .checked_in = is_forced ? 4 + epoch_gap : 5, .applied = 9};
  core.called(1, encode_peer_message({.from = other}), out.step());
  CHECK(core.status().others.at(0).applied == (is_forced ? 0U : 9U));
}

TEST_CASE("the epoch of a state machine is still known when its journal was set aside", "[log]") {
  noted_effects out;
  local_log log;
  log.flush(0, out.step());
  log.finished(out.last, {.stored = {.first = 11, .last = {1, 0, 10}, .synced = 10, .reached = {1, 4, 8}}}, out.step());
  CHECK(log.lost_epoch() == position{1, 4, 8});
}

TEST_CASE("a snapshot that the disk has failed to accept is not checked with the epoch of the journal", "[log]") {
  noted_effects out;
  log_core core{{}};
  core.set_chain({log_node(1), 4, {log_node(2)}});
  stored_state stored{.last = {1, 1, 10}, .synced = 10, .journal_bytes = 100, .reached = {1, 1, 10}};
  core.flush(out.step());
  core.finished(std::exchange(out.last_run, 0), {.stored = stored}, out.step());
  core.flush(out.step());
  core.finished({.last_applied = 10, .is_durable = true}, out.step());

  const window_page page{
      .bounds = {.last = {1, 4, 60}, .first = 50, .has_machines = true}, .epoch = 4, .has_position = true};
  const snapshot_info sent{{1, 3, 55}, 1};
  const machine_report other{.self = log_node(2),
                             .log = 1,
                             .checked_in = 4,
                             .state = machine_state::complete,
                             .applied = 60,
                             .offers = tag_of(sent)};
  const bytes answer =
      encode_peer_message({.what = peer_message::kind::snapshot, .from = other, .snapshot = sent, .piece = "x"});
  for (int i = 0; i < 20 && !stored.snapshot; ++i, out.now += std::chrono::milliseconds{50}) {
    core.flush(out.step());
    if (out.last_query != 0) core.queried(std::exchange(out.last_query, 0), {}, page, out.step());
    for (const auto& [call, to] : std::exchange(out.calls_made, {})) core.call_ended(call, {}, answer, out.step());
    if (std::exchange(out.is_hashing, false)) core.finished({.of = machine_job::kind::digest}, out.step());
    if (out.last_run == 0) continue;
    if (std::holds_alternative<disk::accept_received>(out.last_job)) stored.snapshot = sent;
    const std::error_code error = stored.snapshot ? std::make_error_code(std::errc::io_error) : std::error_code{};
    core.finished(std::exchange(out.last_run, 0), {.error = error, .stored = stored}, out.step());
  }
  REQUIRE(stored.snapshot);
  core.barrier(1, {}, out.step());
  core.flush(out.step());
  REQUIRE(out.last_query != 0);
  CHECK(out.asked_about == stored.last);
}

TEST_CASE("a spare keeps calling another spare that has a part of its snapshot", "[log]") {
  noted_effects out;
  out.chain = {log_node(1), 4};
  const machine_report own{.self = log_node(1), .offers = tag_of(snapshot_info{{1, 1, 8}, 100})};
  peer_reports peers;
  peers.note({.self = log_node(2), .checked_in = 4, .receives = own.offers}, own, out.now);
  out.now += std::chrono::seconds{5};  // it has restarted, and knows only the replicas
  peers.follow_view(out.step());
  peers.flush(own, out.step());
  CHECK(out.calls_made.at(0).second == log_node(2).at);
}

TEST_CASE("a spare whose state machine has failed before the first entry asks for the id of the log", "[log]") {
  noted_effects out;
  log_core core{{}};
  core.set_chain({log_node(1), 4});
  core.flush(out.step());
  core.finished(out.last, {}, out.step());
  core.flush(out.step());
  core.finished({.error = errc::machine_failed}, out.step());
  const auto answer_queries = [&] {
    int count = 0;
    for (int i = 0; i < 5; ++i, out.now += std::chrono::milliseconds{50}) {
      core.flush(out.step());
      if (out.last_query == 0) continue;
      ++count;
      core.queried(std::exchange(out.last_query, 0), {}, {.epoch = 4, .has_position = true}, out.step());
    }
    return count;
  };
  answer_queries();
  REQUIRE(answer_queries() == 0);
  core.called(1, encode_peer_message({.from = {.self = log_node(2), .log = 7, .checked_in = 4}}), out.step());
  CHECK(answer_queries() == 1);
}

TEST_CASE("entries that keep timing out show in the status of the log", "[log]") {
  noted_effects out;
  log_core core{{.has_machine = false}};
  for (ticket request = 1; request <= 20; ++request) {
    core.submit(request, "entry", out.now + std::chrono::seconds{1}, out.step());
    out.now += std::chrono::seconds{1};
    core.flush(out.step());
    REQUIRE(out.errors.at(request) == errc::timed_out);
  }
  CHECK(core.status().entries_failed_at == out.now);
}

TEST_CASE("a history id names the epoch of an entry, and a malformed one names no log", "[log]") {
  const history_id id = history_id::from_text("1-7-5-11-3");
  CHECK(id.position_at(12) == position{7, 5, 12});
  CHECK(id.position_at(10) == position{7, 3, 10});
  CHECK(id.position_at(9) == position{7, 0, 9});
  CHECK(history_id::from_text("").log == 0);
  const history_id bad = history_id::from_text(GENERATE("1", "1-7-5-11", "2-7-5-11-3", "1-7-5-11-3 ", "NULL"));
  CHECK((bad.log != 0 && bad.log % 2 == 0));
}

TEST_CASE("the window shrinks although a full chain refuses the entries", "[log]") {
  noted_effects out;
  const log_context at{time_point{}, out};
  log_core core{{.has_machine = false}};
  core.set_chain({.epoch = 1, .replicas = {member{}}});
  core.flush(at);
  core.finished(out.last, {.stored = {.last = {1, 1, 10}, .synced = 10}}, at);
  core.flush(at);
  core.queried(
      out.last, {},
      {.bounds = {.last = {1, 1, 10}, .weight = 2 * log_config{}.memory_bytes}, .epoch = 1, .has_position = true}, at);
  core.submit(7, "entry", {}, at);
  core.flush(at);
  for (int refusals = 0; refusals < 2; ++refusals) {
    core.appended(out.last, {.error = errc::disk_full}, at);
    core.flush(at);
  }
  CHECK(out.errors.at(7) == errc::disk_full);
  REQUIRE(out.appends.size() == 2);
  CHECK(out.appends.back().packed.empty());
  CHECK(out.appends.back().stored == 10);
}

TEST_CASE("the window yields to the memory budget of any replica", "[log]") {
  noted_effects out;
  log_context at{time_point{}, out};
  const std::size_t own_budget = GENERATE(0U, 80'000U);
  log_core core{{.has_machine = false, .budget_bytes = own_budget}};
  core.set_chain({.epoch = 1, .replicas = {member{}}});
  core.flush(at);
  core.finished(out.last, {.stored = {.last = {1, 1, 10}, .synced = 10}}, at);
  core.flush(at);
  core.queried(out.last, {}, {.bounds = {.last = {1, 1, 10}, .weight = 90'000}, .epoch = 1, .has_position = true}, at);
  core.flush(at);
  if (own_budget != 0) {  // it needs no writer
    REQUIRE(out.appends.size() == 1);
    CHECK(out.appends.back().kept_weight == own_budget / 8);
    return;
  }

  core.submit(7, "entry", {}, at);
  const auto refuse_entry = [&] {
    core.flush(at);
    REQUIRE_FALSE(out.appends.back().packed.empty());
    core.appended(out.appends.back().origin.number, {.error = errc::store_full}, at);
    core.flush(at);
    at.now += std::chrono::milliseconds{600};
  };
  refuse_entry();
  CHECK(out.appends.back().packed.empty());
  CHECK(out.appends.back().kept_weight == 0);
  core.committed({.last = {1, 1, 10}, .first = 11}, {}, at);
  refuse_entry();
  CHECK(out.errors.empty());
  refuse_entry();  // other objects fill the memory
  CHECK(out.errors.at(7) == errc::store_full);
}

}  // namespace artillery::replication::machines

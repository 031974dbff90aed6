// The replicated log at replicas without a node, on real sockets, threads and files.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/post.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <atomic>
#include <deque>
#include <fstream>
#include <future>
#include <thread>
#include <tuple>

#include "healing_chain.hpp"
#include "running_log.hpp"
#include "support/scratch_directory.hpp"

namespace log_tests {
namespace {

struct chain_with_logs : loopback_chain {
  explicit chain_with_logs(std::size_t length, log_config config = {}, log_kind kind = log_kind::with_machine)
      : loopback_chain{length} {
    for (std::size_t i = 0; i < length; ++i) logs.emplace_back(io(), at(i), config, kind);
  }
  std::deque<running_log> logs;
};

/// A replica that is the whole chain, once it is started.
struct lone_host {
  explicit lone_host(const std::string& directory = {}) {
    replica_options options;
    options.directory = directory;
    own.emplace(io.get_executor(), config_of(0), options);
  }
  void start() {
    own->async_run(asio::detached);
    REQUIRE(net::runs_until(io, [this] { return !own->local_endpoint().is_none(); }));
    view alone;
    alone.chain = alone.epoch = 1;
    alone.replicas = {{own->status().self, own->local_endpoint()}};
    own->async_adopt(alone, asio::detached);
  }

  asio::io_context io;
  std::optional<replica> own;
};

}  // namespace

TEST_CASE("entries from each replica reach all machines in one order", "[log]") {
  chain_with_logs chain{3};
  CHECK(chain.logs[1].barrier().result() == 0);
  CHECK(chain.logs[1].log->try_barrier());
  std::string all;
  for (running_log& each : chain.logs) {
    all += std::to_string(all.size());
    const submit_result done = each.submit(all.substr(all.size() - 1)).result();
    CHECK(done.index == all.size());
    CHECK(done.value.value().text() == std::to_string(all.size()));
    CHECK(each.log->status().applied == done.index);
    CHECK(each.log->try_barrier());
    for (running_log& other : chain.logs) CHECK(other.text() == all);
  }
  CHECK(chain.at(0).status().machine == machine_state::complete);
  CHECK(chain.put("k", "v").result().applied);
}

TEST_CASE("a term ends with a failed entry, and with its log", "[log][terms]") {
  chain_with_logs chain{2};
  running_log& first = chain.logs[0];
  const log_answer<submit_result> conditional{chain.io()};
  first.log->async_submit("x", {.timeout = 50s, .after = 1}, conditional);
  CHECK(conditional.error() == errc::log_moved);

  std::uint64_t term = first.lead().result();
  CHECK(first.lead().result() == term);
  CHECK(first.figure("log.is_leader") == 1);
  const auto before = first.submit_in(term, "a");
  const auto large = first.submit_in(term, std::string(entry_size_max + 1, 'x'));
  CHECK(first.submit_in(term, "x").error() == errc::not_leader);
  CHECK(large.error() == errc::too_large);
  CHECK(before.result().index == 1);

  term = first.lead().result();
  const auto deposed = first.wait_deposed(term);
  first.submit_in(term, "x", 0s);
  CHECK(first.submit_in(term, "x").error() == errc::not_leader);
  deposed.result();

  first.lead().result();
  const auto next = chain.logs[1].lead();
  first.log.reset();
  chain.logs[1].submit_in(next.result(), "b").result();
  CHECK(chain.logs[1].text() == "ab");
}

TEST_CASE("callers that submit from their handlers keep their order, and share appends", "[log]") {
  chain_with_logs chain{3};
  running_log& middle = chain.logs[1];
  constexpr std::uint64_t callers = 64;
  constexpr std::uint64_t total = 50 * callers;
  std::uint64_t begun = 0;
  std::uint64_t in_order = 0;
  const std::function<void()> next = [&] {
    middle.log->async_submit("x", 50s, [&, number = ++begun](std::error_code error, const submit_result& done) {
      if (!error && done.index == number && number == in_order + 1) ++in_order;
      if (begun < total) next();
    });
  };
  while (begun < callers) next();
  REQUIRE(chain.until([&] { return in_order == total; }));
  CHECK(middle.figure("log.submitted") == total);
  CHECK(middle.figure("log.appends") < total / 4);
}

TEST_CASE("an entry has from 0 bytes to 16 MiB", "[log]") {
  chain_with_logs chain{2};
  const std::string largest(entry_size_max, 'x');
  CHECK(chain.logs[1].submit(largest + "x").error() == errc::too_large);
  CHECK(chain.logs[1].submit(largest).result().index == 1);
  CHECK(chain.logs[0].submit({}).result().index == 2);
  for (running_log& each : chain.logs) CHECK((each.text() == largest));
}

TEST_CASE("a barrier waits for the machine, which blocks no replica", "[log]") {
  chain_with_logs chain{2};
  std::promise<void> proceed;
  chain.logs[1].machine.before_apply = [gate = proceed.get_future().share()] { gate.wait(); };
  CHECK(chain.logs[1].text().empty());
  chain.logs[0].submit("a").result();
  CHECK_FALSE(chain.logs[1].log->try_barrier());
  const auto patient = chain.logs[1].barrier();
  CHECK(chain.logs[1].barrier(20ms).error() == errc::timed_out);
  CHECK(chain.put("k", "v").result().applied);
  CHECK_FALSE(patient.has_come());
  proceed.set_value();
  CHECK(patient.result() == 1);
  const std::uint64_t waited = chain.logs[1].figure("log.waited_barriers");
  CHECK(chain.logs[1].text() == "a");
  CHECK(chain.logs[1].figure("log.waited_barriers") == waited);
}

TEST_CASE("calls of a log wait for its replica, time out, and can be cancelled", "[log]") {
  lone_host host;
  running_log one{host.io, *host.own};
  asio::cancellation_signal signal;
  const auto cancels = [&](auto done, auto start) {
    start(asio::bind_cancellation_slot(signal.slot(), done));
    signal.emit(asio::cancellation_type::total);
    return done.error() == asio::error::operation_aborted;
  };
  CHECK(cancels(log_answer<submit_result>{host.io}, [&](auto token) { one.log->async_submit("cancelled", token); }));
  CHECK(cancels(log_answer<std::uint64_t>{host.io}, [&](auto token) { one.log->async_barrier(token); }));
  CHECK(cancels(log_answer<std::vector<committed_entry>>{host.io}, [&](auto token) { one.log->async_read(1, token); }));
  CHECK(one.submit("late", 10ms).error() == errc::timed_out);
  CHECK_FALSE(one.log->try_barrier());
  const auto waiting = one.submit("a");
  host.start();
  CHECK(waiting.result().index == 1);
  CHECK(one.text() == "a");
}

TEST_CASE("a wait for the status of a log ends at a change, but not at an entry", "[log]") {
  lone_host host;
  running_log one{host.io, *host.own, {.waiting_max = 2}};
  const log_status starting = one.log->status();
  const auto early = one.wait_status(starting);
  host.start();
  CHECK(early.result().state == machine_state::complete);
  const log_status known = one.wait_status(starting).result();  // the change came before the call
  const auto first = one.wait_status(known);

  asio::cancellation_signal signal;
  const log_answer<log_status> cancelled{host.io};
  one.log->async_wait_status(known, asio::bind_cancellation_slot(signal.slot(), cancelled));
  CHECK(one.wait_status(known).error() == errc::would_overflow);
  signal.emit(asio::cancellation_type::total);
  CHECK(cancelled.error() == asio::error::operation_aborted);

  const auto second = one.wait_status(known);
  one.submit("a").result();
  CHECK_FALSE(first.has_come());
  SECTION("the state machine fails") {
    one.machine.before_apply = [] { throw std::runtime_error{"broken"}; };
    one.submit("b");
    CHECK(first.result().state == machine_state::failed);
    CHECK_THAT(second.result().problem, Catch::Contains("broken"));
  }
  SECTION("the log ends") {
    host.own.reset();
    CHECK(first.result().state == machine_state::absent);
    CHECK(one.wait_status(known).result().problem == second.result().problem);
    CHECK(one.wait_status(first.result()).error() == errc::not_running);
  }
  SECTION("the log is destroyed") {
    one.log.reset();
    CHECK(first.error() == asio::error::operation_aborted);
  }
}

TEST_CASE("a digest begins on the thread of apply, lets entries pass, and ends with the log", "[log]") {
  lone_host host;
  std::atomic<std::thread::id> applies_on;
  std::atomic<bool> shares_thread{false};
  std::atomic<bool> is_hashing{false};
  running_log one{host.io, *host.own, {.digest_interval = 1}};
  one.machine.before_apply = [&] { applies_on = std::this_thread::get_id(); };
  one.machine.in_digest = [&](digest_context& context) {
    shares_thread = applies_on.load() == std::this_thread::get_id();
    is_hashing = true;
    for (context.resume_applying();; std::this_thread::yield()) context.report_progress();
  };
  host.start();
  one.submit("a").result();
  REQUIRE(net::runs_until(host.io, [&] { return is_hashing.load(); }, 60s));
  one.submit("b").result();
  CHECK(one.text() == "ab");
  CHECK(shares_thread);
  one.log.reset();
}

TEST_CASE("a log takes calls before it runs, and keeps its context busy until it is cancelled", "[log]") {
  lone_host host;
  replicated_log log{*host.own};
  const log_answer<submit_result> early{host.io};
  const log_answer<> trimmed{host.io};
  const log_answer<> ended{host.io};
  asio::cancellation_signal signal;
  const auto run = [&] { log.async_run(asio::bind_cancellation_slot(signal.slot(), ended)); };
  SECTION("with calls") {
    log.async_submit("a", 50s, early);
    log.async_trim(0, trimmed);
    host.start();
    run();
    CHECK(early.result().index == 1);
    CHECK_FALSE(trimmed.error());
  }
  SECTION("without other work") {
    run();
    host.io.poll();
    CHECK_FALSE(host.io.stopped());
  }
  signal.emit(asio::cancellation_type::terminal);
  CHECK(ended.error() == asio::error::operation_aborted);
  CHECK(log.status().state == machine_state::absent);
  CHECK_FALSE(log.try_barrier());
}

TEST_CASE("a wrong use of a log gets an error that names it", "[log]") {
  chain_with_logs chain{1};
  running_log& first = chain.logs[0];
  first.submit("a").result();
  CHECK(first.submit("b", 0s).error() == errc::invalid_argument);
  CHECK(first.barrier(-1s).error() == errc::invalid_argument);
  CHECK(first.trim(1).error() == errc::invalid_argument);

  running_log second{chain.io(), chain.at(0)};
  CHECK(second.ended.error() == errc::already_running);
  CHECK_THAT(second.log->status().problem, Catch::Contains("has a replicated_log already"));
  CHECK(second.submit("b").error() == errc::not_running);
  second.log.reset();
  CHECK(first.submit("c").result().index == 2);

  first.log.reset();
  CHECK(chain.until([&] { return chain.at(0).status().machine == machine_state::absent; }));
  running_log invalid{chain.io(), chain.at(0), {.memory_bytes = 0}};
  CHECK(invalid.ended.error() == errc::invalid_configuration);
  CHECK_THAT(invalid.log->status().problem, Catch::Contains("memory_bytes"));
  CHECK(running_log{chain.io(), chain.at(0)}.text() == "ac");
}

TEST_CASE("a log whose folder cannot be used ends, and names it", "[log]") {
  const support::scratch_directory scratch;
  std::ofstream{scratch.file("machine")} << "a file";
  lone_host host{scratch.path()};
  running_log one{host.io, *host.own};
  host.start();
  CHECK(one.ended.error());
  CHECK_THAT(one.log->status().problem, Catch::Contains(scratch.file("machine")));
}

TEST_CASE("a log and its replica can be destroyed at any time, in any order", "[log]") {
  const bool log_first = GENERATE(false, true);
  bool has_finished = false;
  for (int handlers = 0; !has_finished; ++handlers) {
    lone_host host;
    host.start();
    running_log one{host.io, *host.own};
    const auto submitted = one.submit("a");
    const auto passed = one.barrier();
    const auto following = one.read(2);
    for (int i = 0; i < handlers && !submitted.has_come(); ++i) host.io.run_one();
    has_finished = submitted.has_come();
    if (log_first) one.log.reset();
    host.own.reset();
    host.io.run();
    CHECK((submitted.has_come() && passed.has_come()));
    CHECK(following.error() == (log_first ? std::error_code{asio::error::operation_aborted} : errc::not_running));
    CHECK(one.ended.error() == asio::error::operation_aborted);
    if (!log_first) CHECK_FALSE(one.log->try_barrier());
  }
}

TEST_CASE("entries are applied during a snapshot, which the destructor interrupts", "[log]") {
  std::atomic<bool> is_writing{false};
  const support::scratch_directory scratch;
  lone_host host{scratch.path()};
  running_log one{host.io, *host.own, small_log};
  one.machine.in_snapshot = [&](snapshot_writer& out) {
    for (is_writing = true;;) out.write({});
  };
  host.start();
  one.submit_until([&] { return is_writing.load(); });
  CHECK(one.submit("a").result().value.has_value());
}

TEST_CASE("a machine in memory has its state again after a restart", "[log]") {
  const support::scratch_directory scratch;
  std::string before;
  for (int life = 0; life < 3; ++life) {
    lone_host host{scratch.path()};
    running_log one{host.io, *host.own, small_log};
    host.start();
    CHECK(one.text() == before);
    one.submit_until([&, first = one.log->status().first] { return one.log->status().first > first; });
    before = one.text();
  }
}

TEST_CASE("a log without machines is read, followed and trimmed", "[log]") {
  chain_with_logs chain{2, {}, log_kind::alone};
  const auto following = chain.logs[1].read(2);
  for (const char* each : {"a", "b", "c"}) chain.logs[0].submit(each).result();
  CHECK(following.result().at(0).data.text() == "b");
  CHECK(chain.logs[1].trim(9).error() == errc::future_version);
  CHECK_FALSE(chain.logs[1].trim(3).error());
  CHECK(chain.logs[1].log->status().first == 3);
  REQUIRE(chain.until([&] { return chain.logs[0].log->status().first == 3; }));
  CHECK(chain.logs[0].read(2).error() == errc::compacted);
  CHECK(chain.logs[0].read(0).result().at(0).index == 3);
}

TEST_CASE("entries of a spare are appended once while it replaces the head", "[log]") {
  healing_chain chain{4};
  std::deque<running_log> logs;
  for (std::size_t i = 0; i < 4; ++i) logs.emplace_back(chain.io(), chain.at(i), small_log);
  std::string all;
  std::vector<log_answer<submit_result>> calls;
  for (int i = 0; i < 200; ++i) {
    all += "entry " + std::to_string(i);
    calls.push_back(logs[3].submit("entry " + std::to_string(i)));
  }
  calls[20].result();
  chain.kill(0);
  calls.back().result();
  for (std::size_t i = 1; i < 4; ++i) CHECK(logs[i].text() == all);
}

TEST_CASE("many threads submit, and read what was acknowledged behind try_barrier", "[log]") {
  chain_with_logs chain{2};
  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<int> faults{0};
  asio::thread_pool runners{2};
  asio::thread_pool users{4};
  for (running_log& each : chain.logs) {
    asio::post(runners, [&] { chain.io().run(); });
    for (int user = 0; user < 2; ++user) {
      asio::post(users, [&] {
        for (int i = 0; i < 100; ++i) {
          const std::uint64_t index = each.log->async_submit("x", 50s, asio::use_future).get().index;
          if (each.log->status().applied < index) ++faults;
          ++acknowledged;
          for (running_log& other : chain.logs) {
            if (!other.log->try_barrier()) std::ignore = other.log->async_barrier(50s, asio::use_future).get();
            if (other.machine.text().size() < index) ++faults;
          }
        }
      });
    }
  }
  users.join();
  chain.logs[0].log.reset();
  chain.kill(0);
  chain.kill(1);
  chain.drop_client();
  runners.join();
  CHECK(acknowledged == 400);
  CHECK(faults == 0);
}

}  // namespace log_tests

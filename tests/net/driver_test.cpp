#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/io_context.hpp>
#include <asio/use_future.hpp>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "base/assert.hpp"
#include "catch.hpp"
#include "event_loop.hpp"
#include "loopback.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "net/no_descriptors.hpp"

namespace artillery::net {
namespace {

using namespace std::chrono_literals;

/// A core that reports each input as an event, and obeys the commands in its messages.
class parrot {
public:
  void receive(const connection& from, bytes_view message, time_point /*now*/, effects<std::string>& out) {
    ARTILLERY_INVARIANT(as_text(message) != "break");
    if (as_text(message) == "reply") out.send(from, as_bytes("replied"));
    if (as_text(message) == "throw") throw std::bad_alloc{};
    out.deliver("got " + std::string{as_text(message)} + (from.is_stream ? " by stream" : " by datagram"));
  }
  void link(const connection& which, link_state state, time_point /*now*/, effects<std::string>& out) {
    if (state == link_state::up && which.outgoing()) out.send(which, as_bytes("hello"));
    out.deliver(state == link_state::up ? "up" : "down");
  }
  void not_opened(const connection& /*which*/, time_point /*now*/, effects<std::string>& out) {
    out.deliver("not opened");
  }
  void completed(operation op, std::error_code error, time_point /*now*/, effects<std::string>& out) {
    out.deliver("persisted " + std::to_string(op) + (error ? " not" : ""));
  }
  void expire(time_point now, effects<std::string>& out) {
    ++expiries;
    if (ignores_alarms) return;
    while (!alarms_.empty() && alarms_.begin()->first <= now) {
      out.deliver("alarm " + alarms_.begin()->second);
      alarms_.erase(alarms_.begin());
    }
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const {
    return alarms_.empty() ? std::nullopt : std::optional{alarms_.begin()->first};
  }
  void set_alarm(time_point when, std::string name) { alarms_.emplace(when, std::move(name)); }

  int expiries = 0;
  bool ignores_alarms = false;

private:
  std::multimap<time_point, std::string> alarms_;
};

/// The public object around the core, built like that of every binding.
class parrot_object {
public:
  struct state final : driver<parrot, std::string> {
    state(asio::any_io_executor executor, driver_options options, endpoint at)
        : driver{std::move(executor), std::move(options), parrot{}}, bind{at} {}
    std::error_code on_start() override { return open_both(bind); }
    void on_stop(std::error_code why) override { events.close(why); }
    void on_event(std::string event) override { events.push(std::move(event)); }
    void after_input(time_point /*now*/) override { ++steps; }

    endpoint bind;
    int steps = 0;
    event_queue<std::string> events{100, [](std::uint64_t) { return std::string{"overflow"}; }};
  };

  explicit parrot_object(asio::io_context& io, driver_options options = {}, endpoint at = loopback)
      : executor_{io.get_executor()}, state_{std::make_shared<state>(executor_, std::move(options), at)} {}
  parrot_object(parrot_object&&) noexcept = default;
  ~parrot_object() {
    if (state_) state_->shut_down();
  }

  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<void(std::error_code)>(std::forward<Token>(token), executor_,
                                                   [state = state_](auto done) { state->run(std::move(done)); });
  }
  template <class Token>
  auto async_next_event(Token&& token) {
    return detail::initiate<void(std::error_code, std::string)>(
        std::forward<Token>(token), executor_, [state = state_](auto done) { state->events.read(std::move(done)); });
  }
  state& core_side() { return *state_; }
  std::shared_ptr<state> shared() { return state_; }

private:
  asio::any_io_executor executor_;
  std::shared_ptr<state> state_;
};

/// Runs the object and keeps all its events.
struct runner {
  explicit runner(asio::io_context& context, driver_options options = {}, endpoint at = loopback)
      : io{context}, object{context, std::move(options), at} {
    object.async_run([this](std::error_code error) { ended = error; });
    pull();
    REQUIRE(runs_until(io, [&] { return object.core_side().running() || ended.has_value(); }));
  }
  ~runner() {
    // The handlers below refer to this object, so they must end first.
    object.core_side().shut_down();
    static_cast<void>(runs_until(io, [this] { return ended.has_value() && !is_pulling; }));
  }
  runner(const runner&) = delete;
  runner& operator=(const runner&) = delete;

  void pull() {
    object.async_next_event([this](std::error_code error, const std::string& event) {
      is_pulling = !error;
      if (error) return;
      events.push_back(event);
      pull();
    });
  }
  [[nodiscard]] bool sees(const std::string& event) {
    return runs_until(io, [&] { return std::find(events.begin(), events.end(), event) != events.end(); });
  }

  asio::io_context& io;
  std::vector<std::string> events;
  std::optional<std::error_code> ended;
  bool is_pulling = true;
  parrot_object object;
};

}  // namespace

TEST_CASE("a driver passes datagrams and stream frames between its sockets and its core", "[net][driver]") {
  asio::io_context io;
  runner one{io};
  runner other{io};
  const auto at = other.object.core_side().datagrams_bound();
  CHECK(at == other.object.core_side().streams_bound());  // datagrams and streams use the same port number
  one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) {
    out.send(connection::datagram(at), as_bytes("reply"));
    out.open(1, at);
  });
  CHECK(one.sees("got replied by datagram"));
  CHECK(one.sees("up"));
  CHECK(other.sees("got hello by stream"));
  one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) { out.close(1); });
  CHECK(other.sees("down"));
}

TEST_CASE("a driver that is stopped or shut down still sends the frame of its last call", "[net][driver]") {
  asio::io_context io;
  runner one{io};
  runner other{io};
  one.object.core_side().call(
      [&](parrot&, time_point, effects<std::string>& out) { out.open(1, other.object.core_side().streams_bound()); });
  REQUIRE(other.sees("got hello by stream"));

  const auto say_bye = [](auto& self) {
    self.call([](parrot&, time_point, effects<std::string>& out) { out.send(connection::stream(1), as_bytes("bye")); });
  };
  SECTION("a stop waits for the calls that are queued") {
    submit(one.object.shared(), say_bye);
    one.object.core_side().stop_soon();
  }
  SECTION("a shutdown sends what the core has written") {
    say_bye(one.object.core_side());
    one.object.core_side().shut_down();
  }

  CHECK(other.sees("got bye by stream"));
}

TEST_CASE("the frames of one read are one step", "[net][driver]") {
  asio::io_context io;
  runner one{io};
  runner other{io};
  one.object.core_side().call(
      [&](parrot&, time_point, effects<std::string>& out) { out.open(1, other.object.core_side().streams_bound()); });
  REQUIRE(other.sees("got hello by stream"));
  const int before = other.object.core_side().steps;
  one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) {
    for (const char* text : {"a", "b", "c"}) out.send(connection::stream(1), as_bytes(text));
  });
  REQUIRE(other.sees("got c by stream"));
  CHECK(other.object.core_side().steps == before + 1);
  SECTION("a broken invariant in one of them ends the object, and drops the others") {
    one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) {
      for (const char* text : {"d", "break", "e"}) out.send(connection::stream(1), as_bytes(text));
    });
    REQUIRE(runs_until(io, [&] { return other.ended.has_value(); }));
    CHECK(other.ended == make_error_code(errc::invariant_broken));
    CHECK(other.events.back() == "got c by stream");
  }
}

TEST_CASE("a socket at a wildcard address answers from the address that was asked", "[net][driver]") {
  asio::io_context io;
  runner one{io, {}, endpoint::v4(0, 0, 0, 0, 0)};
  const std::uint16_t port = one.object.core_side().datagrams_bound().port();
  const endpoint asked = endpoint::v4(127, 0, 0, 5, port);  // the system would answer from 127.0.0.1
  std::error_code error;
  const auto asker = datagram_socket::open(strand{io.get_executor()}, {.bind = loopback}, error);
  REQUIRE_FALSE(error);
  std::vector<endpoint> answered;
  asker->receive([&](const bytes&, const received_datagram& details) { answered.push_back(details.from); });
  asker->send(asked, as_bytes("reply"));
  REQUIRE(runs_until(io, [&] { return !answered.empty(); }));
  CHECK(answered.front() == asked);
  SECTION("the system chooses the address if this machine has lost the given one") {
    one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) {
      connection lost = connection::datagram(asker->bound());
      lost.local = endpoint::v4(192, 0, 2, 1, 0);
      out.send(lost, as_bytes("still sent"));
    });
    REQUIRE(runs_until(io, [&] { return answered.size() == 2; }));
    CHECK(answered.back() == endpoint::v4(127, 0, 0, 1, port));
  }
  asker->close();
}

TEST_CASE("a lack of file descriptors is reported to the core, and logged once with the remedy", "[net][driver]") {
  asio::io_context io;
  std::vector<std::string> log;
  runner one{io, {.component = "parrot", .log = [&](log_level, std::string_view, std::string_view text) {
                    log.emplace_back(text);
                  }}};
  runner other{io};
  const auto at = other.object.core_side().datagrams_bound();
  {
    const no_descriptors left;
    one.object.core_side().call([&](parrot&, time_point, effects<std::string>& out) {
      out.open(1, at);
      out.open(3, at);
    });
  }
  REQUIRE(runs_until(io, [&] { return one.events.size() == 2; }));
  CHECK(one.events == std::vector<std::string>{"not opened", "not opened"});
  REQUIRE(log.size() == 1);
  CHECK(log.front().find("ulimit -n") != std::string::npos);
}

TEST_CASE("deadlines fire in order, even if an earlier one is set later", "[net][driver]") {
  asio::io_context io;
  runner one{io};
  one.object.core_side().call([](parrot& core, time_point now, effects<std::string>&) {
    core.set_alarm(now + 1h, "much later");
    core.set_alarm(now + 60ms, "late");
  });
  one.object.core_side().call([](parrot& core, time_point now, effects<std::string>&) {
    core.set_alarm(now + 20ms, "early");
    core.set_alarm(now - 1s, "past");
  });
  const auto before = clock::now();
  CHECK(one.sees("alarm late"));
  CHECK(clock::now() - before >= 40ms);
  CHECK(one.events == std::vector<std::string>{"alarm past", "alarm early", "alarm late"});
}

TEST_CASE("a core whose deadline stays in the past is called at a limited rate, and logged once", "[net][driver]") {
  asio::io_context io;
  std::vector<std::string> log;
  runner one{io, {.component = "parrot", .log = [&](log_level, std::string_view, std::string_view text) {
                    log.emplace_back(text);
                  }}};
  auto& driver = one.object.core_side();
  const auto before = clock::now();
  driver.call([](parrot& core, time_point now, effects<std::string>&) {
    core.ignores_alarms = true;
    core.set_alarm(now, "missed");
  });
  REQUIRE(runs_until(io, [&] { return driver.core().expiries >= 20; }));
  CHECK(clock::now() - before >= 150ms);
  REQUIRE(log.size() == 1);
  CHECK(log.front().find("parrot core") != std::string::npos);
  driver.call([](parrot& core, time_point, effects<std::string>&) { core.ignores_alarms = false; });
  CHECK(one.sees("alarm missed"));
}

TEST_CASE("a persist request completes asynchronously, never inline", "[net][driver]") {
  struct slow final : persister {
    void persist(operation, std::span<const bytes> slices, done finished) override {
      kept.assign(slices.begin(), slices.end());
      pending = std::move(finished);
    }
    std::vector<bytes> kept;
    done pending;
  };
  asio::io_context io;
  const std::vector<bytes> slices{bytes{"a"}, bytes{"b"}};
  const auto persist_seven = [&](parrot&, time_point, effects<std::string>& out) { out.persist(7, slices); };
  SECTION("without a persister, as soon as the io_context runs") {
    runner one{io};
    one.object.core_side().call(persist_seven);
    CHECK(one.events.empty());
    CHECK(one.sees("persisted 7"));
  }
  SECTION("with a persister, when it reports completion from any thread") {
    const auto disk = std::make_shared<slow>();
    runner one{io, {.component = "parrot", .persister = disk}};
    one.object.core_side().call(persist_seven);
    CHECK(disk->kept == slices);
    run_ready(io);
    CHECK(one.events.empty());
    std::thread{[&] { disk->pending(std::make_error_code(std::errc::io_error)); }}.join();
    CHECK(one.sees("persisted 7 not"));
  }
  SECTION("completion after the object is destroyed has no effect") {
    const auto disk = std::make_shared<slow>();
    {
      runner one{io, {.component = "parrot", .persister = disk}};
      one.object.core_side().call(persist_seven);
    }
    run_ready(io);
    disk->pending({});
    run_ready(io);
  }
}

TEST_CASE("an exception in a core is logged and stops only its object, not the program", "[net][driver]") {
  asio::io_context io;
  std::vector<std::string> log;
  const std::string message = GENERATE("break", "throw");
  runner one{io, {.component = "parrot", .log = [&](log_level level, std::string_view from, std::string_view text) {
                    CHECK(level == log_level::error);
                    CHECK(from == "parrot");
                    log.emplace_back(text);
                  }}};
  runner other{io};
  const auto at = one.object.core_side().datagrams_bound();
  other.object.core_side().call(
      [&](parrot&, time_point, effects<std::string>& out) { out.send(connection::datagram(at), as_bytes(message)); });
  REQUIRE(runs_until(io, [&] { return one.ended.has_value(); }));
  CHECK(*one.ended == errc::invariant_broken);
  REQUIRE(log.size() == 1);
  if (message == "break") CHECK(log[0].find("driver_test.cpp:") != std::string::npos);
  CHECK(one.object.core_side().stopped() == errc::invariant_broken);
  CHECK_FALSE(one.object.core_side().call([](parrot&, time_point, effects<std::string>&) { FAIL("it is poisoned"); }));
  CHECK(one.object.core_side().datagrams_bound().none());
  std::error_code waiting;
  one.object.async_next_event([&](std::error_code error, const std::string&) { waiting = error; });
  REQUIRE(runs_until(io, [&] { return static_cast<bool>(waiting); }));
  CHECK(waiting == errc::invariant_broken);
}

TEST_CASE("async_run fails with address_in_use if the port is in use", "[net][driver]") {
  asio::io_context io;
  runner first{io};
  runner second{io, {}, first.object.core_side().datagrams_bound()};
  REQUIRE(second.ended);
  CHECK(*second.ended == std::errc::address_in_use);
}

TEST_CASE("a second async_run fails with already_running, and the first one continues", "[net][driver]") {
  asio::io_context io;
  runner one{io};
  std::error_code again;
  one.object.async_run([&](std::error_code error) { again = error; });
  REQUIRE(runs_until(io, [&] { return static_cast<bool>(again); }));
  CHECK(again == errc::already_running);
  CHECK_FALSE(one.ended);
}

TEST_CASE("cancelling async_run stops the object, but cancelling a rejected second call does not",
          "[net][driver][cancellation]") {
  asio::io_context io;
  parrot_object object{io};
  asio::cancellation_signal stop;
  asio::cancellation_signal stop_second;
  std::optional<std::error_code> ended;
  object.async_run(asio::bind_cancellation_slot(stop.slot(), [&](std::error_code error) { ended = error; }));
  object.async_run(asio::bind_cancellation_slot(stop_second.slot(), [](std::error_code) {}));
  run_ready(io);
  stop_second.emit(asio::cancellation_type::terminal);
  run_ready(io);
  CHECK_FALSE(ended);
  stop.emit(asio::cancellation_type::terminal);
  io.restart();
  io.run();  // returns, since no operation of the object is pending
  REQUIRE(ended);
  CHECK(*ended == asio::error::operation_aborted);
  std::error_code again;
  object.async_run([&](std::error_code error) { again = error; });
  run_ready(io);
  CHECK(again == errc::not_running);
}

TEST_CASE("cancelling one pending async_next_event leaves the other one pending", "[net][driver][cancellation]") {
  asio::io_context io;
  parrot_object object{io};
  object.async_run([](std::error_code) {});
  asio::cancellation_signal stop;
  std::vector<std::string> log;
  object.async_next_event(asio::bind_cancellation_slot(
      stop.slot(), [&](std::error_code error, const std::string&) { log.push_back("first " + error.message()); }));
  object.async_next_event([&](std::error_code, const std::string& event) { log.push_back("second " + event); });
  run_ready(io);
  stop.emit(asio::cancellation_type::total);
  run_ready(io);
  CHECK(log == std::vector<std::string>{"first " + std::error_code{asio::error::operation_aborted}.message()});
  object.core_side().call([](parrot&, time_point, effects<std::string>& out) { out.deliver("event"); });
  run_ready(io);
  REQUIRE(log.size() == 2);
  CHECK(log[1] == "second event");
}

TEST_CASE("an object can be destroyed at any time, which completes its pending operations",
          "[net][driver][destruction]") {
  asio::io_context io;
  int completions = 0;
  auto object = std::make_unique<parrot_object>(io);
  SECTION("before async_run") {
    completions = 2;
  }
  SECTION("with operations that are initiated but have not started") {
    object->async_run([&](std::error_code) { ++completions; });
    object->async_next_event([&](std::error_code, const std::string&) { ++completions; });
  }
  SECTION("with operations pending") {
    object->async_run([&](std::error_code) { ++completions; });
    object->async_next_event([&](std::error_code, const std::string&) { ++completions; });
    run_ready(io);
  }
  SECTION("in one of its own handlers") {
    object->async_run([&](std::error_code) { ++completions; });
    object->async_next_event([&](std::error_code, const std::string&) {
      object.reset();
      ++completions;
    });
    run_ready(io);
    object->core_side().call([](parrot&, time_point, effects<std::string>& out) { out.deliver("event"); });
  }
  SECTION("in its log callback, while its core is running") {
    object = std::make_unique<parrot_object>(
        io, driver_options{.component = "parrot",
                           .log = [&](log_level, std::string_view, std::string_view) { object.reset(); }});
    object->async_run([&](std::error_code) { ++completions; });
    object->async_next_event([&](std::error_code, const std::string&) { ++completions; });
    run_ready(io);
    const auto state = object->shared();
    state->call([](parrot&, time_point, effects<std::string>&) { ARTILLERY_INVARIANT(false); });
    CHECK(object == nullptr);
  }
  object.reset();
  io.restart();
  io.run();  // returns, since no operation is pending
  CHECK(completions == 2);
}

TEST_CASE("destroying an object and its io_context frees all handlers, however far they have run",
          "[net][driver][destruction]") {
  auto held = std::make_shared<int>(0);
  const int steps = GENERATE(range(0, 12));
  {
    asio::io_context io;
    parrot_object object{io};
    object.async_run([held](std::error_code) {});
    object.async_next_event([held](std::error_code, const std::string&) {});
    for (int i = 0; i < steps; ++i) io.poll_one();
  }
  CHECK(held.use_count() == 1);
}

TEST_CASE("objects can be run, called and destroyed from several threads", "[net][driver][threads]") {
  asio::io_context io;
  auto guard = asio::make_work_guard(io);
  std::vector<std::thread> threads;
  for (int i = 0; i < 3; ++i) threads.emplace_back([&] { io.run(); });
  for (int round = 0; round < 20; ++round) {
    auto one = std::make_unique<parrot_object>(io);
    auto other = std::make_unique<parrot_object>(io);
    auto one_ended = one->async_run(asio::use_future);
    auto other_ended = other->async_run(asio::use_future);
    std::promise<endpoint> bound;
    submit(other->shared(), [&](parrot_object::state& self) { bound.set_value(self.datagrams_bound()); });
    const auto at = bound.get_future().get();
    submit(one->shared(), [at](parrot_object::state& self) {
      self.call([at](parrot&, time_point, effects<std::string>& out) {
        for (int i = 0; i < 10; ++i) out.send(connection::datagram(at), as_bytes("reply"));
        out.open(1, at);
      });
    });
    CHECK_FALSE(other->async_next_event(asio::use_future).get().empty());
    CHECK_FALSE(one->async_next_event(asio::use_future).get().empty());
    one.reset();
    other.reset();
    CHECK_THROWS_AS(one_ended.get(), std::system_error);
    CHECK_THROWS_AS(other_ended.get(), std::system_error);
  }
  guard.reset();
  for (auto& thread : threads) thread.join();
}

TEST_CASE("datagrams that arrive faster than the process reads them are counted, and logged once with the remedy",
          "[net][driver]") {
  asio::io_context io;
  std::vector<std::string> said;
  driver_options options;
  options.log = [&](log_level, std::string_view, std::string_view what) { said.emplace_back(what); };
  runner one{io, options};
  auto& side = one.object.core_side();
  std::error_code error;
  const auto sender = datagram_socket::open(strand{io.get_executor()}, {.bind = loopback}, error);
  REQUIRE_FALSE(error);
  const std::string text(1400, 'x');
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 4'000; ++i) sender->send(side.datagrams_bound(), as_bytes(text));
    const auto before = side.datagrams_unread();
    REQUIRE(runs_until(io, [&] {
      sender->send(side.datagrams_bound(), as_bytes("another"));
      return side.datagrams_unread() > before;
    }));
  }
  REQUIRE(said.size() == 1);
  CHECK_THAT(said.front(), Catch::Contains("did not read them in time"));
}

TEST_CASE("a datagram is sent through the datagram_port with its number, and dropped if there is none",
          "[net][driver]") {
  struct recording final : datagram_port {
    void send(const connection&, bytes_view header, std::span<const bytes>) override {
      sent.emplace_back(as_text(header));
    }
    void close() noexcept override { closed = true; }
    std::vector<std::string> sent;
    bool closed = false;
  };
  asio::io_context io;
  const auto port = std::make_shared<recording>();
  {
    runner one{io};
    auto& side = one.object.core_side();
    side.add_datagram_port(3, port);
    side.call([](parrot&, time_point, effects<std::string>& out) {
      out.send(connection::datagram(loopback.with_port(9), 3), as_bytes("by three"));
      out.send(connection::datagram(loopback.with_port(9), 4), as_bytes("nowhere"));
    });
    CHECK(port->sent == std::vector<std::string>{"by three"});
    std::uint64_t without_port = 0;
    side.visit_metrics([&](const metric& each) {
      if (each.name == ".net.datagrams_without_port") without_port = each.value;
    });
    CHECK(without_port == 1);
    side.receive_datagram(3, loopback, bytes{"from outside"});
    CHECK(one.sees("got from outside by datagram"));
  }
  run_ready(io);
  CHECK(port->closed);
}

}  // namespace artillery::net

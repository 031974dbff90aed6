#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/io_context.hpp>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "artillery/detail/async.hpp"
#include "catch.hpp"
#include "event_loop.hpp"
#include "net/event_queue.hpp"
#include "net/strand.hpp"

namespace artillery::net {
namespace {

/// A small object built like the public ones: a handle to shared state, with asynchronous operations.
class box {
public:
  explicit box(asio::io_context& io) : executor_{io.get_executor()}, state_{std::make_shared<state>(executor_)} {}
  box(box&&) noexcept = default;
  ~box() {
    if (state_)
      asio::post(state_->strand_, [state = state_] { state->waiting_.close(asio::error::operation_aborted); });
  }

  template <class Token>
  auto async_take(std::string prefix, Token&& token) {
    return detail::initiate<void(std::error_code, std::string)>(
        std::forward<Token>(token), executor_, [state = state_, prefix = std::move(prefix)](auto done) {
          const auto number = state->waiting_.reserve();
          detail::on_cancel(done.slot(), state, [number](auto& self) { self.waiting_.cancel(number); });
          asio::dispatch(state->strand_, [state, number, prefix, done = std::move(done)]() mutable {
            state->prefix_ = prefix;
            state->waiting_.add(number, std::move(done));
          });
        });
  }

  void put(const std::string& value) {
    asio::dispatch(state_->strand_,
                   [state = state_, value] { state->waiting_.complete_first({}, state->prefix_ + value); });
  }

private:
  struct state {
    explicit state(const asio::any_io_executor& executor) : strand_{executor} {}
    [[nodiscard]] const strand& executor() const noexcept { return strand_; }
    strand strand_;
    std::string prefix_;
    detail::waiting_list<void(std::error_code, std::string)> waiting_;
  };
  asio::any_io_executor executor_;
  std::shared_ptr<state> state_;
};

}  // namespace

TEST_CASE("completing an operation posts its handler, and never calls it inline", "[net][completion]") {
  asio::io_context io;
  bool ran = false;
  detail::completion<void(std::error_code)> done{[&](std::error_code) { ran = true; }, io.get_executor()};
  asio::post(io, [&] {
    done({});
    CHECK_FALSE(ran);
    CHECK_FALSE(done);
    done({});  // a second call has no effect
  });
  io.run();
  CHECK(ran);
}

TEST_CASE("a pending operation keeps the io_contexts of its object and its handler running", "[net][completion]") {
  asio::io_context of_object;
  asio::io_context of_handler;
  box values{of_object};
  bool ran = false;
  values.async_take("", asio::bind_executor(of_handler, [&](std::error_code, const std::string&) { ran = true; }));
  of_object.poll();
  CHECK_FALSE(of_object.stopped());
  of_handler.poll();
  CHECK_FALSE(of_handler.stopped());
  values.put("x");
  of_object.poll();
  CHECK(of_object.stopped());
  CHECK_FALSE(ran);
  of_handler.poll();
  CHECK(of_handler.stopped());
  CHECK(ran);
}

TEST_CASE("cancelling one operation leaves the others pending", "[net][completion][cancellation]") {
  asio::io_context io;
  box values{io};
  asio::cancellation_signal stop;
  std::vector<std::string> log;
  values.async_take("", [&](std::error_code error, const std::string& value) {
    log.push_back(error ? "first " + error.message() : "first " + value);
  });
  values.async_take("", asio::bind_cancellation_slot(stop.slot(), [&](std::error_code error, const std::string&) {
                      CHECK(error == asio::error::operation_aborted);
                      log.emplace_back("second cancelled");
                    }));
  stop.emit(asio::cancellation_type::terminal);  // before the operation has reached the strand
  run_ready(io);
  CHECK(log == std::vector<std::string>{"second cancelled"});
  values.put("x");
  stop.emit(asio::cancellation_type::terminal);  // the operation has already ended
  run_ready(io);
  CHECK(log == std::vector<std::string>{"second cancelled", "first x"});
}

TEST_CASE("cancelling from another thread during completion calls the handler exactly once",
          "[net][completion][cancellation]") {
  for (int round = 0; round < 100; ++round) {
    asio::io_context io;
    box values{io};
    asio::cancellation_signal stop;
    int results = 0;
    values.async_take(
        "", asio::bind_cancellation_slot(stop.slot(), [&](std::error_code, const std::string&) { ++results; }));
    std::thread other{[&] { stop.emit(asio::cancellation_type::total); }};
    values.put("x");
    io.run();
    other.join();
    io.restart();
    io.run();
    REQUIRE(results == 1);
  }
}

TEST_CASE("with too many pending operations, a new one fails with would_overflow", "[net][completion]") {
  asio::io_context io;
  detail::waiting_list<void(std::error_code)> list{1};
  std::vector<std::error_code> results(2);
  for (auto& result : results)
    list.add(list.reserve(), {[&](std::error_code error) { result = error; }, io.get_executor()});
  io.poll();
  CHECK(results[1] == errc::would_overflow);
  list.close(errc::invariant_broken);
  io.restart();
  io.poll();
  CHECK(results[0] == errc::invariant_broken);
}

TEST_CASE("a full event queue drops new events, and an overflow event in their place counts them", "[net][events]") {
  asio::io_context io;
  event_queue<int> events{2, [](std::uint64_t lost) { return -static_cast<int>(lost); }};
  std::vector<int> got;
  const auto next = [&] {
    events.read({[&](std::error_code error, int event) { got.push_back(error ? 1000 : event); }, io.get_executor()});
    run_ready(io);
  };
  for (int i = 1; i <= 5; ++i) events.push(i);
  next();
  next();
  events.push(6);  // the queue first takes the overflow marker, then this event
  next();
  next();
  CHECK(got == std::vector<int>{1, 2, -3, 6});
  for (int i = 7; i <= 9; ++i) events.push(i);
  next();
  next();
  next();
  CHECK(got == std::vector<int>{1, 2, -3, 6, 7, 8, -1});
  next();
  events.push(10);
  next();
  events.close(asio::error::operation_aborted);
  run_ready(io);
  CHECK(got == std::vector<int>{1, 2, -3, 6, 7, 8, -1, 10, 1000});
}

}  // namespace artillery::net

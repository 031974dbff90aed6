#include "net/detached_calls.hpp"

#include <array>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <optional>

#include "catch.hpp"

using namespace std::chrono_literals;
using artillery::net::detached_calls;
using artillery::net::strand;

namespace {

/// A call that blocks until the test releases it.
struct blocked_call {
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  std::promise<void> begun;
  std::promise<void> ended;

  static std::function<void()> work(const std::shared_ptr<blocked_call>& self) {
    return [self] {
      self->begun.set_value();
      self->released.wait();
      self->ended.set_value();
    };
  }
};

bool is_ready(std::future<void> when) {
  return when.wait_for(30s) == std::future_status::ready;
}

}  // namespace

TEST_CASE("the result of a detached call arrives on the strand of the caller", "[net][calls]") {
  asio::io_context context;
  const auto busy = asio::make_work_guard(context);
  const strand here{context.get_executor()};
  const auto sum = std::make_shared<int>(0);
  std::optional<int> seen;
  REQUIRE_FALSE(detached_calls::run(
      here, [sum] { *sum = 42; },
      [&] {
        CHECK(here.running_in_this_thread());
        seen = *sum;
      }));
  context.run_one_for(30s);
  CHECK(seen == 42);
}

TEST_CASE("the end of a call is reported even if the call throws an exception", "[net][calls]") {
  asio::io_context context;
  const auto busy = asio::make_work_guard(context);
  bool is_over = false;
  REQUIRE_FALSE(detached_calls::run(strand{context.get_executor()}, [] { throw 1; }, [&] { is_over = true; }));
  context.run_one_for(30s);
  CHECK(is_over);
}

TEST_CASE("an execution context can be destroyed while a detached call blocks", "[net][calls]") {
  const auto call = std::make_shared<blocked_call>();
  const auto kept = std::make_shared<int>(0);  // held by the function that would receive the result
  auto context = std::make_unique<asio::io_context>();
  REQUIRE_FALSE(detached_calls::run(strand{context->get_executor()}, blocked_call::work(call), [kept] { ++*kept; }));
  REQUIRE(is_ready(call->begun.get_future()));
  context.reset();  // would never return if it joined the thread
  CHECK(kept.use_count() == 1);
  call->release.set_value();
  CHECK(is_ready(call->ended.get_future()));
  CHECK(*kept == 0);
}

TEST_CASE("calls above the number of threads wait until a thread is free", "[net][calls]") {
  asio::io_context context;
  const auto busy = asio::make_work_guard(context);
  const strand here{context.get_executor()};
  std::array<std::shared_ptr<blocked_call>, detached_calls::threads_max> blocked;
  std::size_t over = 0;
  for (auto& call : blocked) {
    call = std::make_shared<blocked_call>();
    REQUIRE_FALSE(detached_calls::run(here, blocked_call::work(call), [&] { ++over; }));
    REQUIRE(is_ready(call->begun.get_future()));
  }
  const auto has_run = std::make_shared<std::atomic<bool>>(false);
  REQUIRE_FALSE(detached_calls::run(here, [has_run] { *has_run = true; }, [&] { ++over; }));
  CHECK_FALSE(*has_run);
  blocked[0]->release.set_value();
  while (over < 2 && context.run_one_for(30s) > 0) {
  }
  CHECK(*has_run);
  for (std::size_t i = 1; i < blocked.size(); ++i) blocked[i]->release.set_value();
  while (over < blocked.size() + 1 && context.run_one_for(30s) > 0) {
  }
  CHECK(over == blocked.size() + 1);
}

TEST_CASE("look-ups that wait for a name server delay no other call", "[net][calls]") {
  asio::io_context context;
  const strand here{context.get_executor()};
  std::array<std::shared_ptr<blocked_call>, detached_calls::threads_max + 1> calls;
  for (auto& call : calls) {
    call = std::make_shared<blocked_call>();
    const auto run = &call == &calls.back() ? detached_calls::run : detached_calls::run_lookup;
    REQUIRE_FALSE(run(here, blocked_call::work(call), [] {}));
    CHECK(is_ready(call->begun.get_future()));
  }
  for (const auto& call : calls) call->release.set_value();
}

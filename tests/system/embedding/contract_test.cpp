// Each idiom of Asio has the same outcome with the library's objects as with Asio's own timer.
#include <sys/wait.h>
#include <unistd.h>

#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/co_spawn.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/strand.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <asio/version.hpp>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <thread>
#if ASIO_VERSION >= 103100
#include <asio/cancel_after.hpp>
#endif

#include "system/embedding/subjects.hpp"

namespace contract_test {
namespace {

const std::error_code aborted = asio::error::operation_aborted;

template <class Value>
struct counting_allocator {
  using value_type = Value;

  explicit counting_allocator(int& open) noexcept : blocks{&open} {}
  template <class Other>
  counting_allocator(const counting_allocator<Other>& other) noexcept  // NOLINT(google-explicit-constructor)
      : blocks{other.blocks} {}
  Value* allocate(std::size_t count) {
    ++*blocks;
    return std::allocator<Value>{}.allocate(count);
  }
  void deallocate(Value* place, std::size_t count) noexcept {
    --*blocks;
    std::allocator<Value>{}.deallocate(place, count);
  }
  friend bool operator==(const counting_allocator&, const counting_allocator&) noexcept = default;

  int* blocks;
};

/// A handler for any signature. One type for all idioms keeps the compilation short.
struct callback {
  void operator()(std::error_code error, const auto&... /*results*/) const { on_end(error); }
  std::function<void(std::error_code)> on_end;
};

callback never_called(std::shared_ptr<const void> owned) {
  return {[owned = std::move(owned)](std::error_code) { FAIL_CHECK("the handler runs"); }};
}

struct allocating_callback : callback {
  using allocator_type = counting_allocator<void>;
  [[nodiscard]] allocator_type get_allocator() const noexcept { return allocator_type{*blocks}; }
  int* blocks;
};

/// A context, and the outcome of one call.
struct scene {
  callback handler() {
    return {[this](std::error_code error) { ended = error; }};
  }
  /// Lets the call begin.
  void begin() {
    context.restart();
    for (int left = 200; left > 0 && context.poll_one() > 0;) --left;
    REQUIRE(ended == std::nullopt);
  }
  void await(const std::function<bool()>& holds) { REQUIRE(net::runs_until(context, holds, 60s)); }
  /// No object is left, so the context must run out of work.
  void finish() {
    context.restart();
    context.run_for(60s);
    REQUIRE(context.stopped());
  }

  asio::io_context context;
  std::optional<std::error_code> ended;
};

template <class Future>
std::error_code error_of(Future& result) try {
  REQUIRE(result.wait_for(0s) == std::future_status::ready);
  result.get();
  return {};
} catch (const std::system_error& failed) {
  return failed.code();
}

template <class Subject>
asio::awaitable<void> race_with_timer(Subject& subject, bool& has_timer_won) {
  using namespace asio::experimental::awaitable_operators;
  asio::steady_timer timer{co_await asio::this_coro::executor, 1ms};
  has_timer_won = (co_await (timer.async_wait(asio::use_awaitable) || subject.call(asio::use_awaitable))).index() == 0;
}

template <class Subject>
asio::awaitable<void> own_and_await(std::shared_ptr<Subject> subject) {
  co_await subject->call(asio::use_awaitable);
}

asio::awaitable<void> note_start(bool& has_started) {
  has_started = true;
  co_return;
}

asio::awaitable<void> own_and_hold(std::shared_ptr<lock_holder> holder, bool& has_worked) {
  co_await holder->lock.async_hold(note_start(has_worked), asio::use_awaitable);
}

}  // namespace

TEMPLATE_LIST_TEST_CASE("a pending call behaves like that of Asio's timer", "[embedding][contract]", subjects) {
  scene at;
  std::optional<TestType> subject{std::in_place, at.context};
  // Their headers say so: the destructor closes the session, and that is what these calls wait for.
  constexpr bool has_session = std::is_same_v<TestType, session_end> || std::is_same_v<TestType, lock_lost>;
  const std::error_code after_destructor = has_session ? std::error_code{} : aborted;

  SECTION("a cancellation ends it, but not within emit") {
    asio::cancellation_signal signal;
    subject->call(asio::bind_cancellation_slot(signal.slot(), at.handler()));
    at.begin();
    signal.emit(asio::cancellation_type::terminal);
    CHECK(at.ended == std::nullopt);
    at.await([&] { return at.ended.has_value(); });
    CHECK(at.ended == aborted);
    subject.reset();
    signal.emit(asio::cancellation_type::terminal);
    at.finish();
  }
  SECTION("its handler may destroy the object") {
    asio::cancellation_signal signal;
    subject->call(asio::bind_cancellation_slot(signal.slot(), callback{[&](std::error_code) { subject.reset(); }}));
    signal.emit(asio::cancellation_type::terminal);
    at.finish();
    CHECK_FALSE(subject.has_value());
  }
  SECTION("a handler that is bound to a strand runs there") {
    const asio::strand<asio::any_io_executor> own{at.context.get_executor()};
    bool is_on_strand = false;
    subject->call(asio::bind_executor(own, callback{[&](auto) { is_on_strand = own.running_in_this_thread(); }}));
    at.begin();
    subject.reset();
    at.finish();
    CHECK(is_on_strand);
  }
  SECTION("the destructor ends it, but not within itself") {
    subject->call(at.handler());
    at.begin();
    subject.reset();
    CHECK(at.ended == std::nullopt);
    at.finish();
    CHECK(at.ended == after_destructor);
  }
  SECTION("it is work for the handler's executor, and ends there") {
    asio::io_context other;
    subject->call(asio::bind_executor(other, at.handler()));
    at.begin();
    other.poll();
    CHECK_FALSE(other.stopped());
    subject.reset();
    at.finish();
    CHECK(at.ended == std::nullopt);
    other.run_for(60s);
    CHECK(at.ended == after_destructor);
    CHECK(other.stopped());
  }
  SECTION("it uses the handler's allocator, and frees that memory before the handler runs") {
    int blocks = 0;
    int blocks_at_end = -1;
    subject->call(allocating_callback{{[&](std::error_code) { blocks_at_end = blocks; }}, &blocks});
    CHECK(blocks > 0);
    at.begin();
    subject.reset();
    at.finish();
    CHECK(blocks_at_end == 0);
  }
  SECTION("a future gets its error") {
    auto result = subject->call(asio::use_future);
    at.begin();
    subject.reset();
    at.finish();
    CHECK(error_of(result) == after_destructor);
  }
  SECTION("the function of a future runs on the object's executor") {
    auto thread = subject->call(asio::use_future([](const auto&...) { return std::this_thread::get_id(); }));
    at.begin();
    subject.reset();
    at.finish();
    CHECK(thread.get() == std::this_thread::get_id());
  }
  SECTION("it loses a race against a timer") {
    bool has_timer_won = false;
    asio::co_spawn(at.context, race_with_timer(*subject, has_timer_won), asio::detached);
    at.await([&] { return has_timer_won; });
  }
  SECTION("the exception of its handler leaves run, which can continue") {
    subject->call(callback{[](std::error_code) { throw std::logic_error{"of the handler"}; }});
    at.begin();
    subject.reset();
    CHECK_THROWS_AS(at.finish(), std::logic_error);
    at.finish();
  }
  SECTION("it outlasts a fork") {
    subject->call(at.handler());
    at.begin();
    const pid_t child = ::fork();
    if (child == 0) ::_exit(0);
    REQUIRE(::waitpid(child, nullptr, 0) == child);
    at.begin();
    subject.reset();
    at.finish();
    CHECK(at.ended == after_destructor);
  }
#if ASIO_VERSION >= 103100
  SECTION("cancel_after gives a future its error") {
    auto result = subject->call(asio::cancel_after(1ms, asio::use_future));
    at.await([&] { return result.wait_for(0s) == std::future_status::ready; });
    CHECK(error_of(result) == aborted);
  }
#endif
  if constexpr (!std::is_same_v<TestType, asio_timer>) {  // Asio forbids this
    SECTION("a call that is not awaited yet keeps nothing running, and fails later") {
      auto unstarted = subject->call(asio::use_awaitable);
      at.begin();
      subject.reset();
      at.finish();
      std::optional<bool> has_failed;
      asio::co_spawn(at.context, std::move(unstarted),
                     [&](const std::exception_ptr& error, const auto&...) { has_failed = error != nullptr; });
      at.finish();
      CHECK(has_failed == static_cast<bool>(after_destructor));
    }
  }
}

TEMPLATE_LIST_TEST_CASE("a handler on a second context outlasts the first, as with Asio's timer",
                        "[embedding][contract]", subjects) {
  asio::cancellation_signal signal;
  asio::io_context other;
  bool has_ended = false;
  {
    scene at;
    std::optional<TestType> subject{std::in_place, at.context};
    subject->call(asio::bind_cancellation_slot(
        signal.slot(), asio::bind_executor(other, callback{[&](std::error_code) { has_ended = true; }})));
    at.begin();
    subject.reset();
    at.finish();
  }
  other.run();
  CHECK(has_ended);
}

TEMPLATE_LIST_TEST_CASE("the end of the context destroys a pending handler, as with Asio's timer",
                        "[embedding][contract]", subjects) {
  const bool has_begun = GENERATE(false, true);
  asio::cancellation_signal signal;
  std::optional<scene> at{std::in_place};
  auto subject = std::make_shared<TestType>(at->context);
  const std::weak_ptr<TestType> left = subject;
  auto token = std::make_shared<bool>(false);
  const std::weak_ptr<bool> handler = token;

  SECTION("the handler owns the object") {
    subject->call(never_called(subject));
  }
  SECTION("a coroutine owns the object") {
    asio::co_spawn(at->context, own_and_await(subject), asio::detached);
  }
  SECTION("the object ends first, and the context never runs again") {
    subject->call(asio::bind_cancellation_slot(signal.slot(), never_called(token)));
  }
  SECTION("the destructor of the handler makes another call") {
    const auto call_again = [subject, token](const void*) { subject->call(never_called(token)); };
    subject->call(never_called({nullptr, call_again}));
  }
  if (has_begun) at->begin();
  at->context.stop();
  subject.reset();
  token.reset();
  at.reset();
  if constexpr (!std::is_same_v<TestType, asio_timer>) signal.emit(asio::cancellation_type::all);  // Asio forbids this
  CHECK(left.expired());
  CHECK(handler.expired());
}

// Its signature has no error code, so it is no subject of the other tests.
TEST_CASE("the end of the context destroys a coroutine in async_hold", "[embedding][contract]") {
  bool has_worked = false;
  std::optional<scene> at{std::in_place};
  auto holder = std::make_shared<lock_holder>(at->context);
  const std::weak_ptr<lock_holder> left = holder;
  asio::co_spawn(at->context, own_and_hold(std::move(holder), has_worked), asio::detached);
  at->await([&] { return has_worked; });
  for (int steps = GENERATE(range(0, 6)); steps > 0; --steps) at->context.poll_one();
  at.reset();
  CHECK(left.expired());
}

}  // namespace contract_test

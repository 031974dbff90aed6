#include "net/strand.hpp"

#include <asio/dispatch.hpp>
#include <asio/execution_context.hpp>
#include <asio/post.hpp>
#include <asio/prefer.hpp>
#include <asio/query.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <exception>
#include <future>
#include <mutex>
#include <thread>
#include <typeinfo>

namespace artillery::net {

/// Records that an execution context shuts down. A handler that is queued later would outlive the services of its
/// sockets and timers.
class shutdown_watch final : public asio::execution_context::service {
public:
  static const asio::execution_context::id id;

  explicit shutdown_watch(asio::execution_context& owner) : asio::execution_context::service{owner} {}
  [[nodiscard]] bool has_begun() const noexcept { return has_begun_; }

  /// Holds up a shutdown that has not begun yet. Asio empties its queue without a lock, so a post of another thread,
  /// such as that of a disk, must finish first.
  class delay {
  public:
    explicit delay(shutdown_watch& of) noexcept : of_{of} { ++of_.delays_; }
    delay(const delay&) = delete;
    delay& operator=(const delay&) = delete;
    ~delay() { --of_.delays_; }

  private:
    shutdown_watch& of_;
  };

private:
  void shutdown() override {
    has_begun_ = true;
    while (delays_ != 0) std::this_thread::yield();
  }

  std::atomic<bool> has_begun_{false};
  std::atomic<std::size_t> delays_{0};
};

const asio::execution_context::id shutdown_watch::id;

namespace {

/// Returns null if `erased` holds another type, or if Asio cannot check the type.
template <class Executor>
const Executor* executor_in([[maybe_unused]] const asio::any_io_executor& erased) noexcept {
#ifndef ASIO_NO_TYPEID
  if (erased && erased.target_type() == typeid(Executor)) return erased.target<Executor>();
#endif
  return nullptr;
}

}  // namespace

struct strand::state {
  explicit state(asio::any_io_executor given) : user{std::move(given)} {}

  // All copies that count as work share one unit of work of the user's executor. Only the first and the last one lock.
  void add_work() noexcept {
    for (std::size_t seen = work_count; seen > 0;) {
      if (work_count.compare_exchange_weak(seen, seen + 1)) return;
    }
    const std::lock_guard guard{mutex};
    if (!work) work = asio::prefer(user, asio::execution::outstanding_work.tracked);
    ++work_count;
  }

  void remove_work() noexcept {
    for (std::size_t seen = work_count; seen > 1;) {
      if (work_count.compare_exchange_weak(seen, seen - 1)) return;
    }
    asio::any_io_executor last;  // ends outside the lock
    const std::lock_guard guard{mutex};
    if (--work_count == 0) last = std::exchange(work, {});
  }

  const asio::any_io_executor user;
  /// The same executor if it is that of an `io_context`, as in most programs. It needs no indirect calls.
  const asio::io_context::executor_type* const plain = executor_in<asio::io_context::executor_type>(user);
  asio::execution_context& context = asio::query(user, asio::execution::context);
  shutdown_watch& shutdown = asio::use_service<shutdown_watch>(context);

  std::atomic<std::size_t> references{0};
  std::atomic<std::size_t> work_count{0};
  std::atomic<std::thread::id> runs_on{std::thread::id{}};

  std::mutex mutex;
  asio::any_io_executor work;
  bool has_turn = false;       // one is scheduled or runs
  bool is_busy = false;        // a turn or `run_now` runs
  bool is_overtaking = false;  // `run_now` runs, and a scheduled turn has not begun yet
  handler_queue posted;
  handler_queue urgent;  // of `run_now`

  // used only by the turn
  handler_queue ready;
  handler_queue urgent_ready;
  handler_queue handed_over;
};

/// The exclusive right to run the strand's handlers. The caller that has set `has_turn` makes it.
class strand::turn {
public:
  turn(state& of, mode how) noexcept
      : of_{&of, {}}, takes_posted_{how.never_blocks}, rounds_{how.defers_hand_overs ? 0 : hand_over_rounds_max} {}
  turn(turn&&) noexcept = default;
  turn& operator=(turn&&) = delete;
  /// Destroys the handlers if the user's executor drops this turn. They usually own the strand. If the executor
  /// throws instead, they stay until the next handler arrives.
  ~turn() {
    if (of_.state_ == nullptr) return;
    state& own = *of_.state_;
    handler_queue dropped;  // ends outside the lock
    const std::lock_guard guard{own.mutex};
    own.has_turn = false;
    own.ready.splice(own.posted);
    if (std::uncaught_exceptions() != 0 && !own.shutdown.has_begun()) return;
    dropped.splice(own.ready);
    dropped.splice(own.handed_over);
  }

  static void schedule(state& own) {
    turn next{own, {.never_blocks = true}};
    const shutdown_watch::delay until_posted{own.shutdown};
    if (own.shutdown.has_begun()) return;
    if (own.plain != nullptr) return asio::post(*own.plain, std::move(next));
    asio::post(own.user, std::move(next));
  }

  void operator()() {
    state& own = *of_.state_;
    std::unique_lock guard{own.mutex};
    if (std::exchange(own.is_busy, true)) {
      own.is_overtaking = false;  // so `run_now` schedules the next turn
      guard.unlock();
      const strand given_up = std::move(of_);
      return;
    }
    if (takes_posted_) own.ready.splice(own.posted);
    guard.unlock();
    run([&own] { own.ready.run(); });
  }

  /// Runs `first`, and then the hand-overs. After an exception, the next turn runs the remaining handlers.
  template <class Function>
  void run(Function first) {
    const strand kept = std::move(of_);
    state& own = *kept.state_;
    own.runs_on.store(std::this_thread::get_id(), std::memory_order_relaxed);
    try {
      first();
      for (int round = 0; round < rounds_ && !own.handed_over.empty(); ++round) {
        own.ready.splice(own.handed_over);
        own.ready.run();
      }
    } catch (...) {
      end(own);
      throw;
    }
    end(own);
  }

  /// Runs the urgent handlers, and frees the strand.
  static void end(state& own) {
    std::unique_lock guard{own.mutex};
    while (!own.urgent.empty() || !own.urgent_ready.empty()) {
      own.urgent_ready.splice(own.urgent);
      guard.unlock();
      try {
        own.urgent_ready.run();
      } catch (...) {
        end(own);
        throw;
      }
      guard.lock();
    }
    own.runs_on.store({}, std::memory_order_relaxed);
    own.is_busy = false;
    if (std::exchange(own.is_overtaking, false)) return;
    own.has_turn = !own.ready.empty() || !own.posted.empty() || !own.handed_over.empty();
    if (!own.has_turn) return;
    guard.unlock();
    schedule(own);
  }

private:
  strand of_;
  bool takes_posted_;
  int rounds_;
};

strand::strand(const asio::io_context::executor_type& given) : strand{state_for(given), {}} {}

strand::strand(state* shared, mode how) noexcept : state_{shared}, mode_{how} {
  if (state_ == nullptr) return;
  state_->references.fetch_add(1, std::memory_order_relaxed);
  if (mode_.is_work) state_->add_work();
}

strand::state* strand::state_for(const asio::any_io_executor& given) {
  const auto* const other = executor_in<strand>(given);
  return other != nullptr && other->mode_.is_for_sharing ? other->state_ : new state{given};
}

void strand::release() noexcept {
  if (mode_.is_work) state_->remove_work();
  if (state_->references.fetch_sub(1, std::memory_order_acq_rel) == 1) delete state_;
}

const asio::any_io_executor& strand::user_executor() const noexcept {
  return state_->user;
}

bool strand::running_in_this_thread() const noexcept {
  return state_->runs_on.load(std::memory_order_relaxed) == std::this_thread::get_id();
}

bool strand::is_stopped() const noexcept {
  return state_->plain != nullptr && state_->plain->context().stopped();
}

void strand::run_now(detail::task what) const {
  const strand kept{state_, {}};  // the handler may own this object
  state& own = *state_;
  if (own.shutdown.has_begun()) return;
  handler_queue one{std::move(what)};
  {
    const std::lock_guard guard{own.mutex};
    own.urgent.splice(one);
    if (std::exchange(own.is_busy, true)) return;
    own.is_overtaking = std::exchange(own.has_turn, true);
  }
  own.runs_on.store(std::this_thread::get_id(), std::memory_order_relaxed);
  turn::end(own);
}

void strand::await_turn() const {
  constexpr std::chrono::seconds wait_max{5};
  if (running_in_this_thread()) return;
  std::promise<void> until_destroyed;
  const std::future<void> ended = until_destroyed.get_future();
  run_now(detail::task::of([kept = std::move(until_destroyed)] {}));
  ended.wait_for(wait_max);
}

/// If Asio cannot check types, each object gets its own strand, and each hand-over is a post.
asio::any_io_executor strand::for_sharing() const {
  const asio::any_io_executor marked{with(&mode::is_for_sharing, true)};
  return executor_in<strand>(marked) != nullptr ? marked : state_->user;
}

void strand::expect_calls() const {
  handler_queue nothing{[] {}};
  enqueue(nothing, {.never_blocks = true});
}

asio::execution_context& strand::query(asio::execution::context_t /*property*/) const noexcept {
  return state_->context;
}

asio::execution::blocking_t strand::query(asio::execution::blocking_t /*property*/) const noexcept {
  if (mode_.never_blocks) return asio::execution::blocking_t::never;
  return asio::execution::blocking_t::possibly;
}

asio::execution::outstanding_work_t strand::query(asio::execution::outstanding_work_t /*property*/) const noexcept {
  if (mode_.is_work) return asio::execution::outstanding_work_t::tracked;
  return asio::execution::outstanding_work_t::untracked;
}

bool strand::try_inline(void (*call)(void*), void* function) const {
  if (running_in_this_thread()) {
    call(function);
    return true;
  }
  state& own = *state_;
  if (own.plain == nullptr || !own.plain->running_in_this_thread()) return false;
  {
    const std::lock_guard guard{own.mutex};
    if (own.has_turn || !own.ready.empty()) return false;
    own.has_turn = own.is_busy = true;
  }
  // This runs at once. The executor passes an exception to the caller of `io_context::run`.
  asio::dispatch(own.plain->context().get_executor(), [&] { turn{own, mode_}.run([&] { call(function); }); });
  return true;
}

void strand::enqueue(handler_queue& one, mode how) const {
  state& own = *state_;
  if (how.hands_over && running_in_this_thread()) return own.handed_over.splice(one);
  if (own.shutdown.has_begun()) return;
  const strand kept{state_, {}};  // the handler may own this object, and end on another thread at once
  {
    const std::lock_guard guard{own.mutex};
    if (std::exchange(own.has_turn, true)) return own.posted.splice(one);
  }
  own.ready.splice(one);
  if (how.never_blocks) return turn::schedule(own);
  asio::dispatch(own.user, turn{own, how});
}

void dispatch_task(const strand& executor, detail::task what) {
  strand{executor.state_, {.defers_hand_overs = true}}.execute(std::move(what));
}

}  // namespace artillery::net

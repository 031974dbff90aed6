// A lock is an object that ends with its holder's session.
#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <utility>
#include <variant>

#include "artillery/replication/object_operations.hpp"
#include "replication/client/io/composed.hpp"
#include "replication/client/io/session.hpp"
#include "replication/model/lock_holder.hpp"
#include "replication/model/lock_waiter.hpp"

namespace artillery::replication {
namespace {

/// A holder reads the clock at least this often.
constexpr duration session_check_interval = std::chrono::seconds{1};

/// Runs a `lock_waiter` until it has ended, has left the queue, and has released a lock that its caller did not get.
/// The next call of the session for this key begins only then. Otherwise it could return the lock that is released.
class lock_wait final : public composed, public end_notice::listener {
public:
  lock_wait(const std::shared_ptr<chain_access>& chain, const bytes& key, bytes value, const session_binding& holder,
            after_cancel what, detail::completion<object_operations::lock_signature> done)
      : composed{chain},
        after_cancel_{what},
        key_{key.text()},
        locks_{holder.locks()},
        waiter_{key, std::move(value), holder.id()},
        done_{std::move(done)},
        timer_{executor()} {}

  ~lock_wait() override {
    if (successor_ != nullptr)
      detail::post_task(successor_->executor(), detail::task::of([next = successor_] { next->begin(); }));
    const std::lock_guard guard{locks_->mutex};
    const auto newest = locks_->newest_calls.find(key_);
    if (newest != locks_->newest_calls.end() && newest->second.expired()) locks_->newest_calls.erase(newest);
  }

  void start(chain_access& chain) {
    const auto self = std::static_pointer_cast<lock_wait>(shared_from_this());
    chain.ending().add(self);
    done_.on_cancel(self, [](lock_wait& own) {
      if (own.done_) own.undo();
    });
    std::unique_lock guard{locks_->mutex};
    const auto earlier = std::exchange(locks_->newest_calls[key_], self).lock();
    guard.unlock();
    if (earlier == nullptr) return on_strand([this] { begin(); });
    static_cast<lock_wait&>(*earlier).successor_ = self;
  }

  void on_chain_ended(std::error_code error) override {
    detail::post_task(executor(), detail::task::of([this, alive = shared_from_this(), error] {
                        waiter_.give_up(error);
                        advance();
                      }));
  }

private:
  void begin() {
    std::unique_lock guard{locks_->mutex};
    held_before_ = locks_->highest_token;
    guard.unlock();
    advance();
  }

  void undo() {
    waiter_.give_up(asio::error::operation_aborted);
    if (after_cancel_ == after_cancel::release_lock) waiter_.undo(held_before_);
    advance();
  }

  void advance() {
    const time_point now = clock::now();
    if (auto next = waiter_.next_request(now)) std::visit([this](auto& each) { run(std::move(each)); }, *next);
    if (auto next = waiter_.next_watch()) watch_for(std::move(*next));
    timer_.cancel();
    if (const auto deadline = waiter_.next_deadline()) {
      timer_.expires_after(*deadline - now);
      timer_.async_wait([this, alive = shared_from_this()](std::error_code error) {
        if (!error) advance();
      });
    }
    if (const auto& how = waiter_.ended(); how && done_) end(*how);
  }

  void end(const lock_waiter::ending& how) {
    {
      const std::lock_guard guard{locks_->mutex};
      locks_->highest_token = std::max(locks_->highest_token, how.token.seq);
    }
    done_(how.error, how.token, [this, alive = shared_from_this()](bool is_delivered) {
      if (!is_delivered) on_strand([this] { undo(); });
    });
    watch_cancellation_.emit(asio::cancellation_type::all);
  }

  void run(query asked) {
    ask(std::move(asked), strong, {}, [this](std::error_code error, const query_result& result) {
      waiter_.on_read(error, result.found, clock::now());
      advance();
    });
  }

  void run(transaction changes) {
    send(std::move(changes), {}, [this](std::error_code error, const plan_answer& answer) {
      waiter_.on_write(error, answer.result, clock::now());
      advance();
    });
  }

  void watch_for(query asked) {
    const auto then = [this](std::error_code error, const query_result& result) {
      waiter_.on_watch(error, result, clock::now());
      advance();
    };
    ask(std::move(asked), strong, read_options{poll_timeout}, then, watch_cancellation_.slot());
  }

  const after_cancel after_cancel_;
  const std::string key_;
  const std::shared_ptr<session_locks> locks_;
  std::shared_ptr<lock_wait> successor_;  // set once, and read only by the destructor
  std::uint64_t held_before_ = 0;
  lock_waiter waiter_;
  detail::acquisition<version> done_;
  asio::steady_timer timer_;
  asio::cancellation_signal watch_cancellation_;
};

/// Runs a `lock_holder` until it reports the loss.
class lock_observer final : public composed {
public:
  lock_observer(const std::shared_ptr<chain_access>& chain, lock_holder holder,
                const std::shared_ptr<session_binding>& session,
                detail::completion<object_operations::lock_loss_signature> done)
      : composed{chain}, holder_{std::move(holder)}, session_{session}, done_{std::move(done)}, timer_{executor()} {}

  void start() {
    on_cancel(done_.slot(), [this] { end(asio::error::operation_aborted); });
    on_strand([this] {
      if (!done_) return;
      auto session_ended = [this, alive = shared_from_this()](std::error_code) { advance(); };
      if (const auto session = session_.lock())
        session->wait({asio::bind_cancellation_slot(wait_cancellation_.slot(), std::move(session_ended)), executor()});
      advance();
    });
  }

private:
  void advance() {
    if (!done_) return;
    const time_point now = clock::now();
    const auto session = session_.lock();
    std::optional<query> next = holder_.advance(session ? session->open_until() : time_point::min(), now);
    if (holder_.loss()) return end({}, *holder_.loss());
    // The timer does not count the time for which the machine is suspended.
    timer_.expires_after(std::min(*holder_.next_deadline() - now, session_check_interval));
    timer_.async_wait([this, alive = shared_from_this()](std::error_code error) {
      if (!error) advance();
    });
    if (!next) return;
    const read_options options = next->what == query::kind::changes ? read_options{poll_timeout} : read_options{};
    const auto then = [this](std::error_code error, const query_result& result) {
      // The node or client has ended. The session would notice that only at its next renewal.
      if (error == errc::not_running || error == asio::error::operation_aborted)
        return end({}, {lock_loss::reason::session_ended, clock::now()});
      holder_.on_answer(error, result, clock::now());
      advance();
    };
    ask(std::move(*next), strong, options, then, query_cancellation_.slot());
  }

  void end(std::error_code error, const lock_loss& loss = {}) {
    done_(error, loss);
    timer_.cancel();
    wait_cancellation_.emit(asio::cancellation_type::all);
    query_cancellation_.emit(asio::cancellation_type::all);
  }

  lock_holder holder_;
  const std::weak_ptr<session_binding> session_;  // it owns a handler that owns this object
  detail::completion<object_operations::lock_loss_signature> done_;
  asio::steady_timer timer_;
  asio::cancellation_signal wait_cancellation_;
  asio::cancellation_signal query_cancellation_;
};

}  // namespace

void object_call_detail::start_lock(access chain, bytes key, bytes value, std::shared_ptr<session_binding> holder,
                                    completion_with<version> when_over) {
  wait_for_lock(chain, key, std::move(value), holder.get(), after_cancel::release_lock, std::move(when_over));
}

void wait_for_lock(const std::shared_ptr<chain_access>& chain, const bytes& key, bytes value,
                   const session_binding* holder, after_cancel what,
                   detail::completion<object_operations::lock_signature> when_over) {
  if (holder == nullptr) return when_over(errc::session_ended, {});
  transaction taking;
  taking.if_absent(key).put(key, value, ends_with(holder->id()));
  if (const objection why = check_transaction(taking, chain->value_size_max())) return when_over(why.error, {});
  const auto one = narrowed(chain, key_range::only(key));
  std::make_shared<lock_wait>(one, key, std::move(value), *holder, what, std::move(when_over))->start(*one);
}

void object_call_detail::start_wait_lock_lost(access chain, bytes key, const version& fence,
                                              std::shared_ptr<session_binding> holder, duration grace,
                                              completion_with<lock_loss> when_over) {
  if (check_query({.keys = {key}}) || grace < duration{0}) return when_over(errc::invalid_argument, {});
  if (holder == nullptr) return when_over({}, {lock_loss::reason::session_ended, clock::now()});
  if (grace > holder->time_to_live() / 2) return when_over(errc::invalid_argument, {});
  if (grace > duration{0}) holder->renew_often();
  const auto one = narrowed(chain, key_range::only(key));
  lock_holder decisions{std::move(key), fence, holder->id(), grace};
  std::make_shared<lock_observer>(one, std::move(decisions), holder, std::move(when_over))->start();
}

}  // namespace artillery::replication

// A lock is an object that ends with its holder's session.
#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "artillery/replication/object_operations.hpp"
#include "replication/model/lock_holder.hpp"
#include "replication/model/reserved.hpp"
#include "replication/operations/composed_binding.hpp"
#include "replication/operations/session_binding.hpp"

namespace artillery::replication {
namespace {

/// A waiting caller checks this often whether its own session still exists.
constexpr duration session_check_interval = std::chrono::seconds{1};

class lock_attempts final : public composed {
public:
  lock_attempts(const std::shared_ptr<chain_access>& chain, bytes key, transaction taking, session_id holder,
                detail::completion<object_operations::lock_signature> done)
      : composed{chain},
        key_{std::move(key)},
        taking_{std::move(taking)},
        holder_{holder},
        done_{std::move(done)},
        timer_{executor()} {}

  void start() {
    on_cancel(done_.slot(), [this] { end(asio::error::operation_aborted); });
    on_strand([this] {
      check_session_later();
      take();
    });
  }

private:
  /// Ends the call unless the error passes by itself. Returns whether the call has ended.
  bool has_ended(std::error_code error) {
    const bool passes = error == errc::timed_out || error == errc::outcome_unknown || error == errc::compacted ||
                        error == errc::future_version;
    if (error && !passes) end(error);
    return !done_;
  }

  void take() {
    send(taking_, {}, [this](std::error_code error, const plan_answer& answer) {
      if (has_ended(error)) return;
      if (!error && answer.result.applied) return end({}, answer.result.version);
      look();
    });
  }

  /// Also finds out whether an attempt with an unknown outcome has taken the lock.
  void look() {
    ask({.keys = {key_}}, strong, {}, [this](std::error_code error, const query_result& result) {
      if (has_ended(error)) return;
      if (error || result.found.objects.empty()) return look();
      const entry& lock = result.found.objects.front();
      if (!lock.found()) return take();
      if (lock.session == holder_) return end({}, lock.version);
      wait_after(result.found.as_of);
    });
  }

  void wait_after(const version& position) {
    const auto then = [this](std::error_code error, const query_result& result) {
      if (has_ended(error)) return;
      if (error == errc::compacted) {  // the replicas may keep no history at all
        looks_later_ = true;
        return;
      }
      if (!error && result.changes.empty()) return wait_after(result.found.as_of);
      if (!error && !result.changes.back().value) return take();
      look();
    };
    ask({.what = query::kind::changes, .range = key_range::only(key_), .after = position}, strong,
        read_options{poll_timeout}, then, cancellation_.slot());
  }

  void check_session_later() {
    timer_.expires_after(session_check_interval);
    timer_.async_wait([this, alive = shared_from_this()](std::error_code) {
      if (!done_) return;
      if (std::exchange(looks_later_, false)) look();
      ask({.keys = {session_key(holder_)}}, strong, {}, [this](std::error_code error, const query_result& result) {
        if (has_ended(error)) return;
        const auto is_found = [](const entry& each) { return each.found(); };
        if (!error && std::none_of(result.found.objects.begin(), result.found.objects.end(), is_found))
          return end(errc::session_ended);
        check_session_later();
      });
    });
  }

  void end(std::error_code error, const version& token = {}) {
    done_(error, token);
    timer_.cancel();
    cancellation_.emit(asio::cancellation_type::all);
  }

  const bytes key_;
  const write_plan taking_;
  const session_id holder_;
  detail::completion<object_operations::lock_signature> done_;
  asio::steady_timer timer_;
  asio::cancellation_signal cancellation_;
  bool looks_later_ = false;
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

void object_operations::start_lock(access chain, bytes key, bytes value, session_id holder,
                                   completion_for<lock_signature> when_over) {
  if (holder == session_id::none) return when_over(errc::session_ended, {});
  transaction taking;
  taking.if_absent(key).put(key, std::move(value), ends_with(holder));
  if (const objection why = check_transaction(taking, chain->value_size_max())) return when_over(why.error, {});
  std::make_shared<lock_attempts>(chain, std::move(key), std::move(taking), holder, std::move(when_over))->start();
}

void object_operations::start_wait_lock_lost(access chain, bytes key, const version& fence,
                                             std::shared_ptr<session_binding> holder, duration grace,
                                             completion_for<lock_loss_signature> when_over) {
  if (check_query({.keys = {key}}) || grace < duration{0}) return when_over(errc::invalid_argument, {});
  if (holder == nullptr) return when_over({}, {lock_loss::reason::session_ended, clock::now()});
  if (grace > holder->time_to_live() / 2) return when_over(errc::invalid_argument, {});
  if (grace > duration{0}) holder->renew_often();
  lock_holder decisions{std::move(key), fence, holder->id(), grace};
  std::make_shared<lock_observer>(chain, std::move(decisions), holder, std::move(when_over))->start();
}

}  // namespace artillery::replication

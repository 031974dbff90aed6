// `async_acquire_lock`, and the `held_lock` that it returns.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <utility>

#include "artillery/replication/object_operations.hpp"
#include "replication/client/io/composed.hpp"
#include "replication/client/io/session.hpp"
#include "replication/model/lock_acquisition.hpp"

namespace artillery::replication {

/// Runs a `lock_acquisition`.
class lock_acquirer final : public composed {
public:
  lock_acquirer(const std::shared_ptr<chain_access>& chain, bytes key, bytes value, const lock_options& options,
                object_call_detail::completion_with<held_lock> done)
      : composed{chain},
        options_{options},
        value_{std::move(value)},
        decisions_{options, clock::now()},
        done_{std::move(done)},
        timer_{executor()} {
    result_.executor_ = user_executor();
    result_.key_ = std::move(key);
    result_.grace_ = options.grace();
  }

  void start(std::size_t value_size_max) {
    if (objection why = check_arguments(value_size_max)) {
      result_.problem_ = std::move(why.text);
      return complete(why.error);
    }
    done_.on_cancel(shared_from_this(), [this](composed&) {
      decisions_.give_up(asio::error::operation_aborted);
      advance();
    });
    on_strand([this] { advance(); });
  }

private:
  using answer = lock_acquisition::answer;
  using step = lock_acquisition::step;

  [[nodiscard]] objection check_arguments(std::size_t value_size_max) const {
    const duration time_to_live = options_.time_to_live();
    if (time_to_live < session_options::time_to_live_min || time_to_live > lifetime::time_max)
      return {errc::invalid_argument, "invalid time to live of a lock: expected 100 ms to 100 years"};
    if (options_.grace() < duration{0} || options_.grace() > time_to_live / 2)
      return {errc::invalid_argument, "invalid grace of a lock: expected 0 to half of the time to live"};
    if (options_.timeout() <= duration{0})
      return {errc::invalid_argument, "invalid timeout of a lock: expected a time above 0; a try-lock has a wait of 0"};
    constexpr session_id any_session{1};
    return check_transaction(taking(any_session), value_size_max);
  }

  [[nodiscard]] transaction taking(session_id holder) const {
    return transaction{}.if_absent(result_.key_).put(result_.key_, value_, ends_with(holder));
  }

  void advance() {
    if (!done_) return;
    const time_point now = clock::now();
    const auto to = chain();
    if (to == nullptr) decisions_.give_up(asio::error::operation_aborted);
    if (const auto next = decisions_.advance(now)) run(to, *next);
    if (const auto& how = decisions_.ended()) return end(*how);
    const auto deadline = decisions_.next_deadline();
    if (!deadline) return;
    timer_.expires_after(*deadline - now);
    timer_.async_wait([this, alive = shared_from_this()](std::error_code error) {
      if (!error) advance();
    });
  }

  /// Returns the completion of the present step. `read(error, results...)` returns its answer.
  template <class... Results, class Read>
  detail::completion<void(std::error_code, Results...)> then(Read read) {
    auto ended = [this, alive = shared_from_this(), number = steps_, read](std::error_code error, Results... results) {
      if (number != steps_) return;
      result_.problem_.clear();
      answer got = read(error, std::move(results)...);
      got.open_until = result_.session_.open_until();
      decisions_.on_answer(got, clock::now());
      advance();
    };
    return {asio::bind_cancellation_slot(step_cancellation_.slot(), std::move(ended)), executor()};
  }

  void run(const std::shared_ptr<chain_access>& to, const lock_acquisition::request& next) {
    namespace calls = object_call_detail;
    cancel_step();
    const session_id holder = result_.session_.id();
    const auto opened = [this](std::error_code error, client_session session) {
      result_.session_ = std::move(session);
      return answer{error};
    };
    const auto waited = [](std::error_code error, const version& token) { return answer{error, token}; };
    const auto taken = [this](std::error_code error, transaction_result written) {
      result_.problem_ = std::move(written.problem);
      return answer{error, written.succeeded ? written.version : version{}};
    };
    const auto checked = [this, holder](std::error_code error, objects_result found) {
      result_.problem_ = std::move(found.problem);
      if (error || found.objects.empty()) return answer{error ? error : errc::timed_out};
      const entry& lock = found.objects.front();
      return answer{{}, lock.found() && lock.session == holder ? lock.version : version{}, !lock.found()};
    };
    switch (next.what) {
      case step::open_session:
        return calls::start_open_session(to, session_options{options_.time_to_live()}.ends_with(options_.member()),
                                         then<client_session>(opened));
      case step::wait:  // a check that follows it may find the lock taken, and return it
        return wait_for_lock(to, result_.key_, value_, result_.session_.binding_.get(), after_cancel::keep_lock,
                             then<version>(waited));
      case step::take:
        return calls::start_transact(to, taking(holder), write_options{next.timeout}, then<transaction_result>(taken));
      case step::check:
        return calls::start_read_keys(to, {result_.key_}, strong, read_options{next.timeout},
                                      then<objects_result>(checked));
      case step::close_session: return close_session(then<>([](std::error_code error) { return answer{error}; }));
    }
  }

  void cancel_step() {
    ++steps_;
    step_cancellation_.emit(asio::cancellation_type::all);
    step_cancellation_.slot().clear();
  }

  void close_session(session_binding::done when_closed) const {
    held_lock::start_release(result_.session_.binding_, std::move(when_closed));
  }

  void end(const lock_acquisition::ending& how) {
    cancel_step();
    timer_.cancel();
    result_.token_ = how.token;
    if (how.token.is_none()) close_session({});
    // The handler may run on another context, after that of the session has ended.
    if (how.error == asio::error::operation_aborted) result_.session_ = {};
    complete(how.error);
  }

  /// A result that is not delivered releases the lock in its destructor.
  void complete(std::error_code error) {
    done_(error, std::move(result_), [](bool /*is_delivered*/) {});
  }

  const lock_options options_;
  const bytes value_;
  lock_acquisition decisions_;
  held_lock result_;
  detail::acquisition<held_lock> done_;
  asio::steady_timer timer_;
  asio::cancellation_signal step_cancellation_;
  std::uint64_t steps_ = 0;  // identifies the step whose result is expected
};

void object_call_detail::start_acquire_lock(access chain, bytes key, bytes value, const lock_options& options,
                                            completion_with<held_lock> when_over) {
  const auto one = narrowed(chain, key_range::only(key));
  std::make_shared<lock_acquirer>(one, std::move(key), std::move(value), options, std::move(when_over))
      ->start(one->value_size_max());
}

void held_lock::start_wait_lost(const std::shared_ptr<session_binding>& holder, const bytes& name, const version& fence,
                                duration grace, loss_completion done) {
  const auto chain = holder == nullptr || fence.is_none() ? nullptr : holder->chain();
  if (chain == nullptr) return done({}, {lock_loss::reason::session_ended, clock::now()});
  object_call_detail::start_wait_lock_lost(chain, name, fence, holder, grace, std::move(done));
}

void held_lock::start_release(const std::shared_ptr<session_binding>& holder,
                              detail::completion<void(std::error_code)> done) {
  if (holder == nullptr) return done({});
  holder->close(std::move(done));
}

}  // namespace artillery::replication

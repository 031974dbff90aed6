#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <asio/multiple_exceptions.hpp>
#include <exception>
#include <optional>
#include <utility>

#include "artillery/replication/held_lock.hpp"
#include "net/driver.hpp"
#include "replication/client/io/session.hpp"

namespace artillery::replication {

/// Implements `held_lock::async_hold`. It shares its strand with the work, so it can cancel that safely.
class locked_work final : public std::enable_shared_from_this<locked_work> {
public:
  locked_work(const asio::any_io_executor& on, std::weak_ptr<session_binding> session,
              detail::completion<held_lock::hold_signature> done)
      : strand_{on}, session_{std::move(session)}, done_{std::move(done)} {}

  [[nodiscard]] const net::strand& executor() const noexcept { return strand_; }

  void start(const bytes& key, const version& token, duration grace, const held_lock::work_starter& start_work) {
    // The session owns this handler, and the work owns this object.
    auto lost = [weak = weak_from_this()](std::error_code error, const lock_loss& loss) {
      const auto self = weak.lock();
      if (error || self == nullptr || !self->is_working_) return;
      self->loss_ = loss;
      self->cancel_work();
    };
    held_lock::start_wait_lost(session_.lock(), key, token, grace,
                               {asio::bind_cancellation_slot(stop_watch_.slot(), std::move(lost)), strand_});
    const auto ended = [self = shared_from_this()](const std::exception_ptr& thrown) { self->release(thrown); };
    start_work(strand_, held_lock::work_handler{stop_work_.slot(), ended});
  }

  void cancel_work() {
    if (is_working_) stop_work_.emit(asio::cancellation_type::all);
  }

private:
  [[nodiscard]] static bool is_cancellation(const std::exception_ptr& thrown) {
    try {
      std::rethrow_exception(thrown);
    } catch (const asio::multiple_exceptions& several) {  // the work was in a `||` or `&&`
      return is_cancellation(several.first_exception());
    } catch (const std::system_error& error) {
      return error.code() == asio::error::operation_aborted;
    } catch (...) {
      return false;
    }
  }

  void release(std::exception_ptr thrown) {
    is_working_ = false;
    stop_watch_.emit(asio::cancellation_type::all);
    if (thrown && loss_ && is_cancellation(thrown)) thrown = nullptr;
    auto released = [self = shared_from_this(), thrown](std::error_code error) {
      const bool fails = error && !thrown && !self->loss_;
      self->done_(fails ? std::make_exception_ptr(std::system_error{error, "releasing the lock"}) : thrown,
                  self->loss_);
    };
    held_lock::start_release(session_.lock(), {std::move(released), strand_});
  }

  const net::strand strand_;
  const std::weak_ptr<session_binding> session_;  // the work may be on a context that outlives that of the session
  detail::completion<held_lock::hold_signature> done_;
  asio::cancellation_signal stop_work_;
  asio::cancellation_signal stop_watch_;
  bool is_working_ = true;
  std::optional<lock_loss> loss_;
};

void held_lock::hold_initiation::begin(const asio::any_io_executor& on, work_starter start,
                                       detail::completion<hold_signature> done) const {
  if (holder == nullptr || fence.is_none() || !holder->is_open())
    return done(nullptr, lock_loss{lock_loss::reason::session_ended, clock::now()});
  const asio::cancellation_slot slot = done.slot();
  const auto work = std::make_shared<locked_work>(on, holder, std::move(done));
  detail::on_cancel(slot, work, [](locked_work& self) { self.cancel_work(); });
  net::submit(work, [name = name, fence = fence, grace = grace, start = std::move(start)](locked_work& self) {
    self.start(name, fence, grace, start);
  });
}

}  // namespace artillery::replication

#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <atomic>
#include <mutex>
#include <utility>

#include "artillery/replication/object_operations.hpp"
#include "replication/operations/composed_binding.hpp"

namespace artillery::replication {

/// The implementation behind a `watch`: it asks for the changes after its position until there are some.
class watch_binding final : public composed {
public:
  watch_binding(const std::shared_ptr<chain_access>& chain, key_range range, const version& after, const routing& where)
      : composed{chain}, range_{std::move(range)}, where_{where}, position_{after} {}

  void next(detail::completion<changes_signature> done) {
    const std::uint64_t number = ++calls_;
    on_cancel(done.slot(), [this, number] {
      if (number == waiting_call_) cancel();
    });
    on_strand([this, number, done = std::move(done)]() mutable {
      if (done_) return done(errc::already_running, {{}, position()});
      done_ = std::move(done);
      waiting_call_ = number;
      is_cancelled_ = false;
      has_timed_out_ = false;
      poll(where_);
    });
  }

  /// The call ends only when its query does, since that may bring changes.
  void cancel() {
    is_cancelled_ = true;
    if (done_) cancellation_.emit(asio::cancellation_type::all);
  }

  [[nodiscard]] version position() const {
    const std::lock_guard guard{mutex_};
    return position_;
  }

private:
  void poll(const routing& where) {
    ask(
        {.what = query::kind::changes, .range = range_, .after = position()}, strong,
        read_options{poll_timeout}.where(where),
        [this](std::error_code error, query_result result) { polled(error, std::move(result)); }, cancellation_.slot());
  }

  void polled(std::error_code error, query_result result) {
    // A query that was sent again after a lost link is held anew, and may time out on a healthy chain.
    if (error == errc::timed_out && !is_cancelled_ && !std::exchange(has_timed_out_, true)) return poll(where_);
    if (!error) has_timed_out_ = false;
    // The selected replica lacks these changes. The head may have them.
    const bool asks_head = error == errc::not_head;
    if (error && !asks_head) return done_(error, {{}, error == errc::compacted ? result.found.as_of : position()});
    if (!asks_head) {
      const std::lock_guard guard{mutex_};
      position_ = result.found.as_of;
    }
    if (!result.changes.empty()) return done_({}, {std::move(result.changes), position()});
    if (is_cancelled_) return done_(asio::error::operation_aborted, {{}, position()});
    poll(asks_head ? routing::any() : where_);
  }

  const key_range range_;
  const routing where_;
  std::atomic<std::uint64_t> calls_{0};
  mutable std::mutex mutex_;
  version position_;  // under the mutex

  detail::completion<changes_signature> done_;
  std::uint64_t waiting_call_ = 0;
  bool is_cancelled_ = false;
  bool has_timed_out_ = false;  // the last query
  asio::cancellation_signal cancellation_;
};

watch& watch::operator=(watch&& other) noexcept {
  watch moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

watch::~watch() {
  if (binding_) binding_->on_strand([&self = *binding_] { self.cancel(); });
}

version watch::position() const {
  return binding_ ? binding_->position() : version{};
}

const asio::any_io_executor& watch::get_executor() const noexcept {
  return binding_->user_executor();
}

void watch::start_next(const std::shared_ptr<watch_binding>& self, detail::completion<changes_signature> done) {
  self->next(std::move(done));
}

replication::watch object_operations::watch(key_range range, const version& after, const routing& where) const {
  return replication::watch{std::make_shared<watch_binding>(access_, std::move(range), after, where)};
}

/// A strong read of no objects returns the position after which all later writes come.
void object_operations::start_watch(access chain, key_range range, completion_for<watch_signature> when_over) {
  if (const objection why = check_range(range)) return when_over(why.error, {});
  const asio::cancellation_slot slot = when_over.slot();
  auto ended = [weak = std::weak_ptr{chain}, range = std::move(range), when_over = std::move(when_over)](
                   std::error_code error, const query_result& now) mutable {
    const auto alive = weak.lock();
    if (error || alive == nullptr) return when_over(error ? error : make_error_code(errc::not_running), {});
    when_over({}, replication::watch{std::make_shared<watch_binding>(alive, range, now.found.as_of, routing{})});
  };
  chain->run_query(std::make_shared<query>(), strong, {},
                   {asio::bind_cancellation_slot(slot, std::move(ended)), chain->access_executor()});
}

}  // namespace artillery::replication

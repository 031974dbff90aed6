// A lock is an object that ends with its holder's session.
#include <algorithm>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "artillery/replication/object_operations.hpp"
#include "replication/model/reserved.hpp"
#include "replication/operations/composed_binding.hpp"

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

}  // namespace

void object_operations::start_lock(access chain, bytes key, bytes value, session_id holder,
                                   completion_for<lock_signature> when_over) {
  if (holder == session_id::none) return when_over(errc::session_ended, {});
  transaction taking;
  taking.if_absent(key).put(key, std::move(value), ends_with(holder));
  if (const objection why = check_transaction(taking, chain->value_size_max())) return when_over(why.error, {});
  std::make_shared<lock_attempts>(chain, std::move(key), std::move(taking), holder, std::move(when_over))->start();
}

}  // namespace artillery::replication

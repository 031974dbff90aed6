#pragma once

#include <algorithm>
#include <asio/error.hpp>
#include <cstddef>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication.hpp"
#include "replication/client/io/chain_access.hpp"
#include "replication/core_effects.hpp"
#include "replication/io/inbox.hpp"
#include "replication/io/pending.hpp"

namespace artillery::replication {

/// The reads and queries of this process that need the core, from the call to the answer. Any thread may call `put`.
/// Call all other functions on the strand.
class pending_reads {
public:
  struct call {
    request_id number = 0;
    bytes key;
    consistency level;
    session_token after;
    duration timeout{};
    detail::completion<read_signature> done;
    std::shared_ptr<const query> asked{};  // with `query_done`, instead of `key` and `done`
    detail::completion<query_signature> query_done{};

    void fail(std::error_code why) {
      done(why, {});
      query_done(why, {});
    }
  };

  explicit pending_reads(std::size_t calls_max) : inbox_{calls_max} {}

  /// Queues the call, or fails it with `errc::busy`. Returns true if the caller must post a handler for `take`.
  [[nodiscard]] bool put(call& asked) {
    const auto taken = inbox_.put(asked);
    if (taken == inbox<call>::taken::full) asked.fail(errc::busy);
    return taken == inbox<call>::taken::first;
  }

  /// Passes all queued calls to `begin`, as one vector. They then wait for their answers. After `close`, they fail.
  template <class Begin>
  void take(Begin begin) {
    inbox_.take(taken_);
    for (call& each : taken_) {
      if (is_closed_) {
        each.fail(errc::not_running);
      } else if (each.asked) {
        queries_.add(each.number, std::move(each.query_done));
      } else {
        reads_.add(each.number, std::move(each.done));
      }
    }
    if (!is_closed_) begin(taken_);
    taken_.clear();
  }

  /// Completes a read, or fails a query. Has no effect if the call has ended.
  void answer(request_id request, std::error_code error, const read_result& result) {
    if (auto done = reads_.take(request)) return done(error, result);
    queries_.take(request)(error, {});
  }

  void answer_query(request_id request, query_result&& result) { queries_.take(request)({}, std::move(result)); }

  /// Fails the call at once. Returns true if the caller must post a handler for `take_cancelled`.
  [[nodiscard]] bool cancel(request_id request) {
    cancelled_.push_back(request);
    const bool is_first = cancelled_.size() == 1;
    answer(request, asio::error::operation_aborted, {});
    return is_first;
  }
  /// Returns the calls that the core can forget, in ascending order.
  [[nodiscard]] std::vector<request_id> take_cancelled() {
    std::sort(cancelled_.begin(), cancelled_.end());
    return std::exchange(cancelled_, {});
  }

  void close(std::error_code why) {
    is_closed_ = true;
    reads_.complete_all(why, read_result{});
    queries_.complete_all(why, query_result{});
  }

private:
  inbox<call> inbox_;
  std::vector<call> taken_;  // reused memory
  std::vector<request_id> cancelled_;
  pending_operations<read_signature> reads_;
  pending_operations<query_signature> queries_;
  bool is_closed_ = false;
};

}  // namespace artillery::replication

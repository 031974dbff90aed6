#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include <asio/error.hpp>
#include <map>
#include "artillery/replication/replicated_log.hpp"
#include "log/append/term_entries.hpp"
#include "log/log_effects.hpp"
#include "log/status_change.hpp"
#include "replication/interface/known_node.hpp"
#include "replication/io/pending.hpp"

// The user's calls of a log, on their way to the core and back.

namespace artillery::replication::machines {

struct submit_call {
  bytes entry;
  entry_condition condition;
  detail::completion<submit_signature> done;
  void fail(std::error_code why) { done(why, {}); }
};
struct lead_call {
  detail::completion<index_signature> done;
  void fail(std::error_code why) { done(why, 0); }
};
struct deposed_call {
  std::uint64_t term = 0;
  detail::completion<void(std::error_code)> done;
  void fail(std::error_code why) { done(why); }
};
struct resign_call {
  std::uint64_t term = 0;
  node_id successor;
  detail::completion<void(std::error_code)> done;
  void fail(std::error_code why) { done(why); }
};
struct barrier_call {
  detail::completion<index_signature> done;
  std::optional<std::uint64_t> index{};  ///< of `async_wait_applied`
  void fail(std::error_code why) { done(why, 0); }
};
struct snapshot_call {
  detail::completion<index_signature> done;
  void fail(std::error_code why) { done(why, 0); }
};
struct status_call {
  std::unique_ptr<log_status> known;  // a pointer keeps the other calls small
  detail::completion<log_status_signature> done;
  void fail(std::error_code why) { done(why, known == nullptr ? log_status{} : *known); }
};
struct entries_call {
  std::uint64_t from = 0;
  std::size_t bytes_max = 0;
  detail::completion<entries_signature> done;
  void fail(std::error_code why) { done(why, {}); }
};
struct adopt_call {
  detail::completion<index_signature> done;
  void fail(std::error_code why) { done(why, 0); }
};
struct trim_call {
  std::uint64_t before = 0;
  detail::completion<void(std::error_code)> done;
  void fail(std::error_code why) { done(why); }
};
struct skip_entry_call {
  std::uint64_t index = 0;
  std::vector<known_node> members;
  detail::completion<skip_signature> done;
  void fail(std::error_code why) { done(why, why.message()); }
};

struct log_call {
  std::variant<submit_call, lead_call, deposed_call, resign_call, barrier_call, snapshot_call, entries_call,
               status_call, adopt_call, trim_call, skip_entry_call>
      what;
  duration timeout = default_timeout;
  ticket number = 0;

  void fail(std::error_code why) {
    std::visit([why](auto& each) { each.fail(why); }, what);
  }
};

/// The calls of one kind that the core has. Their answers are held until the driver has published the step's state.
template <class... Results>
class open_calls {
public:
  void add(ticket number, detail::completion<void(std::error_code, Results...)> done) {
    waiting_.add(number, std::move(done));
  }
  /// No effect if there is no such call.
  void answer(ticket number, std::error_code error, Results... results) {
    answers_.emplace_back(number, error, std::move(results)...);
  }
  void fail(ticket number, std::error_code why) { answer(number, why, Results{}...); }

  [[nodiscard]] bool has_answers() const noexcept { return !answers_.empty(); }

  /// Posts the handlers. `ended` replaces `errc::not_running`.
  void complete(std::error_code ended) {
    const auto post = [&](ticket number, std::error_code error, Results&... results) {
      waiting_.take(number)(error && error == errc::not_running ? ended : error, std::move(results)...);
    };
    for (auto& each : answers_) std::apply(post, each);
    answers_.clear();
  }
  void fail_all(std::error_code why) { waiting_.complete_all(why, Results{}...); }

private:
  pending_operations<void(std::error_code, Results...)> waiting_;
  std::vector<std::tuple<ticket, std::error_code, Results...>> answers_;
};

/// The open calls of `async_wait_status`.
class status_waits {
public:
  explicit status_waits(std::size_t waiting_max) noexcept : waiting_max_{waiting_max} {}

  void add(ticket number, status_call call) {
    if (waiting_.size() >= waiting_max_) return call.fail(errc::would_overflow);
    waiting_.emplace(number, std::move(call));
    is_due_ = true;
  }
  void cancel(ticket number) {
    if (auto found = waiting_.extract(number)) found.mapped().fail(asio::error::operation_aborted);
  }
  [[nodiscard]] bool empty() const noexcept { return waiting_.empty(); }
  void note(const status_stamp& now) noexcept {
    if (std::exchange(stamp_, now) != now) is_due_ = true;
  }
  /// Whether `update` is needed.
  [[nodiscard]] bool is_due() const noexcept { return is_due_; }

  void update(const log_status& now) {
    is_due_ = false;
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      const auto each = at++;
      if (is_status_change(*each->second.known, now)) waiting_.extract(each).mapped().done({}, now);
    }
  }
  /// The log has ended. A caller gets an error only if it knows the final status, or the handle is gone.
  void end(std::error_code why, const log_status& last) {
    if (why != asio::error::operation_aborted) update(last);
    for (auto& [number, each] : std::exchange(waiting_, {})) each.done(why, last);
  }

private:
  std::size_t waiting_max_;
  std::map<ticket, status_call> waiting_;
  status_stamp stamp_;
  bool is_due_ = false;
};

}  // namespace artillery::replication::machines

#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "replication/client/timeout_streak.hpp"
#include "replication/machines/log_effects.hpp"

namespace artillery::replication::machines {

/// The entries that were submitted at this node, from the call to the machine's result (L1), and its calls of `trim`.
class submissions {
public:
  void submit(ticket request, bytes entry, std::optional<time_point> deadline, const log_step& step);
  void trim(ticket request, log_append what, std::optional<time_point> deadline, const log_step& step);
  void cancel(ticket request);
  /// Sends at most so many of the waiting entries, unless an append is in flight. `what` lacks only them.
  void send(std::uint64_t count_max, log_append what, const log_step& step);
  /// Names the cause for which nothing is sent now.
  void hold(const char* cause) { delay_ = cause; }
  void appended(ticket which, const append_outcome& outcome, const log_step& step);
  /// A committed batch may arrive before the outcome of its append.
  void recognise(const batch& committed, const log_step& step);
  /// Keeps the machine's results for the entries from `first` on.
  void note_results(std::uint64_t first, std::vector<bytes> results);
  /// Completes the entries up to this one, with the results that were noted. `problem` explains a missing one.
  void complete(std::uint64_t index, const std::string& problem, const log_step& step);
  /// Completes the entries up to this one without a result.
  void skip_to(std::uint64_t index, const std::string& problem, const log_step& step);
  /// Ends the entries that were not sent.
  void refuse(std::error_code error, const std::string& problem, const log_step& step);
  /// `problem`: of this node.
  void expire(const std::string& problem, const log_step& step);
  void stop(const log_step& step);

  /// Returns the number of entries that could be sent now.
  [[nodiscard]] std::size_t sendable() const noexcept {
    return in_flight_ == 0 && unconfirmed_ == 0 ? waiting_.size() : 0;
  }
  /// Returns the index of the newest entry that is known to be appended, and not complete; otherwise 0.
  [[nodiscard]] std::uint64_t newest() const noexcept { return placed_.empty() ? 0 : placed_.back().index; }
  /// Returns the index before which this append trims the log; otherwise 0.
  [[nodiscard]] std::uint64_t trims_before(ticket which) const {
    return trims_.contains(which) ? trims_.at(which).before : 0;
  }
  [[nodiscard]] const timeout_streak& timeouts() const noexcept { return timeouts_; }

private:
  struct item {
    ticket request = 0;  // 0: answered
    bytes data;
    time_point deadline;
    std::uint64_t index = 0;
    std::optional<bytes> result{};
    std::string problem{};
    time_point asked_at{};
  };
  struct open_trim {
    ticket request = 0;
    std::uint64_t before = 0;
  };

  void place(std::uint64_t first, const log_step& step);
  void confirm(const append_outcome& outcome, const log_step& step);
  void lose_from(std::uint64_t index, const log_step& step);
  void drop_answered();
  void answer(item& one, std::error_code error, const std::string& problem, const log_step& step,
              std::optional<bytes> result = {});

  std::deque<item> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::deque<item> sent_;
  std::deque<item> placed_;
  ticket in_flight_ = 0;  // also the number of its origin
  // A chain below `replicas_min` commits what is in flight. So only the outcome of an append shows that it has its
  // copies.
  ticket unconfirmed_ = 0;              // an append that is committed, and has no outcome yet
  std::uint64_t unconfirmed_from_ = 0;  // its first index
  std::deque<item> held_;               // its entries that wait only for that outcome
  time_point sends_at_ = time_point::min();
  time_point sent_at_{};
  std::size_t expected_ = 0;  // entries that were sent or waited when the last append ended
  time_point expected_until_{};
  time_point expires_at_ = time_point::max();  // no deadline is earlier
  std::string delay_;                          // why entries wait
  std::map<ticket, open_trim> trims_;          // by their appends
  timeout_streak timeouts_;
};

}  // namespace artillery::replication::machines

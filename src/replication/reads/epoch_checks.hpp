#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/store.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"
#include "replication/model/query.hpp"
#include "replication/mutant.hpp"
#include "replication/reads/watermark_queries.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// A read whose answer was found. The answer is valid if the epoch in which it was found is still in force.
struct found_read {
  asker who;
  stored found;
  version counted;
  bool local = false;
  std::shared_ptr<const query_result> page{};  // of a query, instead of the three before
};

/// A backup, which waits like a read. No read has this request.
inline constexpr asker backup_asker{0, static_cast<std::uint64_t>(-1)};

/// R12: without clocks that can be trusted there are no leases. Instead, the authority is asked whether the epoch is
/// still in force. This happens after the last thing that an answer depends on, and for many reads at a time. A read
/// joins only a request that was not sent yet when the read's answer was found.
class epoch_checks {
public:
  [[nodiscard]] bool due() const noexcept { return asked_.empty() && !gathering_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return gathering_.size() + asked_.size(); }
  void join(found_read read) {
    const bool joins_sent = mutant(mutation::asks_before_reading) && !asked_.empty();
    (joins_sent ? asked_ : gathering_).push_back(std::move(read));
  }
  void asked(question_id id, time_point at) {
    asked_ = std::exchange(gathering_, {});
    id_ = id;
    asked_at_ = at;
    if (!unanswered_since_) unanswered_since_ = at;
  }
  /// When the request in flight was sent. Nothing if there is none.
  [[nodiscard]] std::optional<time_point> asked_at() const noexcept {
    return asked_.empty() ? std::nullopt : std::optional{asked_at_};
  }
  [[nodiscard]] bool awaits(question_id id) const noexcept { return id == id_ && !asked_.empty(); }
  /// Returns the reads of that request, if it is the one in flight.
  [[nodiscard]] std::vector<found_read> answered(question_id id) {
    if (id != id_) return {};
    unanswered_since_.reset();
    return std::exchange(asked_, {});
  }
  /// Whether no request has been answered for this long.
  [[nodiscard]] bool unanswered_for(duration time, time_point now) const noexcept {
    return unanswered_since_ && *unanswered_since_ + time <= now;
  }
  /// The request got no answer. Its reads join the next one, which is valid for them because it is sent later.
  void lost() {
    gathering_.insert(gathering_.begin(), std::make_move_iterator(asked_.begin()),
                      std::make_move_iterator(asked_.end()));
    asked_.clear();
  }
  /// Takes out all waiting reads.
  [[nodiscard]] std::vector<found_read> take_all() {
    lost();
    return std::exchange(gathering_, {});
  }
  [[nodiscard]] bool contains(const asker& who) const noexcept {
    const auto is_it = [&](const found_read& read) { return read.who == who; };
    return std::any_of(asked_.begin(), asked_.end(), is_it) || std::any_of(gathering_.begin(), gathering_.end(), is_it);
  }
  void cancel(own_requests which) {
    for (auto* reads : {&gathering_, &asked_}) {
      std::erase_if(*reads, [&](const found_read& read) { return which.contains(read.who); });
    }
  }
  void forget(std::uint64_t stream) {
    for (auto* reads : {&gathering_, &asked_}) {
      std::erase_if(*reads, [&](const found_read& read) { return read.who.stream == stream; });
    }
  }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(gathering_.size()).add(asked_.size()).add(asked_at(), now).add(unanswered_since_, now);
    for (const auto* reads : {&gathering_, &asked_}) {
      for (const found_read& read : *reads) {
        into.add(read.who.stream).add(read.who.request).add(read.found.version.epoch).add(read.found.version.seq);
      }
    }
  }

private:
  std::vector<found_read> gathering_;
  std::vector<found_read> asked_;
  question_id id_ = 0;
  time_point asked_at_{};
  std::optional<time_point> unanswered_since_;  // when the first request since the last answer was sent
};

}  // namespace artillery::replication

#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"
#include "replication/model/query.hpp"

namespace artillery::replication {

/// Requests of this process, in ascending order. Many are cancelled together, since that takes a pass over all reads.
struct own_requests {
  std::span<const std::uint64_t> numbers;

  [[nodiscard]] bool contains(const asker& who) const noexcept {
    return who.stream == 0 && std::binary_search(numbers.begin(), numbers.end(), who.request);
  }
};

/// A read that can be answered only with the tail's watermark.
struct waiting_read {
  asker who;
  bytes key;
  std::optional<time_point> deadline;    // for calls of this process; clients keep their own deadlines
  std::shared_ptr<const query> asked{};  // instead of `key`

  /// Whether it may wait beside this many others. A long list of keys may do so only beside a few.
  [[nodiscard]] bool fits_beside(std::size_t others, std::size_t bytes_max) const noexcept {
    if (!asked) return true;
    std::size_t size = 0;
    for (const bytes& each : asked->keys) size += each.size();
    return size <= key_size_max || others * size <= bytes_max;
  }
};

/// Queries to the tail, each for many reads (section 2.3 of the CRAQ paper). At most one is in flight. Reads that
/// arrive meanwhile share the next one. A read may join only a query that was not sent yet when the read arrived (R7).
/// The answer to an earlier query may be older than a write that was acknowledged before the read began.
class watermark_queries {
public:
  explicit watermark_queries(std::size_t waiting_max) : waiting_max_{waiting_max} {}

  /// Returns false if too many reads wait already. `others`: number of reads that wait for something else.
  [[nodiscard]] bool join(waiting_read read, std::size_t others = 0);

  [[nodiscard]] bool due() const noexcept { return asked_.empty() && !gathering_.empty(); }
  /// Moves the gathered reads to a new query and returns its number.
  [[nodiscard]] std::uint64_t ask();
  /// Returns the reads of that query, if it is the one in flight.
  [[nodiscard]] std::vector<waiting_read> answered(std::uint64_t question);
  /// The query in flight will not be answered. Its reads join the next one.
  void lost();

  /// Takes out all waiting reads, when their answers would no longer be valid.
  [[nodiscard]] std::vector<waiting_read> take_all();

  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return earliest_; }
  /// Takes out the reads whose deadline has passed.
  [[nodiscard]] std::vector<waiting_read> expire(time_point now);
  void cancel(own_requests which);
  void forget(std::uint64_t stream);
  [[nodiscard]] std::size_t size() const noexcept { return gathering_.size() + asked_.size(); }

  void hash(detail::state_hash& into, time_point now) const;

private:
  std::vector<waiting_read> gathering_;
  std::vector<waiting_read> asked_;
  std::uint64_t question_ = 0;
  std::size_t waiting_max_;
  std::optional<time_point> earliest_;  // no deadline is earlier than this
};

}  // namespace artillery::replication

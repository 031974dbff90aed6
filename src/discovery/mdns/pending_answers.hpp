#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "base/dns/dns_message.hpp"

namespace artillery::discovery {

/// Decides when records are multicast as answers (RFC 6762, sections 6 and 7): late enough that other answers and known
/// answers can make them needless, and not more than once a second.
class pending_answers {
public:
  struct answer {
    std::uint64_t link = 0;
    dns_record record;
    time_point due;
    std::optional<endpoint> asker;  ///< unset if several hosts asked
  };

  /// Schedules an answer for `due`. `urgent`: another host probes for the name, and must not wait for a second.
  void add(std::uint64_t link, const dns_record& record, const endpoint& asker, time_point now, time_point due,
           bool urgent);
  /// The host `asker` has this record already.
  void known(std::uint64_t link, const dns_record& record, const endpoint& asker);
  /// Another host sent the same record to all.
  void answered(std::uint64_t link, const dns_record& record);
  /// Notes that a record is multicast now.
  void sent(std::uint64_t link, const dns_record& record, time_point now);
  /// Returns true if this node sent such a record shortly before. Another host may reflect it to other links.
  [[nodiscard]] bool was_sent(const dns_record& record) const;
  /// Drops the answers about this name, since they have changed.
  void forget(const dns_name& instance);

  /// Removes and returns the answers that are due on one link; empty if there are none.
  [[nodiscard]] std::vector<answer> take_due(time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  std::vector<answer> waiting_;
  std::map<std::pair<std::uint64_t, std::string>, time_point> sent_;  // within the last seconds
};

/// Returns true if both describe the same fact.
[[nodiscard]] bool same_record(const dns_record& a, const dns_record& b) noexcept;

}  // namespace artillery::discovery

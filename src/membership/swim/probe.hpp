#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"
#include "base/random.hpp"
#include "membership/swim/member_table.hpp"

namespace artillery::membership {

/// Number of pings that this node runs for other members at a time. Further requests are counted and get a nack.
inline constexpr std::size_t relays_max = 256;
/// Number of single pings that wait for an answer, besides the regular probe: to a suspect, or to an address with a new
/// owner.
inline constexpr std::size_t checks_max = 64;

/// The order of probing: round robin over a shuffled list, so that each member is probed within a known time (SWIM,
/// section 4.3). New members are inserted at random places.
class probe_ring {
public:
  void add(member_row& row, detail::random& random);
  /// Must be called before the row is erased.
  void remove(member_row& row);
  /// The next present member; null if there is none.
  [[nodiscard]] const member_row* next(member_table& members, detail::random& random);

  void hash(detail::state_hash& into) const {
    into.add(order_.size()).add(position_);
    for (const node_id& id : order_) into.add(id);
  }

private:
  std::vector<node_id> order_;
  std::size_t position_ = 0;
};

/// The probe of the current interval.
struct probe {
  std::uint32_t sequence = 0;
  node_id target;
  std::uint32_t addressee = 0;
  std::uint64_t incarnation = 0;  ///< a higher one shows that the target is alive
  endpoint at;
  endpoint elsewhere;  ///< another address that is tried at the same time; not set: none
  time_point sent_at;
  time_point timeout_at;                  ///< then helpers are asked
  std::optional<time_point> given_up_at;  ///< the target refused a TCP connection: the helpers have until then
  bool asked = false;
  bool answered = false;
  bool timed = false;  ///< the ack to the ping itself has arrived
  std::vector<endpoint> helpers;
  std::vector<endpoint> silent_helpers;  ///< those that have sent no nack

  /// Returns true if the target itself answers from `from`.
  [[nodiscard]] bool is_direct(const endpoint& from) const noexcept {
    return from == at || (!elsewhere.is_none() && from == elsewhere);
  }
  /// Returns by how much the probe worsens local health if it ends now. If helpers send neither ack nor nack, this
  /// node's own messages may be lost (Lifeguard, section IV.A).
  [[nodiscard]] std::uint32_t health_penalty() const noexcept {
    if (answered) return 0;
    return helpers.empty() ? 1 : static_cast<std::uint32_t>(silent_helpers.size());
  }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(sequence).add(target).add(addressee).add(incarnation).add(at).add(elsewhere).add(timeout_at, now);
    into.add(asked).add(answered).add(silent_helpers.size()).add(helpers.size());
    into.add(sent_at, now).add(timed).add(given_up_at.has_value());
    if (given_up_at) into.add(*given_up_at, now);
    for (const endpoint& helper : helpers) into.add(helper);
    for (const endpoint& helper : silent_helpers) into.add(helper);
  }
};

/// A single ping, besides the regular probe. A missing answer has no consequences.
struct check {
  std::uint32_t sequence = 0;
  node_id target;
  std::uint32_t addressee = 0;
  endpoint at;
  bool farewell = false;   ///< it carried the claim that this node leaves
  std::uint64_t twin = 0;  ///< boot of a process that may run under the id of another one; 0: an ordinary ping
  bool is_old = false;     ///< of a twin: an interval has begun since
  endpoint twin_at = {};   ///< the twin has answered there, and the ping is to the known process
};

/// A ping to the known process of a member.
[[nodiscard]] inline check member_check(const member_row& row) noexcept {
  return {.target = row.key, .addressee = row.tag(), .at = row.at()};
}

/// A ping that shows whether another process of the member `id` than the known one still runs at `address`.
[[nodiscard]] inline check twin_check(const node_id& id, std::uint64_t boot, const endpoint& address) noexcept {
  return {.target = id, .addressee = address_tag(id, boot), .at = address, .twin = boot};
}

/// A ping run for another member.
struct relay {
  std::uint32_t sequence = 0;  ///< of our ping
  endpoint target;
  connection asker;
  std::uint32_t asker_sequence = 0;
  time_point nack_at;
  time_point ends_at;
  bool nacked = false;
};

}  // namespace artillery::membership

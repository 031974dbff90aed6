#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/swim/suspicion.hpp"

namespace artillery::membership {

/// How a claim arrived.
enum class claim_source : std::uint8_t {
  gossip,
  exchange,     ///< it may be old, so a failure in it is checked by a ping before it is accepted
  introduction  ///< the first exchange of a new member: not passed on either, since all other members know it
};

/// What a claim about another member means here.
struct ruling {
  enum class kind : std::uint8_t {
    ignore,   ///< it is old, forged or refused
    confirm,  ///< it has confirmed a suspicion, and is passed on
    contact,  ///< it lists a member as present that departed long ago; a ping lets that member refute
    insert,   ///< the member is unknown
    restart,  ///< it is about a later process under a known id
    update,   ///< it is a newer claim about the known process
    verify,   ///< likewise, but its failure counts only as a short suspicion, and the member gets a ping
    expel     ///< `config::accept` rejects the changed member; it still answers probes, so it must be declared failed
  };
  kind what = kind::ignore;
  member_row* row = nullptr;
  standing next = {};
};

/// The other members, and the rules by which claims change them: precedence, suspicion and tombstones (SWIM,
/// section 4.2). Reports each change to the application.
///
/// A claim takes three steps: `weigh`; then `insert`, `restart` or `update`; then `enter_state`. A member that has
/// become present gets `report_joined` before the last one.
class roster {
public:
  explicit roster(std::uint64_t hash_key) : members_{hash_key} {}

  /// Other parts keep their data about a member in its row. Only the roster changes standing and facts.
  [[nodiscard]] member_table& table() noexcept { return members_; }
  [[nodiscard]] const member_table& table() const noexcept { return members_; }

  // --- incoming claims ---
  struct transition {
    member_state before = member_state::alive;
    bool has_new_facts = false;
  };
  [[nodiscard]] ruling weigh(const claim& heard, claim_source how, const step_context& step);
  member_row& insert(const claim& heard, const standing& first, const step_context& step);
  void restart(member_row& row, const claim& heard, const step_context& step);
  [[nodiscard]] transition update(member_row& row, const standing& next, const claim& heard, const step_context& step);
  void report_joined(member_row& row, const step_context& step);
  /// Reports the member's new state, and starts the timeout of a suspect.
  void enter_state(member_row& row, transition change, short_name accuser, const step_context& step);
  /// Replaces the suspicion of a member by the short one of `ruling::kind::verify`.
  void shorten_suspicion(const member_row& row, short_name accuser, const step_context& step);
  /// True if `config::accept` accepts the sender, or is not set. Other senders get no information. A sender whose claim
  /// is older than the known one gets an answer, too: so it learns which claim it must overrule.
  [[nodiscard]] bool admits(const claim& sender, const config& settings) const;

  // --- outgoing claims ---
  [[nodiscard]] claim claim_about(const member_row& row, const step_context& step) const;
  /// The claim for other members about any id, including the own one. Returns none for an unknown member, and if the
  /// claim could add an unverified member to another list.
  [[nodiscard]] std::optional<claim> claim_to_spread(const node_id& id, const step_context& step) const;

  // --- timeouts ---
  /// Returns a suspect that has not refuted in time, or null.
  [[nodiscard]] member_row* expired_suspect(time_point now);
  struct reaped {
    std::vector<node_id> buried;     ///< keep their rows, but are no longer probed or passed on
    std::vector<node_id> forgotten;  ///< the caller must `erase` them
  };
  /// Returns the left and failed members whose tombstones have expired.
  [[nodiscard]] reaped reap(const step_context& step);
  void erase(const node_id& id) { members_.erase(id); }
  void schedule(const step_context& step);
  void add_deadlines(earliest_deadline& first) const noexcept {
    first.add(reap_at_);
    first.add(suspicions_.next_deadline());
  }
  void postpone(duration by) noexcept { suspicions_.postpone(by); }
  /// True once a tombstone has expired here, or an old one has arrived. An unknown member may then be a forgotten one.
  [[nodiscard]] bool may_have_forgotten() const noexcept { return may_have_forgotten_; }

  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  void check_invariants(const node_id& self, const config& settings) const;
  void hash(detail::state_hash& into, time_point now) const;

private:
  [[nodiscard]] ruling weigh_unknown(const claim& heard, claim_source how, const step_context& step) const;
  [[nodiscard]] bool wants_tombstone(const claim& heard, claim_source how, const config& settings) const;
  void date_departure(member_row& row, time_point since, const step_context& step);
  void begin_suspicion(const member_row& row, short_name accuser, bool verifies, const step_context& step);

  member_table members_;
  suspicions suspicions_;
  std::optional<time_point> reap_at_;
  bool may_have_forgotten_ = false;
  std::uint64_t revision_ = 0;  ///< influences no decision, and is not hashed
};

/// Returns this node's claim that a member, at its known incarnation, is in `state`.
[[nodiscard]] claim accusation_of(const member_row& row, member_state state, const local_member& self);

}  // namespace artillery::membership

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/indexed.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "membership/swim/round_trip.hpp"
#include "membership/transport/datagram_path.hpp"
#include "membership/transport/other_address.hpp"
#include "membership/transport/stream_path.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// Orders claims about one member. The later boot wins, then the higher incarnation, then left > failed > suspect >
/// alive (SWIM, section 4.2).
struct standing {
  std::uint64_t boot = 0;
  std::uint64_t incarnation = 0;
  member_state state = member_state::alive;

  friend constexpr auto operator<=>(const standing&, const standing&) noexcept = default;
};

/// Highest valid incarnation; a claim with a higher one is treated as forged. All members use the same limit, so a
/// member knows which claims about itself the others accept. Beyond it a member continues under its next boot, at
/// incarnation 0.
inline constexpr std::uint64_t incarnation_max = std::uint64_t{1} << 32U;

/// Largest accepted jump of a boot, above both the known boot and the boot of the receiver. A claim beyond it is
/// treated as forged: it would overrule the member's own claims over all its restarts. In microseconds this is 142
/// years. So a host whose clock starts at 1970 and hosts with correct clocks accept each other.
inline constexpr std::uint64_t boot_jump_max = std::uint64_t{1} << 52U;

/// For which events of a process this node accounts: see `unmet_senders`.
enum class owed_events : std::uint8_t {
  later,           ///< those after its start position, since it was there before this node
  all_if_running,  ///< it is said to have ended before this node came
  all,
};

struct member_row {
  node_id key;
  membership::standing standing;
  std::shared_ptr<const membership::facts> facts;
  time_point since;  ///< start of its present state; of a departure, as its claim dates it
  membership::round_trip round_trip = {};
  datagram_path path = {};
  other_address other = {};
  endpoint reached_at = {};  ///< where this node reaches the member; not set: at its published address
  stream_path streams = {};
  std::uint64_t sent_before = 0;   ///< number of events that this node had sent when it met the member
  bool announced = false;          ///< `joined` was reported to the application, and `failed` or `left` not yet
  bool introduced = false;         ///< `joined` was reported for this boot; events that arrive earlier are dropped
  bool due = false;                ///< the start position of its events is firm: it can only be lowered
  bool in_ring = false;            ///< it has a place in the probe ring
  bool buried = false;             ///< it failed so long ago that it is no longer reported, only contacted again
  bool shares_address = false;     ///< another process publishes its address, too
  std::uint8_t shared_claims = 0;  ///< number of its own claims while another process published its address
  std::uint64_t twin = 0;          ///< boot of another running process with this id; 0: none is known
  std::optional<time_point> twin_told_at = {};  ///< when that was last reported
  /// Other members must not learn of it from this node. If it is present, it has not answered since this node's long
  /// absence. Otherwise, it may have departed long before `since`.
  bool unverified = false;
  time_point unverified_since = {};  ///< the latest time at which an unverified member has departed
  std::uint8_t pings_left = 0;       ///< to verify it
  duration last_absence = {};        ///< length of its last long absence
  time_point screened_until = {};    ///< until then, its list may be from before that absence
  owed_events owed = owed_events::later;

  [[nodiscard]] bool present() const noexcept {
    return standing.state == member_state::alive || standing.state == member_state::suspect;
  }
  /// True if the member is present, but has answered none of its verifying pings.
  [[nodiscard]] bool is_silent() const noexcept { return present() && unverified && pings_left == 0; }
  /// False if the application no longer sees this member, although its row is kept.
  [[nodiscard]] bool is_listed() const noexcept {
    return !buried && (standing.state != member_state::left || facts->reason != forgotten_reason);
  }
  /// True if the member receives datagrams, as such or over a stream.
  [[nodiscard]] bool takes_datagrams() const noexcept {
    return !path.is_blocked() || facts->version_newest >= messages_version_with_wrapped;
  }
  /// The address to which this node sends.
  [[nodiscard]] const endpoint& at() const noexcept { return reached_at.is_none() ? facts->at : reached_at; }
  [[nodiscard]] short_name name() const noexcept { return shorten(key); }
  [[nodiscard]] std::uint32_t tag() const noexcept { return address_tag(key, standing.boot); }
};

/// All other members that this node knows, including failed and left ones, and the digest of the present ones.
class member_table {
public:
  explicit member_table(std::uint64_t hash_key) : rows_{hash_key}, addresses_{hash_key}, names_{hash_key} {}

  [[nodiscard]] member_row* find(const node_id& id) noexcept { return rows_.find(id); }
  [[nodiscard]] member_row* find(short_name name) noexcept { return rows_.find(name); }
  [[nodiscard]] const member_row* find(const node_id& id) const noexcept { return rows_.find(id); }
  [[nodiscard]] const member_row* find(short_name name) const noexcept { return rows_.find(name); }
  /// The present member that this node reaches at the address `at`.
  [[nodiscard]] const member_row* present_at(const endpoint& at) const noexcept;
  [[nodiscard]] member_row* present_at(const endpoint& at) noexcept {
    return const_cast<member_row*>(std::as_const(*this).present_at(at));
  }

  /// The present member at that address, or else the one that departed from there last.
  [[nodiscard]] const member_row* last_at(const endpoint& at) const noexcept;

  /// Another present member with the same name.
  [[nodiscard]] const member_row* namesake_of(const member_row& row) const noexcept;
  /// Another present member with the same address.
  [[nodiscard]] const member_row* at_address_of(const member_row& row) const noexcept;

  /// Draws up to `count` different present members.
  [[nodiscard]] std::vector<const member_row*> draw_present(std::size_t count, detail::random& random) const;
  /// Likewise, but neither suspects nor `except`.
  [[nodiscard]] std::vector<const member_row*> draw_alive(std::size_t count, const node_id& except,
                                                          detail::random& random) const;
  /// All failed and left members, in the order of the rows.
  [[nodiscard]] std::vector<const member_row*> gone_rows() const;

  member_row& insert(const node_id& id, const standing& first, std::shared_ptr<const facts> what, time_point now);
  void erase(const node_id& id);
  /// Changes a row's standing, and updates the counts, digests and indexes.
  void set_standing(member_row& row, const standing& next, time_point now);
  /// Changes what the member publishes. If that includes its address, this node sends there again.
  void set_facts(member_row& row, std::shared_ptr<const facts> what);
  /// Changes the address to which this node sends; `is_none()`: the published one.
  void reach_at(member_row& row, const endpoint& at);

  [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }
  /// Members that are alive or suspect, without this node.
  [[nodiscard]] std::size_t present() const noexcept { return present_; }
  [[nodiscard]] std::size_t gone() const noexcept { return rows_.size() - present_; }
  [[nodiscard]] std::uint32_t digest() const noexcept { return digest_; }
  /// The digest of the present members in each bucket.
  [[nodiscard]] const bucket_sums& buckets() const noexcept { return buckets_; }

  [[nodiscard]] auto begin() noexcept { return rows_.begin(); }
  [[nodiscard]] auto end() noexcept { return rows_.end(); }
  [[nodiscard]] auto begin() const noexcept { return rows_.begin(); }
  [[nodiscard]] auto end() const noexcept { return rows_.end(); }
  [[nodiscard]] const member_row& operator[](std::size_t position) const noexcept { return rows_[position]; }

  void hash(detail::state_hash& into, time_point now) const;

private:
  struct hash_of_name {
    [[nodiscard]] std::uint64_t operator()(const node_id& id) const noexcept { return shorten(id).value; }
    [[nodiscard]] std::uint64_t operator()(short_name name) const noexcept { return name.value; }
  };

  /// The first present member (in the order of the rows) at an address, which is hashed to 64 bits.
  struct address_row {
    std::uint64_t key;
    short_name owner;
    std::uint32_t sharing = 0;  ///< number of present members at this address
  };

  /// Names of the present members, hashed to 64 bits.
  struct name_row {
    std::uint64_t key;
    std::uint32_t sharing = 0;
  };

  void toggle_digest(const member_row& row) noexcept;
  void appear(const member_row& row);
  void vanish(const member_row& row);
  [[nodiscard]] std::size_t position_of(const member_row& row) const noexcept {
    return static_cast<std::size_t>(&row - &rows_[0]);
  }
  /// Ascending positions of the rows that are not alive and for which `counts` returns true.
  template <class Counts>
  [[nodiscard]] std::vector<std::size_t> positions(Counts counts) const;
  [[nodiscard]] std::vector<const member_row*> draw(std::size_t count, const std::vector<std::size_t>& holes,
                                                    detail::random& random) const;

  detail::indexed<member_row, hash_of_name> rows_;
  detail::indexed<address_row, detail::number_hash> addresses_;
  detail::indexed<name_row, detail::number_hash> names_;
  std::vector<node_id> not_alive_;  ///< suspect, failed or left: few, so that draws can skip them cheaply
  std::size_t present_ = 0;
  std::uint32_t digest_ = 0;
  bucket_sums buckets_{};
};

/// A present member's part of the view digest. Alive and suspect members count alike, since a suspicion alone needs no
/// repair.
[[nodiscard]] std::uint32_t digest_of(short_name name, std::uint64_t boot, std::uint64_t incarnation) noexcept;

/// The version of one member in a view summary.
[[nodiscard]] std::uint32_t version_of(short_name name, const standing& standing) noexcept;

/// Orders departed members by how long their processes ran.
[[nodiscard]] bool ran_longer(const member_row* one, const member_row* other) noexcept;

[[nodiscard]] member to_member(const member_row& row);

}  // namespace artillery::membership

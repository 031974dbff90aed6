#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "artillery/replication/store.hpp"
#include "base/sharded.hpp"
#include "base/text_hash.hpp"
#include "replication/model/chain_clock.hpp"
#include "replication/model/deadline_queue.hpp"
#include "replication/model/reserved.hpp"
#include "replication/store/direct_store.hpp"

namespace artillery::replication {

/// Index of the newest reserved objects and of the deadlines in a `direct_store`: what expires when, and what ends with
/// which session. Every replica keeps it, so that a new head can go on at once.
class lifetimes {
public:
  struct hashed_key {
    bytes text;
    std::uint64_t hash = 0;

    friend bool operator==(const hashed_key& a, const hashed_key& b) noexcept {
      return a.hash == b.hash && a.text == b.text;
    }
  };
  struct known_object {
    hashed_key key;
    object_terms terms;
    std::uint64_t seq = 0;     ///< of the terms
    std::uint64_t ticket = 0;  ///< in the queue
  };
  /// By deadline, and by id.
  using session_queue = std::set<std::pair<duration, session_id>>;
  struct known_session {
    std::optional<session_terms> terms;  ///< a checkpoint may bring the session after its objects
    bool has_lost_member = false;
    std::set<bytes> keys;
  };

  explicit lifetimes(std::uint64_t hash_key) noexcept : hash_{hash_key} {}

  /// Call this for each reserved object that is written to the store.
  void note(const bytes& key, const stored& written, time_point now);
  /// Call this for each write to a direct store, with its result.
  void note(const direct_store::new_version& written, const direct_store::found_version& former) {
    if (written.deadline || former.deadline != duration{0}) note_deadline(written, former);
  }
  /// Reads the reserved objects of a store that was filled from a disk. Throws `store_failure`.
  void load(const store& objects, time_point now);
  void clear() { *this = lifetimes{hash_({})}; }
  /// Membership reports a member as gone, or as present again. A renewal of the session also shows that it is present.
  void note_member(const node_id& member, bool is_gone);

  /// Returns null unless the object's terms are a reserved object.
  [[nodiscard]] const known_object* find(const bytes& key) const;
  /// Returns the deadline that the direct store, if there is one, keeps with the newest version; 0: none.
  [[nodiscard]] duration short_deadline(const direct_store* in, const bytes& key) const {
    return short_ends_.size() == 0 ? duration{0} : in->find(key.text(), direct_store::newest_seq).deadline;
  }
  /// Returns null if there is no such session.
  [[nodiscard]] const known_session* find(session_id session) const;
  [[nodiscard]] std::size_t objects() const noexcept { return objects_.size() + short_ends_.size(); }
  [[nodiscard]] std::size_t sessions() const noexcept { return sessions_.size(); }

  /// The deadlines in reserved objects, those in the direct store, and those of sessions.
  [[nodiscard]] const deadline_queue& long_deadlines() const noexcept { return long_ends_; }
  [[nodiscard]] const deadline_queue& short_deadlines() const noexcept { return short_ends_; }
  [[nodiscard]] const session_queue& session_deadlines() const noexcept { return session_ends_; }
  /// Returns the time of the clock at which the first objects are due.
  [[nodiscard]] std::optional<duration> objects_due() const noexcept;
  /// Only at the head: when it has to write next, a reading of the clock or an erase. Nothing if nothing can expire.
  [[nodiscard]] std::optional<time_point> next_work_at() const noexcept;

  chain_clock clock;

private:
  void note_object(bytes key, const std::optional<object_terms>& terms, std::uint64_t seq);
  void note_deadline(const direct_store::new_version& written, const direct_store::found_version& former);
  template <class Change>
  void change_session(session_id session, const Change& change);

  struct known_hash {
    [[nodiscard]] std::uint64_t operator()(const hashed_key& key) const noexcept { return key.hash; }
  };

  detail::text_hash hash_;
  detail::sharded<known_object, known_hash> objects_;
  std::uint64_t tickets_ = 0;
  std::map<session_id, known_session> sessions_;
  deadline_queue long_ends_;
  deadline_queue short_ends_;  // the ticket is the seq of the version
  session_queue session_ends_;
};

}  // namespace artillery::replication

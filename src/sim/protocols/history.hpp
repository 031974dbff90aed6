#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/session_token.hpp"
#include "artillery/replication/types.hpp"

/// Operations of a chain's clients, as the clients saw them. This is the input of the linearizability checks. Any
/// harness may create one.
namespace artillery::sim {

/// One operation. Every put must have a unique value.
struct history_operation {
  enum class kind : std::uint8_t { read, put, erase };
  enum class outcome : std::uint8_t {
    pending,  ///< no answer yet, or the outcome is unknown
    done,     ///< answered
    void_     ///< answered: nothing happened
  };

  std::uint32_t client = 0;
  kind what = kind::read;
  std::string key;
  std::string value;               ///< of a put; of a read: the value found, if any
  replication::condition when;     ///< of a write
  replication::consistency level;  ///< of a read
  std::uint32_t asked = anyone;    ///< the replica to which a read was sent, if one was named
  std::uint32_t life = 1;          ///< of the client's process: each crash begins another one
  time_point invoked_at{};
  time_point completed_at = time_point::max();
  /// Positions of the call and the answer among all calls and answers. They order events of the same time.
  std::uint64_t invoked = 0;
  std::uint64_t completed = std::numeric_limits<std::uint64_t>::max();
  outcome came_to = outcome::pending;

  bool found = false;            ///< of a read
  bool applied = false;          ///< of a write that was answered
  bool local = false;            ///< of a read
  replication::version version;  ///< according to the answer
  replication::version as_of;    ///< of a read, according to the answer
  bool counts_more = false;      ///< may reflect more than `as_of`: the next read may report an earlier one
  bool all_committed = true;     ///< of a read, according to the answer

  // For a read with a session token.
  replication::session_token after;
  replication::version counted_before;  ///< newest version of the object known to the session; none: not known
  replication::version saw;             ///< uncommitted write that the session has seen; none: nothing

  static constexpr std::uint32_t anyone = std::numeric_limits<std::uint32_t>::max();

  [[nodiscard]] bool is_write() const noexcept { return what != kind::read; }
  [[nodiscard]] bool is_strong_read() const noexcept { return !is_write() && level == replication::strong; }
};

using history = std::vector<history_operation>;

/// One change of one object in the order of the chain's log, as a replica applied it.
struct applied_effect {
  std::string key;
  replication::version version;
  bool erased = false;
  std::string value;

  friend bool operator==(const applied_effect&, const applied_effect&) = default;
};

using journal = std::vector<applied_effect>;

}  // namespace artillery::sim

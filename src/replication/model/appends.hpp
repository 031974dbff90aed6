#pragma once

#include <cstddef>
#include <vector>

#include "artillery/replication/store.hpp"
#include "replication/wire/record.hpp"

// A record in memory has the whole value after an append. The successor and the disk get only the *suffix*, and add the
// former value themselves. Whoever may lack exactly that value gets the whole one: a learner, a backup, a log beside an
// engine or a copy, and an older release. Only `disk_feed` sends suffixes to a learner, since the disk has no more.

namespace artillery::replication {

/// Joins values. A value that is appended to again and again gets spare room, so that it is seldom copied.
class append_buffers {
public:
  append_buffers() = default;
  /// A copy has no buffers, since only one object may write to each.
  append_buffers(const append_buffers& /*other*/) noexcept {}
  append_buffers& operator=(const append_buffers& other) noexcept {
    if (&other != this) buffers_.clear();
    return *this;
  }
  ~append_buffers() = default;

  [[nodiscard]] bytes joined(const bytes& start, const bytes& suffix);

private:
  struct buffer {
    bytes_buffer memory;
    std::size_t used = 0;
  };

  std::vector<buffer> buffers_;  ///< the one that was used last comes last
};

[[nodiscard]] bool has_appends(const record& of) noexcept;
/// Returns the record with suffixes in place of the values of its appends.
[[nodiscard]] record with_suffixes(record whole);
/// Gives an effect that has a suffix its whole value. `before`: the object's newest version. Returns false if the
/// effect was not made from that.
[[nodiscard]] bool make_whole(object_effect& effect, const stored& before, append_buffers& buffers);

}  // namespace artillery::replication

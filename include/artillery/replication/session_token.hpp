#pragma once

#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// Records how much of a chain's log a session has seen. The result of a read with a token (`read_options::after`)
/// reflects at least that part of the log. This holds for every replica and every consistency level. The reads of one
/// session therefore never go back in time when another replica answers, and they include the session's own writes. A
/// session that makes only strong reads needs no token.
///
/// A token is a small value. Keep one token for each session, and pass the result of each operation to `include`. To
/// continue a session in another process, transfer the values of `committed()` and `seen()`. A token is valid for only
/// one chain.
///
/// Writes that were acknowledged, or returned by a strong or bounded read, are never lost. An eventual read may return
/// a write that is lost later, if the head fails. A token that has seen a lost write is void. A read with a void token
/// fails with `errc::token_void` instead of returning older data. Continue the session with a new token.
class session_token {
public:
  constexpr session_token() noexcept = default;
  /// Restores a token from the values of `committed()` and `seen()`.
  constexpr session_token(const version& committed, const version& seen) noexcept
      : committed_{committed}, seen_{seen} {}

  /// Adds the result of a read that was made with this token. The result of a read without this token may reflect fewer
  /// uncommitted writes than the token has seen. In this case the token keeps the later of the two positions in the
  /// log.
  constexpr void include(const read_result& result) noexcept {
    if (!result.committed) {
      if (is_later(result.as_of, seen_)) seen_ = result.as_of;
      return;
    }
    if (is_later(result.as_of, committed_)) committed_ = result.as_of;
    if (seen_.seq <= result.as_of.seq) seen_ = {};
  }

  /// Adds the result of an acknowledged write. If the condition of a write failed because the object is absent, the
  /// result has no version and adds nothing. To remember that the object is absent, read it with `async_read` and add
  /// the result.
  constexpr void include(const write_result& result) noexcept { include_committed(result.version); }

  /// Adds the version of a committed value, or the `as_of` position of a `replica::try_read` result.
  constexpr void include_committed(const version& which) noexcept {
    if (is_later(which, committed_)) committed_ = which;
    // All seen writes are then committed, too: they are in the log of `which`, or in a later log that begins with all
    // committed records.
    if (seen_.seq <= which.seq && which.epoch <= seen_.epoch) seen_ = {};
  }

  /// Returns true if the token has seen nothing, and so does not restrict a read.
  [[nodiscard]] constexpr bool is_none() const noexcept { return committed_.is_none() && seen_.is_none(); }
  /// Deprecated name of `is_none`.
  [[nodiscard]] constexpr bool none() const noexcept { return is_none(); }
  /// Returns the position up to which the whole log is committed. The epoch is that of the replica that reported the
  /// position, or of the write.
  [[nodiscard]] constexpr const version& committed() const noexcept { return committed_; }
  /// Returns the position up to which an eventual read has seen uncommitted writes after `committed()`. The position is
  /// none if there are no such writes.
  [[nodiscard]] constexpr const version& seen() const noexcept { return seen_; }

  friend constexpr bool operator==(const session_token&, const session_token&) noexcept = default;

private:
  /// Compares sequence numbers first: within one log, a later position includes all earlier ones, whichever epoch
  /// reported them.
  [[nodiscard]] static constexpr bool is_later(const version& a, const version& b) noexcept {
    return a.seq != b.seq ? a.seq > b.seq : a.epoch > b.epoch;
  }

  version committed_;
  version seen_;
};

}  // namespace artillery::replication

#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <system_error>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// Identifies one attempt to change the register that holds the view. Any two ballots can be ordered. An authority that
/// does not use ballots leaves all fields zero.
struct ballot {
  std::uint64_t round = 0;  ///< compared first; a later attempt takes a higher one
  node_id proposer;         ///< decides between equal rounds
  /// Incarnation of the proposer's process, so that no two attempts have the same ballot.
  std::uint64_t incarnation = 0;

  friend constexpr bool operator==(const ballot&, const ballot&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const ballot&, const ballot&) noexcept = default;
};

/// A view that is or was in force, with a ballot in which a majority of the voters accepted the view.
struct chosen_view {
  replication::view view;  ///< the value of the register
  ballot chosen_in;        ///< pass it to `authority::quiet`

  friend bool operator==(const chosen_view&, const chosen_view&) = default;
};

/// Decides which view of a chain is in force. An authority uses consensus only for views: the chain's data never passes
/// through it.
///
/// An authority answers each call by calling `done` at most once, on any thread, possibly before the call returns. An
/// authority that is shutting down, or has no answer, may destroy `done` without calling it. The caller then repeats
/// the call after a while. Thread safety: all functions may be called from any thread. One authority object serves only
/// replicas of its own process.
class authority {
public:
  /// Receives the newest chosen view. `fences` is true if the register was read at a ballot above all ballots that this
  /// process had proposed before the call. In this case, none of the earlier proposals can be chosen any more, except
  /// the returned view. An authority that cannot determine `fences` passes false.
  using read_handler = std::function<void(std::error_code, const chosen_view& newest, bool fences)>;
  /// Receives the view that is in force after `compare_and_swap`.
  using view_handler = std::function<void(std::error_code, const chosen_view& now)>;
  /// Receives the answer to `renew`. No error means that the lease is granted.
  using done_handler = std::function<void(std::error_code)>;
  /// Receives the answer to `quiet`.
  using quiet_handler = std::function<void(std::error_code, bool is_quiet)>;

  virtual ~authority() = default;

  /// Reads the newest chosen view. The read is linearizable. `errc::invalid_configuration` means that there is no valid
  /// view, and never will be. All other errors are transient: the caller repeats the call.
  virtual void read(read_handler done) = 0;

  /// Replaces the view of epoch `expected` by `next`, if `expected` is still the newest epoch. The epoch of `next` must
  /// be `expected` + 1. The result is the view that is now in force. If `next` will never be chosen, the result is
  /// another view, with `errc::stale_epoch`. After any other error, the outcome is unknown: `next` may have been
  /// chosen, or may still be chosen later.
  virtual void compare_and_swap(std::uint64_t expected, view next, view_handler done) = 0;

  /// Renews the lease of the replica `who`. The request is granted only if `epoch` is still the newest epoch and its
  /// view lists `who`. No error means that the lease is granted. The lease begins at the moment at which the caller
  /// made this call. `errc::stale_epoch` and `errc::not_serving` mean that the request is refused. After any other
  /// error, the outcome is unknown. To grant a lease, a majority of the voters must agree after this call was made. A
  /// voter may agree only while the newest view that it has accepted is the view of `epoch`.
  virtual void renew(const replica_id& who, std::uint64_t epoch, done_handler done) = 0;

  /// Asks whether the leases of earlier epochs have ended. The answer is yes if, for at least `length`, a majority of
  /// the voters has granted none of the replicas in `whom` a lease of an epoch below `epoch`. After a yes, a new tail
  /// can start to commit before the maximum duration of a lease has passed.
  /// - Each voter of the majority must have accepted `chosen_in` or a higher ballot, and must answer a request that was
  ///   sent after this call was made.
  /// - Each voter measures `length` with its own clock, which includes the time for which its machine was suspended.
  ///   The start of the voter's process counts as a lease that was granted to all replicas.
  /// - `whom` lists replicas that are not in the view of `epoch`. An empty list means all replicas.
  /// An authority that cannot determine the answer says no, like this default implementation. The caller then asks
  /// again.
  virtual void quiet(std::uint64_t epoch, const ballot& chosen_in, duration length, std::vector<replica_id> whom,
                     quiet_handler done);

  /// Returns whether `renew_short` lets `quiet` say yes earlier. If not (default), replicas call only `renew`.
  [[nodiscard]] virtual bool has_short_leases() const noexcept { return false; }

  /// Like `renew`, but the replica uses the lease only for `length`, which is less than `view::lease`. For `quiet`, a
  /// voter may date this grant back by the difference, multiplied by (1 + drift) / (1 - drift). For each replica it
  /// must keep the latest date, which may be that of an earlier, longer lease. The default calls `renew`.
  virtual void renew_short(const replica_id& who, std::uint64_t epoch, duration length, done_handler done);

protected:
  authority() = default;
  authority(const authority&) = default;
  authority& operator=(const authority&) = default;
};

/// An authority whose view never changes, with endless leases and without failover. While a replica is down, writes
/// wait. Use `static_authority` for tests, comparisons, and chains of one replica. Whenever all replicas start with
/// empty stores, the view needs an epoch that the chain has never used: see `replica::async_adopt`.
/// Fixed replicas cannot detect that one of them has lost its data. While one is down, the others still serve reads of
/// keys without a write in flight. Writes fail with `busy` once `replica_config::window_bytes_max` is reached.
class static_authority final : public authority {
public:
  /// The view `only` must have an epoch of at least 1, at least one replica, a different node id for each replica, and
  /// endless leases. Otherwise every call fails with `errc::invalid_configuration`.
  explicit static_authority(view only);

  void read(read_handler done) override;
  /// Always fails with `errc::stale_epoch`, and returns the only view.
  void compare_and_swap(std::uint64_t expected, view next, view_handler done) override;
  void renew(const replica_id& who, std::uint64_t epoch, done_handler done) override;

private:
  chosen_view only_;
  std::error_code fault_;
};

}  // namespace artillery::replication

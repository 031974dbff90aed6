#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/view.hpp"
#include "base/state_hash.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

/// R14: decides when a passive replica restarts the chain alone. It asks the other replicas of its view in turn how far
/// their logs reach. All intact logs have every committed record, so the comparison matters only if one is damaged.
/// Valid for one view.
class restart_election {
public:
  restart_election() = default;
  /// `last`: of the own log. `patience`: how long to wait for a replica that does not answer.
  /// With the default timings, that is 3.4 to 4.4 s from when a majority of the voters has given the last view.
  /// A replica that is still loading counts as answering while it makes progress.
  restart_election(const view& listed_in, const replica_id& self, const version& last, duration patience,
                   time_point now);

  [[nodiscard]] bool has_peers() const noexcept { return !peers_.empty(); }
  /// Returns the address for the next attempt, which ends with `answered` or `attempt_ended`. There must be peers.
  [[nodiscard]] endpoint ask_next();
  /// Whether the next attempt should not wait: a replica is still to be asked, and none is known to serve.
  [[nodiscard]] bool is_urgent() const noexcept;

  /// Passes the answer to a hello.
  void answered(const welcome& answer, time_point now);
  /// The stream of the current attempt has ended, with an answer or without.
  void attempt_ended(time_point now);
  /// Another replica has sent a hello with the role `restarted`.
  void greeted(const hello& by);
  /// No restart is due before this time.
  void postpone(time_point until) noexcept { not_before_ = until; }

  /// Returns when to propose a view of this replica alone. Nothing while another one may have a better log.
  [[nodiscard]] std::optional<time_point> restarts_at() const noexcept;
  /// Whether the answer shows that the own log lacks committed records. This holds only if the view waits for disks.
  [[nodiscard]] bool proves_damage(const welcome& answer) const noexcept;

  void hash(detail::state_hash& into, time_point now) const;

private:
  struct peer {
    member who;
    bool is_before = false;    // in the view: it wins a tie
    bool is_awaited = true;    // no attempt has ended since the start, or since its first hello
    bool has_greeted = false;  // so it is passive
    bool is_compared = false;  // it does not serve, and `last` is all that it can offer
    bool answers = false;      // it answered the latest attempt
    bool is_reading = false;   // its disk, by its answer to the latest attempt
    version last{};
  };

  [[nodiscard]] bool is_higher(const version& last) const noexcept;

  std::vector<peer> peers_;
  std::uint64_t epoch_ = 0;
  version last_;
  duration patience_{};
  time_point patient_until_{};
  time_point not_before_{};
  std::size_t turn_ = 0;              // the peer that is asked next, unless another one is awaited
  std::optional<std::size_t> asked_;  // the peer whose answer is missing in the current attempt
};

}  // namespace artillery::replication

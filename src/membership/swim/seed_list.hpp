#pragma once

#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "membership/swim/roster.hpp"
#include "membership/transport/address_monitor.hpp"
#include "membership/transport/datagram_channel.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// The addresses where this node may find its cluster, and when to try each. An attempt is a push-pull. If that gets no
/// answer, an `announce` datagram follows.
class seed_list {
public:
  struct addition {
    std::error_code error = {};
    bool is_new = false;
  };
  [[nodiscard]] addition add(const endpoint& address, seed_kind kind, const step_context& step);
  /// Returns the seeds to try now. The pause between the attempts doubles.
  [[nodiscard]] std::vector<endpoint> expire(const address_monitor& own, const step_context& step);
  /// Makes all seeds due now, and resets their pauses.
  void retry_all(const step_context& step) noexcept;
  /// Makes the user's seeds due now, and awaits their answers again.
  void retry_given(const step_context& step) noexcept;
  /// Whether the first attempt at a seed may still find members that this node does not know.
  [[nodiscard]] bool awaits_answer(stream_table& streams, const step_context& step) const;
  [[nodiscard]] std::vector<endpoint> addresses() const;
  void clear() noexcept { seeds_.clear(); }

  /// Handles a seed that did not answer over TCP. Announces this node by a datagram, in case only streams are blocked.
  void on_missed(const endpoint& address, datagram_channel& datagrams, const step_context& step);
  /// Handles a seed of another cluster. It is reported as foreign instead of silent.
  static void on_foreign(const endpoint& address, const step_context& step);
  /// See `core::contacts`.
  [[nodiscard]] std::vector<endpoint> contacts(std::size_t max, const member_table& members) const;

  void add_deadlines(earliest_deadline& first) const noexcept {
    for (const seed& s : seeds_) first.add(s.next_try);
  }
  void postpone(duration by) noexcept {
    for (seed& s : seeds_) {
      s.next_try += by;
      postpone_timer(s.awaited_since, by);
    }
  }
  [[nodiscard]] std::size_t size() const noexcept { return seeds_.size(); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct seed {
    endpoint at;
    time_point next_try;
    duration wait{};
    std::optional<time_point> forgotten_at = {};  ///< not set for given seeds
    bool tried = false;
    seed_kind kind = seed_kind::given;
    std::optional<time_point> awaited_since = {};  ///< none after an attempt has failed
  };

  [[nodiscard]] duration advisory_delay(duration retry) const;
  void drop_outdated(const step_context& step);

  std::vector<seed> seeds_;
};

/// Answers an `announce` with the own claim and as many others as fit. When many members announce themselves at once,
/// the byte limit leaves room only for the own claim. The new members then get the others by repair.
void answer_announce(const endpoint& from, const items& with, const roster& known, datagram_channel& datagrams,
                     const step_context& step);

}  // namespace artillery::membership

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/backoff.hpp"
#include "base/random.hpp"
#include "replication/register/electorate.hpp"
#include "replication/register/register_event.hpp"

namespace artillery::replication {

/// Questions of a replica to the voters that change nothing: "Is this still the current epoch, and am I in it?" (R6),
/// and "How long ago did you last say yes to an earlier epoch?" (R8).
///
/// Each question has a unique number, and is repeated under that number until a majority has answered. So all answers
/// that count were given after the question was first sent. The asker counts its lease from that time.
class epoch_polls {
public:
  /// Maximum number of questions in progress.
  static constexpr std::size_t polls_max = 32;
  /// Interval at which voters are asked for their features while leases are short. A voter may restart with another
  /// release at any time, and an older one drops a renewal that names a length.
  static constexpr duration features_interval = std::chrono::seconds{1};

  epoch_polls(const detail::backoff_limits& again, std::uint64_t first_number)
      : again_{again}, next_number_{first_number} {}

  [[nodiscard]] bool is_empty() const noexcept { return polls_.empty(); }
  /// Drops the oldest question if there are too many, and returns its id. To be called before a question is added.
  [[nodiscard]] std::optional<question_id> make_room();
  void renew(const replica_id& who, const authority_renew& question, time_point deadline);
  void ask_quiet(const replica_id& who, const authority_quiet& question, time_point deadline);
  void cancel(question_id question);
  /// Asks the voters of a later term from now on. Answers of the earlier ones do not count.
  void begin_term() noexcept;

  /// Sends the questions that are due, and gives up those whose deadline has passed.
  void expire(electorate& voters, time_point now, detail::random& random, effects<register_event>& out);
  void take(const register_reply& answer, const electorate& voters, time_point now, effects<register_event>& out);
  /// Notes whether a voter takes short leases, if this answer says so.
  void note_features(std::size_t voter, const register_reply& answer) noexcept;
  [[nodiscard]] std::optional<time_point> next_deadline(const electorate& voters) const noexcept;

  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  struct poll {
    question_id id = 0;
    register_question what = register_question::renew;
    std::uint64_t number = 0;
    replica_id who;
    std::uint64_t epoch = 0;
    duration length{};             // for `renew`
    ballot chosen_in;              // for `report`
    duration at_least{};           // for `report`
    std::vector<replica_id> whom;  // for `report`
    time_point deadline;
    std::optional<time_point> next_send;  // none: send at once
    detail::backoff again;
    tally yes;
    tally no;
  };

  poll& add(question_id id, register_question what, const replica_id& who, std::uint64_t epoch, time_point deadline);
  void send(const poll& one, electorate& voters, network_effects& out) const;
  void ask_features(const replica_id& who, electorate& voters, time_point now, network_effects& out);
  static void count(poll& one, const register_reply& answer, std::size_t voter, std::uint64_t term,
                    time_point now) noexcept;
  [[nodiscard]] static std::optional<authority_answer> answer_to(const poll& one, const electorate& voters) noexcept;

  detail::backoff_limits again_;
  std::uint64_t next_number_;
  std::vector<poll> polls_;  // oldest first
  tally takes_length_;       // voters with `feature_short_lease`
  time_point ask_features_at_ = time_point::min();
};

}  // namespace artillery::replication

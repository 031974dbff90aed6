#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/register/register_event.hpp"

namespace artillery::replication {

/// A read, or a compare-and-swap from the epoch `expected` to the view `next`.
struct waiting_question {
  question_id id = 0;
  bool is_cas = false;
  std::uint64_t expected = 0;
  view next{};
  time_point deadline;
  time_point deadline_max;    // for `extend`
  bool is_under_way = false;  // the current ballot answers it
  bool is_proposed = false;   // a voter may have accepted `next`
};

/// The reads and compare-and-swaps that wait for a proposer's answer, oldest first.
class question_queue {
public:
  void add(waiting_question question) { questions_.push_back(std::move(question)); }
  void cancel(question_id question);
  [[nodiscard]] std::size_t size() const noexcept { return questions_.size(); }
  [[nodiscard]] bool is_empty() const noexcept { return questions_.empty(); }
  [[nodiscard]] bool is_read_next() const noexcept { return !is_empty() && !questions_.front().is_cas; }
  [[nodiscard]] bool has_swap() const noexcept;

  /// Selects the questions that the next ballot answers: the oldest one and, if it is a read, all reads directly behind
  /// it. (Reads behind a compare-and-swap have to wait, since its view has yet to be proposed.)
  void select();
  /// Lets the selected questions wait for another ballot.
  void deselect() noexcept;
  /// Returns the oldest selected question, or null.
  [[nodiscard]] waiting_question* selected() noexcept;
  /// Removes the selected questions, and returns their answers. `first`: the first view of the term.
  [[nodiscard]] std::vector<authority_answer> answer(const chosen_view& value, const view& first);

  /// Postpones the deadlines of all questions.
  void extend(time_point until) noexcept;
  /// Removes the questions whose deadline has passed. Returns one event for each, compare-and-swaps first.
  [[nodiscard]] std::vector<register_event> expire(time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  std::deque<waiting_question> questions_;
};

}  // namespace artillery::replication

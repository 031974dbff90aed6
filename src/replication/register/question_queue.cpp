#include "replication/register/question_queue.hpp"

#include <algorithm>

#include "replication/register/voter_state.hpp"

namespace artillery::replication {

namespace {

authority_answer answer_from_view(const waiting_question& question, const chosen_view& value, const view& first) {
  if (!question.is_cas) return authority_view{question.id, value, true};
  using outcome = authority_cas_done::outcome;
  if (value.view == question.next) return authority_cas_done{question.id, outcome::chosen, value};
  if (first == question.next) return authority_cas_done{question.id, outcome::chosen, chosen_view{first, {}}};
  // The epoch has advanced by two or more. So the view proposed here may have been the one in between.
  const bool may_have_been = question.is_proposed && value.view.epoch > question.expected + 1;
  if (may_have_been) return authority_cas_done{question.id, outcome::unknown, std::nullopt};
  return authority_cas_done{question.id, outcome::refused, value};
}

}  // namespace

void question_queue::cancel(question_id question) {
  std::erase_if(questions_, [question](const waiting_question& one) { return one.id == question; });
}

bool question_queue::has_swap() const noexcept {
  return std::ranges::any_of(questions_, &waiting_question::is_cas);
}

void question_queue::select() {
  for (waiting_question& one : questions_) {
    if (one.is_cas && &one != &questions_.front()) break;
    one.is_under_way = true;
    if (one.is_cas) break;
  }
}

void question_queue::deselect() noexcept {
  for (waiting_question& one : questions_) one.is_under_way = false;
}

waiting_question* question_queue::selected() noexcept {
  const auto found = std::ranges::find_if(questions_, &waiting_question::is_under_way);
  return found == questions_.end() ? nullptr : &*found;
}

std::vector<authority_answer> question_queue::answer(const chosen_view& value, const view& first) {
  std::vector<authority_answer> answers;
  std::erase_if(questions_, [&](const waiting_question& one) {
    if (one.is_under_way) answers.push_back(answer_from_view(one, value, first));
    return one.is_under_way;
  });
  return answers;
}

void question_queue::extend(time_point until) noexcept {
  for (waiting_question& one : questions_) one.deadline = std::max(one.deadline, std::min(until, one.deadline_max));
}

std::vector<register_event> question_queue::expire(time_point now) {
  std::vector<register_event> events;
  for (const waiting_question& one : questions_) {
    if (now >= one.deadline && one.is_cas)
      events.emplace_back(authority_cas_done{one.id, authority_cas_done::outcome::unknown, std::nullopt});
  }
  for (const waiting_question& one : questions_) {
    if (now >= one.deadline && !one.is_cas) events.emplace_back(given_up{one.id, true});
  }
  std::erase_if(questions_, [now](const waiting_question& one) { return now >= one.deadline; });
  return events;
}

std::optional<time_point> question_queue::next_deadline() const noexcept {
  if (is_empty()) return std::nullopt;
  return std::ranges::min_element(questions_, {}, &waiting_question::deadline)->deadline;
}

void question_queue::hash(detail::state_hash& into, time_point now) const {
  for (const waiting_question& one : questions_) {
    into.add(one.id)
        .add(one.is_cas)
        .add(one.expected)
        .add(one.deadline, now)
        .add(one.deadline_max, now)
        .add(one.is_under_way)
        .add(one.is_proposed);
    if (one.is_cas) into.add(genesis_of(one.next));
  }
}

}  // namespace artillery::replication

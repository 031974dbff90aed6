#include "replication/machines/submissions.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "replication/machines/mutant.hpp"

namespace artillery::replication::machines {

namespace {

constexpr const char* few_copies_problem = "the entry is appended, but may have fewer copies than replicas_min";

}  // namespace

void submissions::submit(ticket request, bytes entry, std::optional<time_point> deadline, const log_step& step) {
  constexpr std::size_t waiting_bytes_max = 16 * entry_size_max;
  item next{request, std::move(entry), deadline.value_or(time_point::max())};
  if (next.data.size() > entry_size_max) {
    return answer(next, errc::too_large,
                  "the entry has " + std::to_string(next.data.size()) + " bytes, and the limit is " +
                      std::to_string(entry_size_max) + ": split it",
                  step);
  }
  if (waiting_.size() + sent_.size() + placed_.size() >= step.setup.config.waiting_max ||
      waiting_bytes_ >= waiting_bytes_max)
    return answer(next, errc::would_overflow,
                  "log_config::waiting_max entries, or 256 MiB, are open: wait for earlier ones", step);
  waiting_bytes_ += next.data.size();
  expires_at_ = std::min(expires_at_, next.deadline);
  waiting_.push_back(std::move(next));
  waiting_.back().asked_at = step.now;
}

void submissions::trim(ticket request, log_append what, std::optional<time_point> deadline, const log_step& step) {
  if (trims_.size() >= step.setup.config.waiting_max) return step.out.trimmed(request, errc::would_overflow);
  what.origin.number = step.next_ticket();
  const ticket which = trims_.emplace(what.origin.number, open_trim{request, what.kept_from}).first->first;
  step.out.append(which, std::move(what), deadline);
}

void submissions::cancel(ticket request) {
  std::erase_if(trims_, [request](const auto& each) { return each.second.request == request; });
  for (std::deque<item>* list : {&waiting_, &sent_, &placed_, &held_}) {
    const auto found = std::ranges::find(*list, request, &item::request);
    if (found != list->end()) found->request = 0;
  }
  drop_answered();
}

void submissions::drop_answered() {
  for (std::deque<item>* list : {&waiting_, &placed_})
    std::erase_if(*list, [](const item& each) { return each.request == 0; });
  waiting_bytes_ = 0;
  for (const item& each : waiting_) waiting_bytes_ += each.data.size();
}

void submissions::send(std::uint64_t count_max, log_append what, const log_step& step) {
  if (sendable() == 0 || !step.is_due(sends_at_)) return;
  if (count_max == 0) {
    delay_ = "a slow machine holds the writers back: see log_status::others";
    return;
  }
  // Callers that were just answered often submit again. Without this wait, they and the others would alternate for
  // ever, with half of the entries in each append.
  constexpr std::size_t small_append_max = std::size_t{64} << 10U;
  if (waiting_.size() < expected_ && waiting_bytes_ < small_append_max && !step.is_due(expected_until_)) return;
  sent_at_ = step.now;
  std::vector<bytes> entries;
  std::size_t size = 0;
  time_point deadline = time_point::min();
  while (!waiting_.empty() && entries.size() < std::min<std::uint64_t>(count_max, batch_entries_max)) {
    item& next = waiting_.front();
    if (!entries.empty() && size + next.data.size() > step.setup.piece_size()) break;
    size += next.data.size();
    deadline = std::max(deadline, next.deadline);
    entries.push_back(next.data);
    sent_.push_back(std::move(next));
    waiting_.pop_front();
  }
  waiting_bytes_ -= size;
  in_flight_ = what.origin.number = step.next_ticket();
  what.packed = pack_entries(entries);
  step.out.append(in_flight_, std::move(what), deadline == time_point::max() ? std::nullopt : std::optional{deadline});
}

void submissions::appended(ticket which, const append_outcome& outcome, const log_step& step) {
  if (auto trimmed = trims_.extract(which)) return step.out.trimmed(trimmed.mapped().request, outcome.error);
  if (which == unconfirmed_) return confirm(outcome, step);
  if (which != in_flight_) return;
  if (!outcome.error) return place(outcome.first, step);
  in_flight_ = 0;
  if (outcome.error == errc::busy || outcome.error == errc::timed_out || mutant(log_mutation::repeats_unknown)) {
    delay_ = outcome.problem;
    sends_at_ = step.now + std::chrono::milliseconds{20};
    waiting_.insert(mutant(log_mutation::retry_goes_last) ? waiting_.end() : waiting_.begin(), sent_.begin(),
                    sent_.end());
    drop_answered();
  } else {
    for (item& each : sent_) answer(each, outcome.error, outcome.problem, step);
  }
  sent_.clear();
}

void submissions::recognise(const batch& committed, const log_step& step) {
  if (committed.origin == batch_origin{step.setup.submitter, in_flight_}) {
    if (step.chain.replicas_min > 1) {
      unconfirmed_ = in_flight_;
      unconfirmed_from_ = committed.first();
    }
    return place(committed.first(), step);
  }
  if (committed.origin.submitter == step.setup.submitter) return;
  const auto own = std::ranges::lower_bound(placed_, committed.first(), {}, &item::index);
  if (own != placed_.end() && committed.holds(own->index)) lose_from(own->index, step);
}

void submissions::confirm(const append_outcome& outcome, const log_step& step) {
  unconfirmed_ = 0;
  for (item& each : std::exchange(held_, {}))
    outcome.error ? answer(each, errc::outcome_unknown, few_copies_problem, step)
                  : answer(each, {}, each.problem, step, std::move(each.result));
  for (; outcome.error && !placed_.empty() && placed_.back().index >= unconfirmed_from_; placed_.pop_back())
    answer(placed_.back(), errc::outcome_unknown, few_copies_problem, step);
}

/// After a force, other entries may get the same indexes. Their results must not answer these.
void submissions::lose_from(std::uint64_t index, const log_step& step) {
  for (; !placed_.empty() && placed_.back().index >= index; placed_.pop_back())
    answer(placed_.back(), errc::outcome_unknown, "the chain was continued from a copy without this entry", step);
}

void submissions::place(std::uint64_t first, const log_step& step) {
  lose_from(first, step);
  expected_ = waiting_.size() + sent_.size();
  expected_until_ = step.now + std::min<duration>((step.now - sent_at_) / 3, std::chrono::milliseconds{1});
  for (const item& each : sent_) {
    if (each.request != 0) placed_.push_back({each.request, {}, each.deadline, first});
    ++first;
  }
  sent_.clear();
  in_flight_ = 0;
  delay_.clear();
}

void submissions::note_results(std::uint64_t first, std::vector<bytes> results) {
  auto next = std::ranges::lower_bound(placed_, first, {}, &item::index);
  for (; next != placed_.end() && next->index - first < results.size(); ++next)
    next->result = std::move(results[static_cast<std::size_t>(next->index - first)]);
}

void submissions::complete(std::uint64_t index, const std::string& problem, const log_step& step) {
  for (; !placed_.empty() && placed_.front().index <= index; placed_.pop_front()) {
    item& next = placed_.front();
    next.result ? answer(next, {}, {}, step, std::move(next.result)) : answer(next, {}, problem, step);
  }
}

void submissions::skip_to(std::uint64_t index, const std::string& problem, const log_step& step) {
  for (; !placed_.empty() && placed_.front().index <= index; placed_.pop_front())
    answer(placed_.front(), {}, problem, step);
}

void submissions::refuse(std::error_code error, const std::string& problem, const log_step& step) {
  for (item& each : waiting_) answer(each, error, problem, step);
  drop_answered();
}

void submissions::expire(const std::string& problem, const log_step& step) {
  if (!step.is_due(expires_at_)) return;
  expires_at_ = time_point::max();
  const auto expire_in = [&](std::deque<item>& list, std::error_code error, const std::string& cause) {
    for (item& each : list) {
      if (step.is_due(each.deadline)) answer(each, error, cause, step);
      if (each.request != 0) expires_at_ = std::min(expires_at_, each.deadline);
    }
  };
  expire_in(placed_, {},
            problem.empty() ? "the entry is appended, but this node's machine has not reached it yet" : problem);
  expire_in(held_, errc::outcome_unknown, few_copies_problem);
  const std::string silence = step.chain.epoch != 0 && step.chain.replicas.size() < step.chain.replicas_min
                                  ? "the chain has fewer replicas than replicas_min: start another node"
                                  : "the chain did not answer in time: see the status of the node";
  expire_in(sent_, errc::outcome_unknown, delay_.empty() ? silence : delay_);
  const std::string& known = delay_.empty() ? problem : delay_;
  expire_in(waiting_, errc::timed_out, known.empty() ? silence : known);
  drop_answered();
}

void submissions::stop(const log_step& step) {
  if (unconfirmed_ != 0) confirm({.error = errc::not_running}, step);
  skip_to(UINT64_MAX, "the log has ended", step);
  for (item& each : sent_) answer(each, errc::outcome_unknown, {}, step);
  refuse(errc::not_running, {}, step);
  for (const auto& [which, each] : std::exchange(trims_, {})) step.out.trimmed(each.request, errc::outcome_unknown);
}

void submissions::answer(item& one, std::error_code error, const std::string& problem, const log_step& step,
                         std::optional<bytes> result) {
  const ticket request = std::exchange(one.request, 0);
  if (request == 0) return;
  if (!error && unconfirmed_ != 0 && one.index >= unconfirmed_from_)
    return held_.push_back({request, {}, one.deadline, one.index, std::move(result), problem, one.asked_at});
  if (!error) timeouts_.reset();
  if (error == errc::timed_out || error == errc::outcome_unknown) timeouts_.on_timeout(one.asked_at, step.now);
  step.out.submitted(request, error, {one.index, std::move(result), problem});
}

}  // namespace artillery::replication::machines

#include "log/read/follower.hpp"

#include <chrono>
#include <utility>

namespace artillery::replication::machines {

namespace {

constexpr duration follower_pause = std::chrono::milliseconds{20};

}  // namespace

ticket follower::ask(const window_query& what, const log_step& step) {
  const ticket which = step.next_ticket();
  queries_.emplace(which, what.own);
  step.out.query(which, what);
  return which;
}

position follower::answered(ticket which, std::error_code error, const window_page& page, const log_step& step) {
  const position asked = queries_.extract(which).mapped();
  if (which != polling_) {
    if (!error) hint(page.bounds.last.index);
    return asked;
  }
  polling_ = 0;
  if (std::exchange(is_poll_outdated_, false) || error || page.epoch < polled_in_) {
    polls_at_ = step.now + follower_pause;
    doubt();
    return asked;
  }
  if (checks_machine_) {
    machine_checked_in_ = polled_in_;
    return asked;
  }
  is_checking_again_ = false;
  if (hinted_ == hinted_at_poll_) hinted_ = 0;
  if (std::exchange(checked_in_, polled_in_) != polled_in_) bounds_ = page.bounds;  // a forced chain may have less
  if (page.bounds.last.index < bounds_.last.index && page.batches.empty()) polls_at_ = step.now + follower_pause;
  note(page.bounds);
  return asked;
}

void follower::note(const window_bounds& bounds) noexcept {
  hint(bounds.last.index);
  if (bounds.last.index >= bounds_.last.index && bounds.first >= bounds_.first && bounds.kept_from >= bounds_.kept_from)
    bounds_ = bounds;
}

bool follower::poll_window(const position& own, const std::optional<position>& of_machine, std::uint64_t from,
                           const log_step& step) {
  if (polling_ != 0 || step.chain.epoch == 0) return false;
  const bool is_wanted = is_doubted_ || is_checking_again_ || checked_in_ != step.chain.epoch || has_missed(from, step);
  if (!is_wanted || !step.is_due(polls_at_)) return false;
  if (std::exchange(is_doubted_, false)) polls_at_ = step.now + follower_pause;
  polled_in_ = step.chain.epoch;
  hinted_at_poll_ = hinted_;
  checks_machine_ = of_machine && of_machine != own && machine_checked_in_ != polled_in_;
  polling_ = ask({checks_machine_ ? *of_machine : own, from, step.setup.piece_size()}, step);
  return true;
}

bool follower::has_missed(std::uint64_t from, const log_step& step) noexcept {
  if (from < bounds_.first || from > newest()) return false;
  if (from <= bounds_.last.index || std::ranges::count(step.chain.replicas, step.chain.self.id, &member::id) == 0)
    return true;
  if (std::exchange(awaited_, from) != from) awaited_until_ = step.now + follower_pause;
  return step.is_due(awaited_until_);
}

}  // namespace artillery::replication::machines

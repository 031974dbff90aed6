// Two running processes with one node id, for example because a machine was copied. The process that was started later
// stays a member. The earlier one stops claiming the id, and returns when the later one has ended.
#include <algorithm>

#include "membership/core.hpp"

namespace artillery::membership {
namespace {

/// Number of pings without an answer after which the other process counts as ended.
constexpr std::uint32_t rival_pings = 3;
/// Interval between pings to the other process while both run. Each answer is reported as a `conflict`.
constexpr duration rival_interval = std::chrono::seconds{5};
/// Time after which other members report the conflict again, if one of the processes was replaced meanwhile.
constexpr duration told_again_after = std::chrono::minutes{10};

}  // namespace

/// Pings `at`, to find out whether another process of the member `id` than the known one still runs there.
void core::look_for_twin(const node_id& id, std::uint64_t boot, const endpoint& at, effects_type& out) {
  if (checks_.size() >= checks_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  checks_.push_back(
      {.sequence = ++last_sequence_, .target = id, .addressee = address_tag(id, boot), .at = at, .twin = boot});
  send_ping(way_to(at), last_sequence_, checks_.back().addressee, nullptr, out);
}

/// Handles a claim that a process sent about itself. A later process with the same id may run at another address.
void core::hear_twin(const claim& heard, const endpoint& from, effects_type& out) {
  if (phase_ != phase::running || heard.facts == nullptr || heard.facts->at != from) return;
  if (heard.state >= member_state::failed) {
    // A process that has left still answers pings. That is no conflict.
    std::erase_if(checks_, [&](const check& c) { return c.target == heard.about && c.twin == heard.boot; });
    return;
  }
  if (heard.about == self_.id) {
    if (heard.boot < self_.boot && from != facts_->at) look_for_twin(heard.about, heard.boot, from, out);
    return;
  }
  const member_row* row = members_.find(heard.about);
  const bool is_other = row != nullptr && row->present() && heard.boot < row->standing.boot && row->facts->at != from;
  if (is_other && row->twin != heard.boot) look_for_twin(heard.about, heard.boot, from, out);
}

/// Handles the answer of the other process: two processes run with one id.
void core::on_twin(const check& found, time_point now, effects_type& out) {
  if (found.target == self_.id) {
    member other = self();
    other.at = found.at;
    other.boot = found.twin;
    if (rival_ && rival_->boot == found.twin) {
      rival_->runs = true;
      rival_->unanswered = 0;
      rival_->next_at = now + rival_interval;
    }
    return tell_conflict(self(), std::move(other), out);
  }
  member_row* row = members_.find(found.target);
  if (row == nullptr || !row->present() || row->twin == found.twin || row->standing.boot == found.twin) return;
  if (found.twin_at.is_none()) return ask_known_process(*row, found, out);
  row->twin = found.twin;
  // Two processes of commit 27cdf93 overrule each other again and again, each time with another boot.
  if (row->twin_told_at && now - *row->twin_told_at < told_again_after) return;
  row->twin_told_at = now;
  member other = to_member(*row);
  other.at = found.twin_at;
  other.boot = found.twin;
  tell_conflict(to_member(*row), std::move(other), out);
}

/// The known process may have ended, and have been replaced by the one that has answered. So the known one must answer,
/// too.
void core::ask_known_process(const member_row& row, const check& found, effects_type& out) {
  if (row.at() == found.at) return;  // it is the same process, which now has another boot
  if (checks_.size() >= checks_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  checks_.push_back({.sequence = ++last_sequence_,
                     .target = row.key,
                     .addressee = row.tag(),
                     .at = row.at(),
                     .twin = found.twin,
                     .twin_at = found.at});
  send_ping(way_to(row.at()), last_sequence_, row.tag(), nullptr, out);
}

/// Handles a claim about a later process with this node's id at another address. If that process answers, it stays the
/// member. Otherwise the claim is outdated or forged, and is overruled.
void core::hear_rival(const claim& heard, time_point now, effects_type& out) {
  if (rival_ && rival_->boot >= heard.boot) {
    if (rival_->boot == heard.boot) rival_->incarnation = std::max(rival_->incarnation, heard.incarnation);
    return;
  }
  rival_ = rival{.boot = heard.boot, .incarnation = heard.incarnation, .at = heard.facts->at, .next_at = now};
  ask_rival(now, out);
}

void core::ask_rival(time_point now, effects_type& out) {
  if (rival_->unanswered >= rival_pings || phase_ != phase::running) {
    if (phase_ == phase::running) return overrule_process(rival_->boot, rival_->incarnation);
    rival_.reset();
    return;
  }
  ++rival_->unanswered;
  rival_->next_at = now + config_.probe_timeout;
  const endpoint at = rival_->at;
  look_for_twin(self_.id, rival_->boot, at, out);
}

/// Returns the boot and incarnation that other members know for this node's id. While a later process uses the id,
/// these are the values of that process.
standing core::known_standing() const noexcept {
  if (rival_ && rival_->runs) return {rival_->boot, rival_->incarnation, member_state::alive};
  return {self_.boot, incarnation_, member_state::alive};
}

/// Publishes a claim of this node that overrules another process with its id.
void core::overrule_process(std::uint64_t boot, std::uint64_t incarnation) {
  rival_.reset();
  // All members must accept the claim, even those that did not receive the other one.
  const bool last = boot - self_.boot == boot_jump_max && incarnation < incarnation_max;
  return last ? begin_next_life(boot, incarnation + 1) : begin_next_life(boot + 1, 0);
}

}  // namespace artillery::membership

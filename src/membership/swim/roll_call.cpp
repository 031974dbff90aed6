#include "membership/swim/roll_call.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// The sample keeps a false alarm cheap in a large cluster. Its passes are one probe interval apart.
constexpr std::size_t roll_sample_size = 16;
constexpr std::uint32_t roll_sample_passes = 4;
constexpr std::uint32_t roll_full_passes = 9;
constexpr std::uint32_t roll_last_pass = roll_sample_passes + roll_full_passes;

/// A mass failure affects at least two members, and one in four. Regular probes find fewer failures in time.
constexpr std::size_t mass_failure_min = 2;
constexpr std::size_t mass_failure_one_in = 4;

/// Pings leave in batches, so that their acks fit into the socket's buffer.
constexpr std::size_t roll_batch_max = 64;
constexpr int roll_batches_per_interval = 32;

/// The full passes last as long as an unconfirmed suspicion in a small cluster, with at least the default factor.
duration full_pass_spacing(const config& settings) noexcept {
  constexpr std::uint32_t factor_min = 6;
  return settings.probe_interval * settings.suspicion_mult * std::max(settings.suspicion_max_mult, factor_min) /
         (roll_full_passes - 1);
}

}  // namespace

// ---- who is called ----

void roll_call::start(failure_detector& detector, const step_context& step) {
  if (continues_at_ || step.members.present() < mass_failure_min || mutant(mutation::no_roll_call)) return;
  enlist(roll_sample_size, detector, step);
  continues_at_ = step.now + step.settings.probe_interval / roll_batches_per_interval;
}

void roll_call::enlist(std::size_t count, failure_detector& detector, const step_context& step) {
  std::vector<const member_row*> rows;
  for (const member_row& row : step.members) {
    if (row.present()) rows.push_back(&row);
  }
  step.random.shuffle(rows);
  rows.resize(std::min(rows.size(), count));
  // Streams are scarce, so members that are known to need one come first.
  entries_.clear();
  for (const bool is_blocked : {true, false}) {
    for (const member_row* row : rows) {
      if (row->path.is_blocked() == is_blocked) entries_.push_back({row->key, row->tag(), row->standing.incarnation});
    }
  }
  first_sequence_ = detector.reserve_sequences(static_cast<std::uint32_t>(entries_.size()));
  silent_ = next_ping_ = entries_.size();
  next_stream_ = 0;
}

/// Returns the member if it is present and has not answered, or null.
const member_row* roll_call::awaited(const entry& one, const member_table& members) noexcept {
  const member_row* row = one.has_answered ? nullptr : members.find(one.id);
  return row != nullptr && row->present() ? row : nullptr;
}

// ---- passes ----

roll_call::actions roll_call::expire(failure_detector& detector, const byte_budget& budget, stream_table& streams,
                                     const step_context& step) {
  if (!has_expired(continues_at_, step.now)) return {};
  if (next_ping_ == entries_.size()) {
    accept_newer_claims(step.members);
    if (pass_ >= roll_sample_passes && is_majority_silent()) {
      const config& c = step.settings;
      const duration least = suspicion_timeout_min(c.suspicion_mult, step.members.size() + 1, c.probe_interval);
      cut_off_until_ = step.now + least * c.suspicion_max_mult;
    }
    const bool is_needed = is_mass_failure() || awaits_unverified(step.members);
    if (!is_needed || pass_ == roll_last_pass || step.members.present() == 0) return finish(detector, step);
    begin_pass(detector, streams, step);
  }
  return {.pings = next_batch(budget, step), .failed = {}};
}

void roll_call::begin_pass(failure_detector& detector, stream_table& streams, const step_context& step) {
  if (pass_ == roll_sample_passes) enlist(step.members.present(), detector, step);
  ++pass_;
  next_ping_ = 0;
  const bool is_spaced = pass_ > roll_sample_passes && pass_ < roll_last_pass;
  next_pass_at_ = step.now + (is_spaced ? full_pass_spacing(step.settings) : step.settings.probe_interval);
  const bool is_retry = pass_ != 1 && pass_ != roll_sample_passes + 1;
  pass_helpers_.clear();
  if (!is_retry) return;
  if (!mutant(mutation::roll_call_only_direct)) choose_helpers();
  open_streams(streams, step);
}

/// Prefers responsive helpers, since others may have failed after their own ack.
void roll_call::choose_helpers() {
  pass_helpers_ = helpers_;
  if (mutant(mutation::asks_failed_helpers)) return;
  std::erase_if(pass_helpers_, [&](const endpoint& helper) { return unresponsive_.contains(helper); });
  if (pass_helpers_.empty()) pass_helpers_ = helpers_;
}

void roll_call::open_streams(stream_table& streams, const step_context& step) {
  std::size_t left = (step.settings.streams_max + 1) / 2;
  for (std::size_t seen = 0; seen < entries_.size() && left > 0; ++seen) {
    entry& one = entries_[next_stream_];
    if (const member_row* row = awaited(one, step.members)) {
      stream* opened = streams.open(stream_purpose::ping, row->at(), step);
      if (opened == nullptr) return;
      opened->who = one.id;
      opened->deadline = step.now + step.settings.probe_interval;
      one.had_stream = true;
      --left;
    }
    next_stream_ = (next_stream_ + 1) % entries_.size();
  }
}

std::vector<roll_call::call> roll_call::next_batch(const byte_budget& budget, const step_context& step) {
  const config& settings = step.settings;
  std::vector<call> pings;
  for (; next_ping_ < entries_.size(); ++next_ping_) {
    const member_row* row = step.members.find(entries_[next_ping_].id);
    if (row == nullptr || !row->present()) continue;
    // A suspect is called until it refutes, since gossip may have reached only failed members.
    if (entries_[next_ping_].has_answered && row->standing.state == member_state::alive) continue;
    const bool has_room = budget.allows_claims((pings.size() + 1) * datagram_size_least);
    if (pings.size() == roll_batch_max || !has_room) {
      continues_at_ = step.now + settings.probe_interval / roll_batches_per_interval;
      return pings;
    }
    pings.push_back({row, first_sequence_ + static_cast<std::uint32_t>(next_ping_)});
    if (pass_helpers_.empty()) continue;
    const endpoint& helper = pass_helpers_[static_cast<std::size_t>(step.random.below(pass_helpers_.size()))];
    unresponsive_.insert(helper);
    pings.back().helper = helper;
  }
  continues_at_ = std::max(next_pass_at_.value_or(step.now), step.now + settings.probe_timeout);
  return pings;
}

std::optional<roll_call::call> roll_call::call_to(const node_id& who, const member_table& members) const {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const entry& one) { return one.id == who; });
  const member_row* row = found == entries_.end() ? nullptr : awaited(*found, members);
  if (row == nullptr) return {};
  return call{row, first_sequence_ + static_cast<std::uint32_t>(found - entries_.begin())};
}

// ---- answers ----

/// Returns true for the first answer of a called member.
bool roll_call::accept(const ack& m) noexcept {
  const std::uint32_t index = m.sequence - first_sequence_;
  if (index >= entries_.size() || std::exchange(entries_[index].has_answered, true)) return false;
  --silent_;
  return true;
}

void roll_call::on_datagram_ack(const endpoint& from, const ack& m) {
  unresponsive_.erase(from);
  if (accept(m)) helpers_.push_back(from);
}

void roll_call::on_stream_ack(const ack& m) {
  if (!mutant(mutation::roll_call_only_udp) && accept(m)) ++stream_acks_;
}

/// A refutation or a restart counts as an answer.
void roll_call::accept_newer_claims(const member_table& members) {
  for (entry& one : entries_) {
    const member_row* row = awaited(one, members);
    if (row == nullptr || (row->tag() == one.addressee && row->standing.incarnation == one.incarnation)) continue;
    one.has_answered = true;
    --silent_;
  }
}

// ---- the result ----

bool roll_call::awaits_unverified(const member_table& members) const noexcept {
  if (mutant(mutation::calls_no_unverified)) return false;
  if (pass_ <= roll_sample_passes)
    return std::any_of(members.begin(), members.end(), std::mem_fn(&member_row::is_silent));
  return std::ranges::any_of(entries_, [&](const entry& one) {
    const member_row* row = awaited(one, members);
    return row != nullptr && row->is_silent();
  });
}

bool roll_call::is_mass_failure() const noexcept {
  return silent_ >= mass_failure_min && silent_ * mass_failure_one_in >= entries_.size();
}

roll_call::actions roll_call::finish(failure_detector& detector, const step_context& step) {
  const bool has_answers = silent_ < entries_.size() && !mutant(mutation::only_acks_are_contact);
  actions result{.pings = {}, .failed = {}, .has_contact = has_answers || !helpers_.empty() || stream_acks_ > 0};
  const bool has_result = is_mass_failure();
  // Where datagrams do not pass, only an unanswered stream is evidence.
  const bool lacks_datagrams = stream_acks_ > helpers_.size();
  for (const entry& one : entries_) {
    const member_row* row = awaited(one, step.members);
    result.has_failures |= has_result && !one.has_answered && row == nullptr;
    if (row == nullptr || !(has_result || (pass_ == roll_last_pass && row->is_silent()))) continue;
    if (one.had_stream || !(lacks_datagrams || row->path.is_blocked())) result.failed.push_back(one.id);
  }
  result.has_failures |= !result.failed.empty();
  if (has_result && result.has_contact && !mutant(mutation::dead_helpers_count)) detector.reset_health();
  cut_off_until_ = std::exchange(*this, {}).cut_off_until_;
  return result;
}

bool roll_call::may_be_cut_off(time_point now) const noexcept {
  return (is_majority_silent() || now < cut_off_until_) && !mutant(mutation::gossips_when_cut_off);
}

// ---- time ----

void roll_call::postpone(duration by) noexcept {
  postpone_timer(continues_at_, by);
  postpone_timer(next_pass_at_, by);
  cut_off_until_ += by;
  // Answers may wait unread, so a pause is never followed by the result.
  pass_ = std::min(pass_, roll_last_pass - 1);
}

void roll_call::hash(detail::state_hash& into, time_point now) const {
  into.add(entries_.size()).add(first_sequence_).add(helpers_.size()).add(stream_acks_);
  into.add(pass_).add(next_ping_).add(next_stream_).add(next_pass_at_, now).add(continues_at_, now);
  into.add(std::max(cut_off_until_, now) - now);
  for (const entry& one : entries_) {
    into.add(one.id).add(one.addressee).add(one.incarnation).add(one.has_answered).add(one.had_stream);
  }
  for (const endpoint& helper : helpers_) into.add(helper).add(unresponsive_.contains(helper));
  for (const endpoint& helper : pass_helpers_) into.add(helper);
}

}  // namespace artillery::membership

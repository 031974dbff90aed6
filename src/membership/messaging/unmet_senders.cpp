#include "membership/messaging/unmet_senders.hpp"

#include <algorithm>
#include <utility>

#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// More than one, since a datagram may be lost, and a member may have been cut off, too.
constexpr std::uint8_t lists_after_lost_contact = 3;

/// The receiver must still remember a process that it has known, or it would report its events as missed.
duration listed_age_max(const config& settings) noexcept {
  return settings.tombstone / 2;
}

/// True if the events of this process are repaired like those of any member.
bool is_introduced(short_name origin, std::uint64_t boot, const step_context& step) noexcept {
  if (origin == step.self.name()) return true;
  const member_row* row = step.members.find(origin);
  return row != nullptr && row->standing.boot == boot && row->introduced;
}

/// A process that only seems to have failed may still send events.
bool has_surely_ended(const ended_sender& process, const member_row& row) noexcept {
  return row.standing.boot > process.boot ||
         (row.standing.boot == process.boot && row.standing.state == member_state::left);
}

/// Sends the newest first, in as many datagrams as a repair may have.
void send_list(const member_row& to, const ended_processes& ended, const user_events& events,
               datagram_channel& datagrams, const step_context& step) {
  const std::size_t per_datagram = ended_senders_max(datagrams.safe_size());
  std::vector<ended_sender> all = ended.list(step.now);
  for (ended_sender& each : all) {
    const auto current = events.summarize(each.origin);
    if (current && current->boot == each.boot) each.last = current->base;
  }
  std::erase_if(all,
                [&](const ended_sender& each) { return each.last == 0 || each.age > listed_age_max(step.settings); });
  for (std::uint32_t left = datagrams.repair_allowance(); left > 0 && !all.empty(); --left) {
    const auto first = all.end() - static_cast<std::ptrdiff_t>(std::min(per_datagram, all.size()));
    datagrams.send(to.at(), ended_senders{.sender = step.self.name(), .entries = {first, all.end()}}, step);
    all.erase(first, all.end());
  }
}

}  // namespace

void unmet_senders::on_process(member_row& row) const noexcept {
  if (!established_at_) {
    row.owed = owed_events::later;
  } else {
    row.owed = row.present() || row.since >= *established_at_ ? owed_events::all : owed_events::all_if_running;
  }
}

std::optional<gap> unmet_senders::on_introduced(member_row& row, const ended_processes& ended, user_events& events) {
  // The date of its tombstone proves nothing: this node's clock lacks the times for which its machine was frozen.
  if (row.owed == owed_events::all_if_running) row.owed = owed_events::all;
  // A list may have named a process that only seemed to have failed.
  const std::uint64_t reported = ended.last_of({.origin = row.name(), .boot = row.standing.boot});
  if ((row.owed != owed_events::all && reported == 0) || mutant(mutation::hides_first_events)) return std::nullopt;
  return events.fix_start(row, reported);
}

// ---- processes that have ended ----

void unmet_senders::on_lost_contact() noexcept {
  if (established_at_ && !mutant(mutation::asks_for_no_senders)) lists_wanted_ = lists_after_lost_contact;
}

void unmet_senders::on_contact(const member_row& peer, datagram_channel& datagrams, const step_context& step) {
  // A new member knows no ended processes, so it must not get all requests.
  const bool is_another = peer.key != asked_last_ || step.members.present() == 1;
  if (lists_wanted_ == 0 || !is_another || !request_list(peer, datagrams, step)) return;
  --lists_wanted_;
  asked_last_ = peer.key;
}

void unmet_senders::on_question(const event_summary& m, const ended_processes& ended, datagram_channel& datagrams,
                                const step_context& step) {
  const member_row* asker = step.members.find(m.sender);
  const bool lacks_one = std::ranges::any_of(m.entries, [&](const event_entry& each) {
    return each.base > 0 && !is_introduced(each.origin, each.boot, step) && ended.last_of(each) < each.base;
  });
  if (!established_at_ || asker == nullptr || !lacks_one || mutant(mutation::forgets_unmet_senders)) return;
  if (look_ups_.try_start(step.now, step.settings.probe_interval))
    static_cast<void>(request_list(*asker, datagrams, step));
}

bool unmet_senders::request_list(const member_row& from, datagram_channel& datagrams, const step_context& step) const {
  if (std::min(from.facts->version_newest, step.self.published().version_newest) < messages_version_with_links ||
      !datagrams.budget().allows_events(step.settings.datagram_max))
    return false;
  datagrams.send(from.at(), ended_senders{.sender = step.self.name()}, step);
  return true;
}

void unmet_senders::on_list(const ended_senders& m, ended_processes& ended, const user_events& events,
                            datagram_channel& datagrams, const step_context& step) const {
  const member_row* sender = step.members.find(m.sender);
  if (sender == nullptr || !datagrams.budget().allows_events(step.settings.datagram_max)) return;
  if (m.entries.empty()) return send_list(*sender, ended, events, datagrams, step);
  for (const ended_sender& each : m.entries) {
    const time_point ended_at = step.now - each.age;
    if (!established_at_ || ended_at < *established_at_ || each.age > listed_age_max(step.settings)) continue;
    // Others may date an end late. But this node's first view shows which processes were there before.
    const member_row* row = step.members.find(each.origin);
    if (row != nullptr && row->owed != owed_events::all && has_surely_ended(each, *row)) continue;
    if (is_introduced(shorten(each.origin), each.boot, step)) continue;
    const event_entry position{.origin = shorten(each.origin), .boot = each.boot, .base = each.last};
    // Some of its events may have arrived before it was rejected.
    if (!ended.contains(position))
      ended.add(each.origin, each.boot, events.last_accounted(each.origin, each.boot), ended_at);
    if (const auto missed = ended.learn(position)) {
      step.counted.events_skipped += missed->count;
      step.out.deliver(*missed);
    }
  }
}

void unmet_senders::hash(detail::state_hash& into, time_point now) const {
  into.add(established_at_.has_value()).add(lists_wanted_).add(asked_last_);
  look_ups_.hash(into, now);
}

}  // namespace artillery::membership

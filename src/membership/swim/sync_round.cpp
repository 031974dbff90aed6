#include "membership/swim/sync_round.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include "membership/maps/map_mutant.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// True if the member is present at the sender, but failed here. It will either refute or fail there, too.
bool awaits_refutation(const claim& heard, const step_context& step) {
  const member_row* row = step.members.find(heard.about);
  if (row == nullptr || heard.state >= member_state::failed || mutant(mutation::syncs_before_refutation)) return false;
  // A member that `config::accept` rejects is not introduced, and stays failed.
  return row->standing.state == member_state::failed && row->standing.boot == heard.boot && row->introduced;
}

}  // namespace

bool sync_round::partner::try_again(const step_context& step) noexcept {
  constexpr int growing_pauses = 20;
  if (!pause.try_start(step.now, step.settings.gossip_interval / 4 * (attempts + 1))) return false;
  attempts = std::min(attempts + 1, growing_pauses);
  return true;
}

void sync_round::partner::observe(const stream* to, time_point now) noexcept {
  if (to != nullptr) run_timer_if(!to->up, connecting_since, now);
}

void sync_round::on_screened(const node_id& sender, const claim& heard) {
  const auto from = partners_.find(sender);
  if (from == partners_.end() || mutant(mutation::syncs_while_screening)) return;
  from->second.lacks_members |= heard.state == member_state::alive;
}

void sync_round::on_view(const stream& by, const push_pull& part, const step_context& step) {
  const auto from = partners_.find(by.who);
  if (from == partners_.end() || from->second.view_stream != by.number) return;
  bool& lacks_members = from->second.lacks_members;
  lacks_members |= part.is_partial && !mutant(mutation::syncs_with_partial_view);
  for (const push_pull_entry& each : part.entries) lacks_members |= awaits_refutation(each.claim, step);
  if (!part.last || (lacks_members && goal_ == goal::fetch)) return;
  from->second = {};
  from->second.has_sent_view = true;
  viewed_on_ = by.number;
  // The store has refused the offered maps of members that it did not know.
  for (auto& [id, each] : partners_) each.awaited.reset();
}

void sync_round::on_maps(const stream& by, const map_message& message) {
  const bool answers_comparison = by.purpose == stream_purpose::maps && !message.sums.empty();
  if (!answers_comparison || !viewed_on_ || by.number < *viewed_on_) return;
  const auto from = partners_.find(by.who);
  if (from == partners_.end() || message.sender != shorten(by.who).value) return;
  auto& awaited = from->second.awaited;
  std::map<std::uint64_t, map_stamp> needed;
  if (awaited) {
    for (const awaited_map& each : *awaited) needed.emplace(each.newest.owner, each.needed);
  }
  std::vector<awaited_map> next;
  for (const map_head& each : message.offers) {
    if (!awaited) next.push_back({each.stamp, each});
    if (const auto first = needed.find(each.owner); first != needed.end()) next.push_back({first->second, each});
  }
  awaited = std::move(next);
}

/// Returns the members that are alive and accept streams.
std::vector<const member_row*> sync_round::candidates(const step_context& step) const {
  const duration open_timeout = step.settings.probe_timeout * (goal_ == goal::fetch ? 4 : 1);
  std::vector<const member_row*> rows;
  std::size_t blocked = 0;
  for (const member_row& row : step.members) {
    const auto known = partners_.find(row.key);
    const bool is_blocked = known != partners_.end() && !mutant(map_mutation::sync_awaits_blocked) &&
                            has_expired(known->second.connecting_since, step.now - open_timeout);
    if (row.standing.state == member_state::alive && !is_blocked) rows.push_back(&row);
    if (is_blocked) ++blocked;
  }
  // After a mass failure, trying one listed member after another would take too long.
  const auto is_contact = [this](const member_row* row) { return std::ranges::count(contacts_, row->key) != 0; };
  const auto can_take_over = [&](const member_row* row) { return is_contact(row) && has_maps(*row); };
  if (blocked >= 2 && std::ranges::any_of(rows, can_take_over) && !mutant(mutation::syncs_with_oldest_only))
    std::erase_if(rows, std::not_fn(is_contact));
  return rows;
}

bool sync_round::poll(map_sharing& maps, stream_table& streams, const step_context& step) {
  constexpr std::size_t map_partners = 3;  // one alone may have missed a change, or lack the memory
  const auto start_of = [](const member_row* row) {
    return std::pair{mutant(map_mutation::syncs_with_newcomers) ? ~row->standing.boot : row->standing.boot, row->key};
  };
  std::vector<const member_row*> rows = candidates(step);
  if (!rows.empty() && !poll_view(**std::ranges::min_element(rows, {}, start_of), streams, step)) return false;
  const bool has_view = !rows.empty();
  std::erase_if(rows, [](const member_row* row) { return !has_maps(*row); });
  if (rows.empty()) {
    for (auto& [id, each] : partners_) each.connecting_since.reset();
    return has_view && std::none_of(step.members.begin(), step.members.end(),
                                    [](const member_row& row) { return row.present() && has_maps(row); });
  }
  std::vector<const member_row*> oldest(std::min(map_partners, rows.size()));
  std::ranges::partial_sort_copy(rows, oldest, {}, start_of, start_of);
  bool is_complete = true;
  for (const member_row* row : oldest) is_complete &= poll_maps(*row, maps, streams, step);
  return is_complete;
}

bool sync_round::poll_view(const member_row& row, stream_table& streams, const step_context& step) {
  partner& with = partners_[row.key];
  if (with.has_sent_view) return true;
  const stream* to = with.view_stream == 0 ? nullptr : streams.find(with.view_stream);
  if (to == nullptr) with.lacks_members = false;
  if (to == nullptr && with.try_again(step)) to = streams.open(stream_purpose::exchange, row.at(), step);
  if (to != nullptr) with.view_stream = to->number;
  with.observe(to, step.now);
  return false;
}

bool sync_round::poll_maps(const member_row& row, map_sharing& maps, stream_table& streams, const step_context& step) {
  partner& with = partners_[row.key];
  if (with.awaited) {
    if (goal_ == goal::deliver || mutant(map_mutation::sync_ends_at_offers)) return true;
    const auto is_settled = [&](const awaited_map& one) {
      const versioned_map* const held = maps.store().find(one.newest.owner);
      if (held != nullptr && one.needed <= held->head().stamp) return true;
      return !maps.wants(one.newest, step) && !mutant(map_mutation::sync_awaits_refused_map);
    };
    while (!with.awaited->empty() && is_settled(with.awaited->back())) with.awaited->pop_back();
    if (with.awaited->empty()) return true;
  }
  const auto leads_there = [&](const stream& each) {
    return each.purpose == stream_purpose::maps && each.who == row.key;
  };
  if (streams.find_if(leads_there) == nullptr && with.try_again(step)) maps.compare_with(row.key, streams, step);
  with.observe(streams.find_if(leads_there), step.now);
  return false;
}

void sync_round::hash(detail::state_hash& into, time_point now) const {
  into.add(goal_).add(viewed_on_.value_or(0));
  for (const node_id& each : contacts_) into.add(each);
  for (const auto& [id, each] : partners_) {
    into.add(id).add(each.view_stream).add(each.has_sent_view).add(each.connecting_since, now).add(each.attempts);
    into.add(each.awaited ? each.awaited->size() + 1 : 0).add(each.lacks_members);
    each.pause.hash(into, now);
  }
}

}  // namespace artillery::membership

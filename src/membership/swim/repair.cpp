// Repairs what gossip did not deliver: digests detect a difference, summaries find it (docs/internals/membership.md,
// "How news travels").
#include <algorithm>

#include "membership/core.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// Most datagrams that answer one summary; the next summary requests the rest.
constexpr std::uint32_t repair_datagrams_max = 4;

/// Most buckets that are requested at a time.
constexpr std::size_t buckets_asked_max = 3;

}  // namespace

membership::digests core::own_digests() const {
  const short_name me = shorten(self_.id);
  const standing known = known_standing();
  const std::uint32_t own = phase_ == phase::running ? digest_of(me, known.boot, known.incarnation) : 0;
  return {.view = members_.digest() ^ own, .events = user_events_.digest(me, self_.boot, members_)};
}

/// Compares the digests of another member with the own ones. If they differ although no news is in transit, one of the
/// two members has missed something.
void core::compare(const membership::digests& theirs, const endpoint& from, time_point now, effects_type& out) {
  if (mutant(mutation::no_digest_repair)) return;
  if (phase_ != phase::running) return;
  const membership::digests ours = own_digests();
  const member_row* row = members_.present_at(from);
  if (row != nullptr && !takes_datagrams(*row)) {
    // One exchange over TCP shows what differs. Missing events are then fetched.
    if (theirs == ours || now < view_repair_allowed_at_) return;
    view_repair_allowed_at_ = now + config_.probe_interval / 2;
    open_stream(stream_purpose::exchange, from, now, out);
    return;
  }
  if (theirs.view != ours.view && claims_.empty() && budget_.allows_claims(config_.datagram_max) &&
      now >= view_repair_allowed_at_) {
    view_repair_allowed_at_ = now + config_.probe_interval / 2;
    ++counters_.view_repairs;
    const bool large = members_.present() >= view_entries_max(safe_size());
    datagram_writer writer = large ? begin_datagram(view_buckets{shorten(self_.id), own_buckets()})
                                   : begin_datagram(summarize_view(0, ~std::uint64_t{0}));
    send_datagram(from, writer, out);
  }
  if (row != nullptr) ask_about_ended(*row, now, out);
  if (theirs.events == ours.events) events_agreed_at_ = now;
  // If there is always news, a difference that lasts this long is not in transit but missed.
  const bool missed = events_.empty() || now - events_agreed_at_ >= config_.gap_wait;
  const bool room = budget_.allows_events(config_.datagram_max);
  if (theirs.events != ours.events && missed && room && now >= event_repair_allowed_at_) {
    event_repair_allowed_at_ = now + config_.probe_interval / 2;
    events_agreed_at_ = now;  // if there is still much news, the next repair waits as long
    ++counters_.event_repairs;
    datagram_writer writer =
        begin_datagram(user_events_.summarize(shorten(self_.id), self_.boot, members_, event_entries_max(safe_size())));
    send_datagram(from, writer, out);
  }
}

/// Asks a member from which a probe or its answer has just arrived for the last events of ended processes.
void core::ask_about_ended(const member_row& peer, time_point now, effects_type& out) {
  if (!budget_.allows_events(config_.datagram_max)) return;
  event_summary question{
      .answer = false,
      .complete = false,
      .sender = shorten(self_.id),
      .entries = ended_.take_question(peer.key, event_entries_max(safe_size()), now, config_.probe_interval / 2)};
  if (question.entries.empty()) return;
  for (event_entry& entry : question.entries) {
    // Until a member restarts, its missing events still arrive.
    const auto current = user_events_.summarize(members_.find(entry.origin)->key);
    if (current && current->boot == entry.boot) entry = *current;
  }
  datagram_writer writer = begin_datagram(question);
  send_datagram(peer.at(), writer, out);
}

/// Reports the missed events of restarted processes that a summary shows. Answers a question with the positions that
/// are higher here.
void core::compare_ended(const endpoint& from, const event_summary& m, time_point now, effects_type& out) {
  std::vector<event> gaps;
  event_summary higher{.answer = true, .complete = false, .sender = shorten(self_.id), .entries = {}};
  for (const event_entry& entry : m.entries) {
    const member_row* origin = members_.find(entry.origin);
    if (origin == nullptr) continue;
    const bool is_current = origin->standing.boot == entry.boot;
    if (const auto missed = is_current ? std::nullopt : ended_.learn(entry)) gaps.emplace_back(*missed);
    const std::uint64_t last = is_current ? user_events_.base_of(origin->key) : ended_.last_of(entry);
    if (last > entry.base && higher.entries.size() < event_entries_max(safe_size())) {
      higher.entries.push_back({.origin = entry.origin, .boot = entry.boot, .base = last});
    }
  }
  hand_on(gaps, now, out);
  if (m.answer || m.complete || higher.entries.empty()) return;
  datagram_writer writer = begin_datagram(higher);
  send_datagram(from, writer, out);
}

bucket_sums core::own_buckets() const {
  bucket_sums sums = members_.buckets();
  const short_name me = shorten(self_.id);
  const standing known = known_standing();
  if (phase_ == phase::running) sums[bucket_of(me)] ^= digest_of(me, known.boot, known.incarnation);
  return sums;
}

bucket_set core::differing(const bucket_sums& theirs) const {
  const bucket_sums ours = own_buckets();
  bucket_set differ = 0;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    if (ours[i] != theirs[i]) differ |= bucket_set{1} << i;
  }
  return differ;
}

/// Handles the bucket sums of a view that is too large for one datagram. Requests a few of the buckets that differ.
void core::on_view_buckets(const endpoint& from, const view_buckets& m, effects_type& out) {
  const member_row* sender = members_.find(m.sender);
  if (phase_ != phase::running || sender == nullptr || !sender->present()) return;
  const std::size_t answered = 2 * config_.datagram_max;  // a list, and the claims that follow it
  if (!budget_.allows_claims(answered)) return;
  const std::size_t most = budget_.allows_claims(answered * buckets_asked_max) ? buckets_asked_max : 1;
  std::vector<std::uint64_t> buckets;
  const bucket_set differ = differing(m.sums);
  for (std::uint64_t i = 0; i < view_bucket_count; ++i) {
    if ((differ >> i & 1U) != 0) buckets.push_back(i);
  }
  random_.shuffle(buckets);
  buckets.resize(std::min(buckets.size(), most));
  constexpr std::size_t shift = 64 - view_bucket_bits;
  for (const std::uint64_t bucket : buckets) {
    const std::uint64_t first = bucket << shift;
    datagram_writer writer = begin_datagram(summarize_view(first, first | ((std::uint64_t{1} << shift) - 1)));
    send_datagram(from, writer, out);
  }
}

/// Lists the present members with names in [first, last], sorted. If they do not fit into a datagram, lists a random
/// run of them.
view_summary core::summarize_view(std::uint64_t first, std::uint64_t last) {
  view_summary summary{
      .step = repair_step::question, .sender = shorten(self_.id), .first = first, .last = last, .entries = {}};
  const auto add = [&](short_name name, const standing& s) {
    if (name.value >= first && name.value <= last) summary.entries.push_back({name, version_of(name, s)});
  };
  if (phase_ == phase::running) add(shorten(self_.id), known_standing());
  for (const member_row& row : members_) {
    if (row.present()) add(row.name(), row.standing);
  }
  auto& entries = summary.entries;
  std::sort(entries.begin(), entries.end(),
            [](const view_entry& a, const view_entry& b) { return a.name.value < b.name.value; });
  const std::size_t most = view_entries_max(safe_size());
  if (entries.size() > most) {
    const auto from = static_cast<std::size_t>(random_.below(entries.size() - most + 1));
    // A run at either end also covers the names beyond its last entry, so that each name lies in some run.
    if (from > 0) summary.first = entries[from].name.value;
    if (from + most < entries.size()) summary.last = entries[from + most - 1].name.value;
    entries = {entries.begin() + static_cast<std::ptrdiff_t>(from),
               entries.begin() + static_cast<std::ptrdiff_t>(from + most)};
  }
  return summary;
}

/// Number of datagrams that may answer a summary now, besides the list.
std::uint32_t core::repair_datagrams_now() const noexcept {
  return budget_.allows_claims((repair_datagrams_max + 1) * config_.datagram_max) ? repair_datagrams_max : 1;
}

void core::on_view_summary(const endpoint& from, const view_summary& m, time_point now, effects_type& out) {
  if (phase_ != phase::running || m.step == repair_step::claims || m.first > m.last) return;
  if (!budget_.allows_claims(2 * config_.datagram_max)) return;
  const view_summary ours = summarize_view(m.first, m.last);
  std::vector<short_name> differing;
  bool wanting = false;
  auto mine = ours.entries.begin();
  auto theirs = m.entries.begin();
  while (mine != ours.entries.end() || theirs != m.entries.end()) {
    const bool only_mine =
        theirs == m.entries.end() || (mine != ours.entries.end() && mine->name.value < theirs->name.value);
    const bool only_theirs =
        mine == ours.entries.end() || (theirs != m.entries.end() && theirs->name.value < mine->name.value);
    if (only_mine) {
      differing.push_back((mine++)->name);
    } else if (only_theirs) {
      wanting = true;
      differing.push_back((theirs++)->name);  // failed or left here, or unknown
    } else {
      const bool same = mine->version == theirs->version;
      if (!same) differing.push_back(mine->name);
      wanting |= !same;
      ++mine;
      ++theirs;
    }
  }
  // The claims may need several datagrams. These name the range of the question but list no members, so the receiver
  // compares nothing.
  view_summary reply{
      .step = repair_step::claims, .sender = shorten(self_.id), .first = m.first, .last = m.last, .entries = {}};
  datagram_writer writer = begin_datagram(reply);
  const std::size_t empty = writer.size();
  std::uint32_t datagrams_left = repair_datagrams_now();
  for (const short_name& name : differing) {
    std::optional<claim> what;
    if (name == shorten(self_.id)) {
      what = own_claim();
    } else if (const member_row* row = members_.find(name)) {
      what = claim_about(*row);
    }
    if (!what || writer.add(*what)) continue;
    send_datagram(from, writer, out);
    if (--datagrams_left == 0) break;
    writer = begin_datagram(reply);
    writer.add(*what);
  }
  if (datagrams_left > 0 && writer.size() > empty) send_datagram(from, writer, out);
  if (!wanting || m.step == repair_step::answer) return;
  view_summary list = ours;
  list.step = repair_step::answer;
  datagram_writer answer = begin_datagram(list);
  send_datagram(from, answer, out);
  view_repair_allowed_at_ = now + config_.probe_interval / 2;
}

void core::on_event_summary(const endpoint& from, const event_summary& m, time_point now, effects_type& out) {
  // Missing events take precedence over new ones. Without room nothing is sent; the member will ask again.
  if (!budget_.allows_claims(2 * config_.datagram_max)) return;
  datagram_writer writer = begin_datagram(gossip{}, room_for_repair(from, now));
  const std::size_t empty = writer.size();
  std::uint32_t datagrams_left = repair_datagrams_now();
  const short_name me = shorten(self_.id);
  std::vector<short_name> listed;
  bool go_on = true;
  for (const event_entry& entry : m.entries) {
    listed.push_back(entry.origin);
    const member_row* origin = members_.find(entry.origin);
    const bool known =
        entry.origin == me ? entry.boot == self_.boot : origin != nullptr && origin->standing.boot == entry.boot;
    if (!known) continue;
    if (entry.origin == me) user_events_.raise_sent(entry.base);
    if (origin != nullptr && origin->introduced) user_events_.hear_of(*origin, entry, now);
    go_on = go_on && send_lacking(from, entry, datagrams_left, writer, out);
  }
  if (m.complete) {
    // The sender has no events of origins that are not listed.
    const event_summary ours = user_events_.summarize(me, self_.boot, members_, event_entries_max(safe_size()));
    for (const event_entry& entry : ours.entries) {
      if (std::find(listed.begin(), listed.end(), entry.origin) != listed.end()) continue;
      go_on = go_on && send_lacking(from, {.origin = entry.origin, .boot = entry.boot}, datagrams_left, writer, out);
    }
  }
  if (go_on && writer.size() > empty) send_datagram(from, writer, out);
  compare_ended(from, m, now, out);
  if (m.answer || !m.complete) return;
  event_summary ours = user_events_.summarize(me, self_.boot, members_, event_entries_max(safe_size()));
  ours.answer = true;
  datagram_writer answer = begin_datagram(ours);
  send_datagram(from, answer, out);
}

/// Sends the kept events that the sender of `theirs` lacks. Returns false when the datagrams for one answer are used
/// up.
bool core::send_lacking(const endpoint& to, const event_entry& theirs, std::uint32_t& datagrams_left,
                        datagram_writer& writer, effects_type& out) {
  user_events_.lacking(theirs, [&](const event_record& record) {
    if (writer.add(record)) return true;
    send_datagram(to, writer, out);
    if (--datagrams_left == 0) return false;
    writer = begin_datagram(gossip{}, writer.limit());
    writer.add(record);
    return true;
  });
  return datagrams_left > 0;
}

/// Requests missing events from their origin, or from another member: always if the origin is gone, else one time in
/// three. Events that two requests did not bring are also fetched over streams, since datagrams may not reach this
/// node, or only small ones.
void core::ask_for_events(const node_id& origin, time_point now, effects_type& out) {
  if (mutant(mutation::no_digest_repair)) return;
  const auto entry = user_events_.summarize(origin);
  const member_row* row = members_.find(origin);
  if (!entry || row == nullptr) return;
  ++counters_.event_repairs;
  for (const std::uint64_t number : user_events_.missing_since(origin, now - 2 * config_.gossip_interval)) {
    fetches_.want(origin, entry->boot, number);
  }
  endpoint to = row->at();
  const bool ask_another = !row->present() || random_.chance(1, 3);
  if (ask_another) {
    const auto others = members_.draw_alive(1, origin, random_);
    if (!others.empty()) to = others.front()->at();
  }
  event_summary question{.answer = true, .complete = false, .sender = shorten(self_.id), .entries = {*entry}};
  datagram_writer writer = begin_datagram(question);
  send_datagram(to, writer, out);
  event_repair_allowed_at_ = now + config_.probe_interval / 2;
}

}  // namespace artillery::membership

#include "membership/swim/state_exchange.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "membership/mutant.hpp"
#include "membership/swim/view_repair.hpp"

namespace artillery::membership {
namespace {

/// Number of members above which anti-entropy becomes rarer, so that its cost per node grows only with the logarithm.
constexpr std::size_t push_pull_full_rate_members = 32;

/// Generous estimate of an entry's size in bytes, without the text of its facts.
constexpr std::size_t push_pull_entry_size = 80;

std::size_t size_estimate(const facts& f) {
  std::size_t size = push_pull_entry_size + f.name.size();
  for (const auto& [key, value] : f.tags) size += key.size() + value.size() + 4;
  return size;
}

duration exchange_interval(const step_context& step) noexcept {
  duration interval = step.settings.push_pull_interval;
  for (std::size_t n = push_pull_full_rate_members; n < step.members.present(); n *= 2)
    interval += step.settings.push_pull_interval;
  return interval;
}

/// The present member at the other end of a stream. Until the peer has named itself, this is a guess by its address.
const member_row* partner_of(const stream& to, const step_context& step) {
  const member_row* partner = to.who.is_none() ? step.members.present_at(to.peer) : step.members.find(to.who);
  if (partner != nullptr && partner->unverified && to.who.is_none()) return nullptr;
  return partner != nullptr && partner->present() ? partner : nullptr;
}

/// True if a row belongs into the view that is sent on this stream. `peer` is the member at its other end, or a guess.
bool is_sent_in_view(const member_row& row, const stream& to, const member_row* peer) noexcept {
  if ((to.buckets >> bucket_of(row.name()) & 1U) == 0) return false;
  if (&row == peer && (row.key == to.who || !row.present())) return true;  // the peer may have to refute this
  if (!row.buried) return !row.unverified || mutant(mutation::spreads_unverified);
  const bool is_new = to.joining && to.purpose == stream_purpose::serve && peer != nullptr;
  if (!is_new || mutant(mutation::withholds_buried)) return false;
  return peer->facts->version_newest >= messages_version_with_ages || mutant(mutation::spreads_buried);
}

/// True if a view for `receiver` omits members that are alive here.
bool omits_alive_members(const node_id& receiver, const step_context& step) {
  if (mutant(mutation::hides_partial_view)) return false;
  return std::any_of(step.members.begin(), step.members.end(), [&](const member_row& row) {
    return row.unverified && row.standing.state == member_state::alive && row.key != receiver;
  });
}

}  // namespace

void state_exchange::schedule(const step_context& step) {
  if (!step.self.is_running() || step.members.present() == 0) return exchange_at_.reset();
  if (!exchange_at_) exchange_at_ = step.now + random_offset(exchange_interval(step), step.random);
}

void state_exchange::expire(stream_table& streams, const step_context& step) {
  if (!has_expired(exchange_at_, step.now)) return;
  exchange_at_ = step.now + exchange_interval(step);
  const auto partner = step.members.draw_alive(1, step.self.id(), step.random);
  if (!partner.empty()) streams.open(stream_purpose::compare, partner.front()->at(), step);
}

void state_exchange::on_difference(stream& by, const roster& known, const user_events& events, stream_table& streams,
                                   const step_context& step) {
  if (step.members.size() > exchange_whole_max) return streams.send(by, own_buckets(step), step);
  by.purpose = stream_purpose::exchange;
  send_view(by, false, known, events, streams, step);
}

void state_exchange::on_buckets(stream& by, const view_buckets& m, const roster& known, const user_events& events,
                                stream_table& streams, const step_context& step) {
  if (by.purpose == stream_purpose::serve) return streams.send(by, own_buckets(step), step);
  by.buckets = differing_buckets(m.sums, step);
  if (by.buckets == 0) return streams.close(by.number, step);  // the difference has disappeared meanwhile
  by.purpose = stream_purpose::exchange;
  send_view(by, false, known, events, streams, step);
}

void state_exchange::send_view(stream& to, bool answer, const roster& known, const user_events& events,
                               stream_table& streams, const step_context& step) {
  if (!answer) ++step.counted.push_pulls;
  const bool may_be_forgotten = !to.joining && to.sender.is == claim_sender::status::unknown;
  push_pull part{.joining = answer ? may_be_forgotten : to.joining,
                 .answer = answer,
                 .last = false,
                 .before_you = 0,
                 .buckets = to.buckets,
                 .entries = {},
                 .is_partial = answer && omits_alive_members(to.who, step)};
  // Replay for a new member: the answer has a position before the last events, so the member requests them.
  const bool replays = answer && to.joining && step.settings.events_replayed > 0 && !mutant(mutation::no_replay);
  const auto replayed =
      replays ? events.bases_before_last(step.settings.events_replayed) : std::map<std::uint64_t, std::uint64_t>{};
  const auto base_for = [&](short_name origin, std::uint64_t base) {
    const auto found = replayed.find(origin.value);
    return found == replayed.end() ? base : std::min(base, found->second);
  };
  // The peer must receive all events that this node has sent since they met.
  const member_row* partner = partner_of(to, step);
  part.before_you = base_for(step.self.name(), partner != nullptr ? partner->sent_before : events.start_position());
  if (mutant(mutation::answers_as_of_now)) part.before_you = base_for(step.self.name(), events.sent());
  part.entries.push_back({step.self.own_claim(), events.sent(), true});
  const bool settled = !streams.is_introducing();
  std::size_t size = size_estimate(step.self.published());
  const auto add_entry = [&](const member_row& row) {
    push_pull_entry entry{known.claim_about(row, step), base_for(row.name(), events.start_position_of(row.key)),
                          row.due || settled};
    entry.claim.facts = row.facts;
    if (!row.present() && row.unverified) entry.claim.age = claim_age_max;
    size += size_estimate(*row.facts);
    part.entries.push_back(std::move(entry));
  };
  // The first part lists a guessed partner, so that the peer can check the guess.
  const member_row* unlisted = answer ? nullptr : partner;
  const member_row* peer = to.who.is_none() ? step.members.last_at(to.peer) : step.members.find(to.who);
  for (const member_row& row : step.members) {
    if (!is_sent_in_view(row, to, peer)) continue;
    if (size >= push_pull_frame_size) {
      if (unlisted != nullptr) add_entry(*std::exchange(unlisted, nullptr));
      streams.send(to, part, step);
      part.entries.clear();
      size = 0;
    }
    add_entry(row);
    if (&row == unlisted) unlisted = nullptr;
  }
  part.last = true;
  streams.send(to, part, step);
}

std::optional<claim_source> state_exchange::on_part(stream& by, const push_pull& m, stream_table& streams) {
  const bool serving = by.purpose == stream_purpose::serve;
  if (serving) {
    by.joining = m.joining;
    by.buckets = m.buckets;
  }
  const bool is_first_view = streams.elect_introducer(by);
  if (m.answer == serving || by.purpose == stream_purpose::ping || sends_later(by.purpose)) return {};
  return is_first_view ? claim_source::introduction : claim_source::exchange;
}

bool state_exchange::is_for_earlier_process(const push_pull& m, const step_context& step) {
  if (m.answer || m.buckets != all_buckets) return false;  // the sender has heard from this process
  bool lists_other = false;
  for (const push_pull_entry& entry : m.entries) {
    const claim& c = entry.claim;
    if (c.about == step.self.id() && c.boot == step.self.boot()) return false;
    lists_other |= c.facts != nullptr && c.facts->at == step.self.published().at;
  }
  return lists_other;
}

void state_exchange::learn_base(const push_pull_entry& entry, std::uint64_t base, bool introduces,
                                member_table& members, user_events& events, const step_context& step) {
  const claim& c = entry.claim;
  if (c.about == step.self.id() && c.boot == step.self.boot()) events.raise_sent(entry.events_base);
  member_row* row = members.find(c.about);
  if (row == nullptr || row->standing.boot != c.boot) return;
  if (!events.may_have_sent(*row, base)) {
    ++step.counted.refused_forged;
    return;
  }
  const bool firm = entry.firm || mutant(mutation::believes_any_beginning);
  const bool lower = row->introduced && (firm || step.settings.events_replayed > 0);
  const bool moves = !row->due || mutant(mutation::moves_the_beginning) || (lower && base < events.base_of(c.about));
  if (row->owed != owed_events::all && (!row->introduced || (introduces && moves))) {
    events.adopt_base(c.about, c.boot, base, lower, step.now);
    row->due |= firm;
  }
  if (!row->introduced || mutant(mutation::no_digest_repair)) return;
  events.hear_of(*row, {.origin = shorten(c.about), .boot = c.boot, .base = entry.events_base}, step.now);
}

}  // namespace artillery::membership

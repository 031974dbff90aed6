// Probes: direct, through other members and over TCP (SWIM, section 3.1; Lifeguard's nacks and local health).
#include <algorithm>

#include "membership/core.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// A helper sends a nack after this share of the time that the request says is left, so that it arrives in time.
constexpr int nack_at_percent = 80;
/// One in this many attempts to reach a failed member also uses TCP.
constexpr std::uint32_t reconnects_per_exchange = 4;
/// One in this many attempts contacts a member that failed long ago, and always uses TCP, too.
constexpr std::uint32_t rounds_between_searches = 3 * reconnects_per_exchange;

}  // namespace

void core::expire_probes(time_point now, effects_type& out) {
  if (probe_ && !probe_->answered && !probe_->asked && probe_->timeout_at <= now) ask_helpers(now, out);
  if (probe_ && !probe_->answered && probe_->given_up_at && *probe_->given_up_at <= now) {
    probe_->given_up_at.reset();
    suspect_probed(*probe_, now, out);
  }
  if (!probe_at_ || *probe_at_ > now) return;
  end_probe(now, out);
  start_probe(now, out);
}

void core::start_probe(time_point now, effects_type& out) {
  const duration interval = awareness_.scale(config_.probe_interval);
  probe_at_ = now + interval;
  // Answers that took a whole interval are no longer expected. Those of a twin are not repeated, so they get more time.
  std::erase_if(checks_, [](check& c) { return c.twin == 0 || std::exchange(c.is_old, true); });
  const member_row* target = ring_.next(members_, random_);
  if (target == nullptr) return;
  ++counters_.probes;
  // With poor local health the timeout is longer, but the helpers always get a quarter of the interval.
  const duration patience = target->round_trip.patience(config_.probe_timeout);
  const duration timeout = std::min(awareness_.scale(patience), interval - interval / 4);
  probe_ = probe{.sequence = ++last_sequence_,
                 .target = target->key,
                 .addressee = target->tag(),
                 .incarnation = target->standing.incarnation,
                 .at = target->at(),
                 .elsewhere = elsewhere_of(*target),
                 .sent_at = now,
                 .timeout_at = now + timeout,
                 .given_up_at = {},
                 .helpers = {}};
  send_ping(way_to(probe_->at), probe_->sequence, probe_->addressee, target, out);
  if (!probe_->elsewhere.is_none())
    send_ping(way_to(probe_->elsewhere), probe_->sequence, probe_->addressee, target, out);
  look_for_blocked_streams(*target, now, out);
}

void core::ask_helpers(time_point now, effects_type& out) {
  probe_->asked = true;
  ++counters_.probes_indirect;
  const member_row* target = members_.find(probe_->target);
  if (target == nullptr || !probe_at_) return;
  const duration left = std::max(*probe_at_ - now, duration::zero());
  const ping_request request{
      .sequence = probe_->sequence,
      .target = target->name(),
      .addressee = probe_->addressee,
      .left_ms = static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(left).count())};
  for (const member_row* helper : members_.draw_alive(config_.indirect_probes, target->key, random_)) {
    probe_->helpers.push_back(helper->at());
    datagram_writer writer = begin_datagram(request);
    piggyback(writer, 1);
    send_datagram(helper->at(), writer, out);
  }
  if (stream* over_tcp = open_stream(stream_purpose::ping, probe_->at, now, out)) over_tcp->deadline = *probe_at_;
}

void core::end_probe(time_point now, effects_type& out) {
  if (!probe_) return;
  const probe ended = *std::exchange(probe_, std::nullopt);
  if (ended.answered) return;
  ++counters_.probes_unanswered;
  // If helpers send neither ack nor nack, this node's own messages may be lost (Lifeguard, section IV.A).
  const auto silent = static_cast<std::uint32_t>(ended.helpers.size()) - ended.nacks;
  awareness_.worse(ended.helpers.empty() ? 1 : silent);
  suspect_probed(ended, now, out);
}

void core::suspect_probed(const probe& what, time_point now, effects_type& out) {
  member_row* row = members_.find(what.target);
  if (row == nullptr || row->tag() != what.addressee || row->standing.incarnation != what.incarnation) return;
  row->other.miss();
  suspect(node_id{what.target}, now, out);
}

/// Handles a refused TCP connection to the probed member: as far as this node can see, no process listens there. The
/// helpers get two more timeouts instead of the whole interval.
void core::hear_refusal(const endpoint& by, time_point now) {
  if (!probe_ || probe_->answered || !probe_->asked || probe_->at != by) return;
  probe_->given_up_at = now + 2 * (probe_->timeout_at - probe_->sent_at);
}

/// Measures the round trip of the ping itself. Acks over TCP or from a helper are ignored.
void core::measure_round_trip(const endpoint& from, const ack& m, time_point now, effects_type& out) {
  if (!probe_ || probe_->timed || probe_->sequence != m.sequence || !probe_->is_direct(from)) return;
  probe_->timed = true;
  member_row* row = members_.find(probe_->target);
  if (row == nullptr || row->tag() != probe_->addressee) return;
  row->round_trip.measure(now - probe_->sent_at);
  ++round_trips_;
  hear_observed(*row, m.seen_at, now, out);
}

void core::send_ping(const connection& to, std::uint32_t sequence, std::uint32_t addressee, const member_row* suspect,
                     effects_type& out) {
  datagram_writer writer = begin_datagram(
      ping{.sequence = sequence, .addressee = addressee, .sender = shorten(self_.id), .digests = own_digests()});
  // Lifeguard's buddy system: a ping to a suspect carries the suspicion, so that it can refute it.
  const bool told =
      suspect != nullptr && suspect->standing.state != member_state::alive && writer.add(claim_about(*suspect));
  // Others must learn of this process, too, if a later one uses its id.
  if (rival_) writer.add(own_claim());
  piggyback(writer, 1, told ? suspect->key : node_id{});
  send_datagram(to, writer, out);
}

/// Sends one ping now, besides the regular probe. The system chooses the source address: if members cannot reach the
/// advertised one, their acks to this ping still arrive, and name the right one.
void core::check_on(const member_row& row, effects_type& out) {
  if (checks_.size() >= checks_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  checks_.push_back({.sequence = ++last_sequence_, .target = row.key, .addressee = row.tag(), .at = row.at()});
  send_ping(connection::datagram(row.at()), last_sequence_, row.tag(), &row, out);
}

/// While this node leaves, it sends pings with its `left` claim to a few members, until one of them answers.
void core::say_farewell(time_point now, effects_type& out) {
  farewell_at_.reset();
  if (phase_ != phase::leaving || farewell_heard_) return;
  farewell_at_ = now + config_.gossip_interval;
  std::vector<const member_row*> present;
  for (const member_row& row : members_) {
    if (row.present()) present.push_back(&row);
  }
  random_.shuffle(present);
  present.resize(std::min<std::size_t>(present.size(), config_.gossip_fanout));
  for (const member_row* row : present) {
    if (checks_.size() >= checks_max) checks_.erase(checks_.begin());
    checks_.push_back(
        {.sequence = ++last_sequence_, .target = row->key, .addressee = row->tag(), .at = row->at(), .farewell = true});
    datagram_writer writer = begin_datagram(ping{
        .sequence = last_sequence_, .addressee = row->tag(), .sender = shorten(self_.id), .digests = own_digests()});
    const bool told = writer.add(own_claim());
    piggyback(writer, 1, told ? self_.id : node_id{});
    send_datagram(row->at(), writer, out);
  }
}

/// Answers pings to this node after it has left, as long as its process runs. The answer contains the `left` claim.
void core::answer_as_gone(const connection& from, bytes_view datagram, effects_type& out) {
  ++counters_.datagrams_received;
  const auto read = read_datagram(datagram, cluster_);
  if (read.error) return drop(read.error, from);
  const auto* asked = std::get_if<ping>(&read.value.body);
  if (asked == nullptr) return;
  const bool meant = asked->addressee == address_tag(self_.id, self_.boot);
  datagram_writer writer =
      meant ? begin_datagram(ack{asked->sequence, own_digests()}) : begin_datagram(stranger{asked->sequence});
  writer.add(own_claim());
  send_datagram(from.peer, writer, out);
}

void core::on_ping(const endpoint& from, const ping& m, time_point now, effects_type& out) {
  if (m.addressee != address_tag(self_.id, self_.boot) && !mutant(mutation::answers_for_anybody)) {
    datagram_writer writer = begin_datagram(stranger{m.sequence});
    writer.add(own_claim());
    return send_datagram(from, writer, out);
  }
  member_row* sender = members_.find(m.sender);
  const bool as_said = sender == nullptr || sender->facts->at == from;
  if (sender != nullptr) sender->other.hear_ping(as_said ? endpoint{} : from);
  datagram_writer writer =
      begin_datagram(ack{.sequence = m.sequence, .digests = own_digests(), .seen_at = as_said ? endpoint{} : from});
  // Tell the sender if it is suspected or declared failed here, so that it can refute that.
  const bool told =
      sender != nullptr && sender->standing.state != member_state::alive && writer.add(claim_about(*sender));
  piggyback(writer, 1, told ? sender->key : node_id{});
  send_datagram(from, writer, out);
  if (sender != nullptr) compare(m.digests, from, now, out);
}

void core::on_ack(const endpoint& from, const ack& m, time_point now, effects_type& out) {
  if (mutant(mutation::any_ack_counts) && probe_) probe_->answered = true;
  const auto asked_for = std::find_if(relays_.begin(), relays_.end(),
                                      [&](const relay& r) { return r.sequence == m.sequence && r.target == from; });
  if (asked_for != relays_.end()) {
    datagram_writer writer = begin_datagram(ack{asked_for->asker_sequence, own_digests()});
    piggyback(writer, 1);
    const connection asker = asked_for->asker;
    relays_.erase(asked_for);
    return send_datagram(asker, writer, out);
  }
  const auto checked = std::find_if(checks_.begin(), checks_.end(),
                                    [&](const check& c) { return c.sequence == m.sequence && c.at == from; });
  if (checked != checks_.end() && checked->twin != 0) {
    const check twin = *checked;
    checks_.erase(checked);
    return on_twin(twin, now, out);
  }
  if (checked != checks_.end()) {
    // A member that has left as well says so in its ack. Such an ack does not count, since it does not pass the claim
    // on.
    const member_row* row = members_.find(checked->target);
    farewell_heard_ |= checked->farewell && row != nullptr && row->present();
    if (row != nullptr) hear_observed(*row, m.seen_at, now, out);
    return compare(m.digests, from, now, out);
  }
  if (!probe_ || probe_->answered || probe_->sequence != m.sequence) return;
  const bool direct = probe_->is_direct(from);
  const bool helped = std::find(probe_->helpers.begin(), probe_->helpers.end(), from) != probe_->helpers.end();
  if (!direct && !helped) return;
  probe_->answered = true;
  if (!probe_->asked) awareness_.better();
  member_row* row = members_.find(probe_->target);
  if (!direct && row != nullptr) row->other.answers_through_others();
  if (!probe_->timed) note_detour(node_id{probe_->target}, out);
  compare(m.digests, from, now, out);
}

void core::on_ping_request(const endpoint& from, const ping_request& m, time_point now, effects_type& out) {
  const member_row* target = members_.find(m.target);
  const bool full = relays_.size() >= relays_max && !mutant(mutation::unbounded_relays);
  if (target == nullptr || full) {
    ++counters_.dropped_over_limit;
    datagram_writer writer = begin_datagram(nack{m.sequence});
    return send_datagram(from, writer, out);
  }
  const duration left =
      std::min<duration>(std::chrono::milliseconds{m.left_ms}, awareness_.scale(config_.probe_interval));
  relays_.push_back({.sequence = ++last_sequence_,
                     .target = target->at(),
                     .asker = way_to(from),
                     .asker_sequence = m.sequence,
                     .nack_at = now + left * nack_at_percent / 100,
                     .ends_at = now + left});
  send_ping(way_to(target->at()), last_sequence_, m.addressee, target, out);
}

void core::expire_relays(time_point now, effects_type& out) {
  for (relay& r : relays_) {
    if (r.nacked || r.nack_at > now) continue;
    r.nacked = true;
    datagram_writer writer = begin_datagram(nack{r.asker_sequence});
    send_datagram(r.asker, writer, out);
  }
  std::erase_if(relays_, [&](const relay& r) { return r.nacked && r.ends_at <= now; });
}

void core::on_nack(const endpoint& from, const nack& m) {
  if (!probe_ || probe_->sequence != m.sequence) return;
  const auto helper = std::find(probe_->helpers.begin(), probe_->helpers.end(), from);
  if (helper == probe_->helpers.end()) return;
  ++probe_->nacks;
  // Repeated nacks do not raise the count above the number of helpers. A helper may still send an ack.
  if (probe_->nacks > probe_->helpers.size()) probe_->nacks = static_cast<std::uint32_t>(probe_->helpers.size());
}

/// Another process answers at the address of the member that was pinged, so that member is gone. But if the two publish
/// one address, the answer says nothing about the member. Then it can refute, as any suspicion.
void core::on_stranger(const endpoint& from, const stranger& m, time_point now, effects_type& out) {
  node_id gone;
  std::uint32_t addressee = 0;
  if (probe_ && probe_->sequence == m.sequence && probe_->at == from) {
    gone = probe_->target;
    addressee = probe_->addressee;
    probe_->answered = true;  // another process answered; there is nothing to suspect
  }
  for (const check& c : checks_) {
    if (c.sequence != m.sequence || c.at != from) continue;
    gone = c.target;
    addressee = c.addressee;
  }
  member_row* row = gone.is_none() ? nullptr : members_.find(gone);
  // If a later process of the same member answered, its claim was applied from this message. Its tag then differs.
  if (row == nullptr || !row->present() || row->tag() != addressee) return;
  if (from != row->facts->at) return members_.reach_at(*row, {});
  if (row->shares_address) return suspect(gone, now, out);
  declare_failed(gone, now, out);
}

/// Contacts one failed member again, since perhaps only the network had failed.
void core::reconnect(time_point now, effects_type& out) {
  reconnect_at_.reset();
  std::vector<const member_row*> failed_ones = members_.gone_rows();
  const bool searches = ++reconnect_round_ % rounds_between_searches == 0;
  std::erase_if(failed_ones, [searches](const member_row* row) {
    return row->standing.state != member_state::failed || row->buried != searches;
  });
  if (failed_ones.empty() || mutant(mutation::no_reconnect)) return;
  const member_row& row = *failed_ones[static_cast<std::size_t>(random_.below(failed_ones.size()))];
  if (members_.present() == 0) checks_.clear();  // without members to probe, nothing else clears them
  check_on(row, out);
  if (reconnect_round_ % reconnects_per_exchange == 0) {
    open_stream(stream_purpose::exchange, row.at(), now, out);
  }
}

}  // namespace artillery::membership

// How a node finds its cluster and keeps its view complete: seeds, and full exchanges of state over streams.
#include <algorithm>

#include "base/assert.hpp"
#include "membership/core.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// A seed is reported once the pause between attempts has grown to this many times `config::seed_retry`.
constexpr int silent_after = 8;

/// Number of members above which anti-entropy becomes rarer, so that its cost per node grows only with the logarithm.
constexpr std::size_t push_pull_full_rate_members = 32;

/// Number of advisory seeds that are tried for the first time within one `config::seed_retry`.
constexpr int advisory_seeds_at_a_time = 16;

/// Generous estimate of an entry's size in bytes, without the text of its facts.
constexpr std::size_t push_pull_entry_size = 80;

std::size_t size_estimate(const facts& f) {
  std::size_t size = push_pull_entry_size + f.name.size();
  for (const auto& [key, value] : f.tags) size += key.size() + value.size() + 4;
  return size;
}

/// True if what the stream is for is sent at the end of the input.
bool sends_later(stream_purpose purpose) noexcept {
  return purpose == stream_purpose::messages || purpose == stream_purpose::fetch ||
         purpose == stream_purpose::datagrams;
}

/// Returns how long another advisory seed waits for its first attempt. Advisory seeds may be many members of one
/// cluster. They are tried one after another, since one that answers is enough to learn of the others.
duration delay_of_advisory_seed(const std::vector<seed>& seeds, duration retry) {
  const auto is_advisory = [](const seed& s) { return s.forgotten_at.has_value(); };
  if (std::none_of(seeds.begin(), seeds.end(), is_advisory)) return {};
  const auto waiting =
      std::count_if(seeds.begin(), seeds.end(), [&](const seed& s) { return is_advisory(s) && !s.tried; });
  return retry / advisory_seeds_at_a_time * (waiting + 1);
}

}  // namespace

// ---- seeds ----

std::error_code core::add_seed(const endpoint& at, time_point now, effects_type& out, seed_kind kind) {
  if (at.is_none()) return errc::invalid_argument;
  if (phase_ == phase::leaving || phase_ == phase::left) return errc::has_left;
  // A given seed may be an address that moves from machine to machine.
  if (kind == seed_kind::advisory && is_own_address(at)) return {};
  const auto forgotten_at = kind == seed_kind::given ? std::nullopt : std::optional{now + config_.tombstone};
  const auto known = std::find_if(seeds_.begin(), seeds_.end(), [&](const seed& s) { return s.at == at; });
  if (known != seeds_.end()) {
    if (known->forgotten_at) known->forgotten_at = forgotten_at;
    return {};
  }
  if (seeds_.size() >= config_.seeds_max) {
    const auto advisory = std::find_if(seeds_.begin(), seeds_.end(), [](const seed& s) { return s.forgotten_at; });
    if (advisory == seeds_.end()) return errc::would_overflow;
    seeds_.erase(advisory);
  }
  const duration delay = forgotten_at ? delay_of_advisory_seed(seeds_, config_.seed_retry) : duration{};
  seeds_.push_back({.at = at, .next_try = now + delay, .wait = config_.seed_retry, .forgotten_at = forgotten_at});
  if (phase_ == phase::running) expire_seeds(now, out);
  return {};
}

void core::expire_seeds(time_point now, effects_type& out) {
  if (phase_ != phase::running) return;
  std::erase_if(seeds_, [&](const seed& s) { return s.forgotten_at && is_own_address(s.at); });
  forget_seeds(now);
  for (seed& s : seeds_) {
    if (s.next_try > now) continue;
    s.tried = true;
    if (is_own_address(s.at) || members_.present_at(s.at) != nullptr) {
      // This seed is this node or a present member. Check it again later, since it may be lost meanwhile.
      s.wait = config_.seed_retry;
      s.next_try = now + config_.seed_retry_max;
      continue;
    }
    const auto jitter = static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(s.wait.count()) / 4 + 1));
    s.next_try = now + (mutant(mutation::no_seed_retry) ? duration{std::chrono::hours{24}} : s.wait) + duration{jitter};
    s.wait = std::min(s.wait * 2, config_.seed_retry_max);
    const bool trying = std::any_of(streams_.begin(), streams_.end(), [&](const stream& open) {
      return open.purpose == stream_purpose::join && open.peer == s.at;
    });
    if (!trying) open_stream(stream_purpose::join, s.at, now, out);
  }
}

/// Drops advisory seeds of members that have left, and those that were not confirmed for long. A node that is alone
/// keeps them all: they may be its only way back.
void core::forget_seeds(time_point now) {
  const bool is_alone = members_.present() == 0;
  for (seed& s : seeds_) {
    if (is_alone && s.forgotten_at) s.forgotten_at = now + config_.tombstone;
  }
  if (is_alone) return;
  std::erase_if(seeds_, [&](const seed& s) {
    return s.forgotten_at && s.next_try <= now && (*s.forgotten_at <= now || has_left_from(s.at));
  });
}

/// True if a member left voluntarily at this address, and no other is there.
bool core::has_left_from(const endpoint& at) const {
  if (members_.present_at(at) != nullptr) return false;
  const auto gone = members_.gone_rows();
  return std::any_of(gone.begin(), gone.end(), [&](const member_row* row) {
    return row->standing.state == member_state::left && row->facts->at == at;
  });
}

std::vector<endpoint> core::contacts(std::size_t max) const {
  std::vector<endpoint> all;
  const auto add = [&](const endpoint& at) {
    if (all.size() < max && std::find(all.begin(), all.end(), at) == all.end()) all.push_back(at);
  };
  for (const member_row& row : members_) {
    if (row.present()) add(row.facts->at);
  }
  for (const member_row* row : members_.gone_rows()) {
    if (row->standing.state == member_state::failed) add(row->facts->at);
  }
  for (const seed& s : seeds_) {
    if (s.forgotten_at && !has_left_from(s.at)) add(s.at);
  }
  return all;
}

/// Announces this node by a datagram, in case only streams are blocked.
void core::announce_to(const endpoint& to, effects_type& out) {
  datagram_writer writer = begin_datagram(announce{});
  writer.add(own_claim());
  send_datagram(to, writer, out);
}

/// True if `config::accept` accepts the sender, or is not set. Other senders get no information. A sender whose claim
/// is older than the known one gets an answer, too: so it learns which claim it must overrule.
bool core::is_admitted(const claim& sender) const {
  return !config_.accept || (members_.find(sender.about) != nullptr && may_be_known(sender));
}

/// Answers with the own claim and as many others as fit. When many members announce themselves at once, the byte limit
/// leaves room only for the own claim. The new members then get the others by repair.
void core::on_announce(const endpoint& from, const items& with, effects_type& out) {
  if (phase_ != phase::running || with.claims.empty() || !is_admitted(with.claims.front())) return;
  datagram_writer writer = begin_datagram(gossip{});
  writer.add(own_claim());
  if (!budget_.allows_claims(config_.datagram_max)) return send_datagram(from, writer, out);
  for (const member_row& row : members_) {
    if (row.standing.state == member_state::alive && !writer.add(claim_about(row))) break;
  }
  send_datagram(from, writer, out);
}

// ---- streams ----

stream* core::open_stream(stream_purpose purpose, const endpoint& to, time_point now, effects_type& out) {
  // Streams that the application waits for have a reserve. So streams to members that may have failed do not delay
  // them.
  const bool for_application = purpose == stream_purpose::messages || purpose == stream_purpose::fetch;
  if (streams_.size() >= config_.streams_max * (for_application ? 3 : 2)) {
    ++counters_.dropped_over_limit;
    return nullptr;
  }
  const std::uint64_t number = next_stream_;
  next_stream_ += 2;
  const bool joining = members_.present() == 0;
  if (joining) introducer_ = 0;
  streams_.push_back({.number = number,
                      .purpose = purpose,
                      .peer = to,
                      .deadline = now + config_.stream_timeout,
                      .joining = joining,
                      .introduces = joining});
  out.open(number, to);
  return &streams_.back();
}

void core::link(const connection& which, link_state state, time_point now, effects_type& out) {
  // A node that has left closes new connections at once, so that the peer does not wait.
  if (phase_ == phase::left && state == link_state::up) return out.close(which.number);
  if (!active() || !which.is_stream) return;
  note_pause(now, out);
  if (state == link_state::up) hear_contact(which, now, out);
  const auto found =
      std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) { return s.number == which.number; });
  if (state == link_state::down) {
    if (found == streams_.end()) return;
    const stream lost = *found;
    if (lost.purpose == stream_purpose::ping && !lost.up) hear_refusal(lost.peer, now);
    if (!lost.up) note_unopened(lost, out);
    lose_stream(lost, out);
  } else if (state == link_state::up && found == streams_.end()) {
    const auto served = std::count_if(streams_.begin(), streams_.end(),
                                      [](const stream& s) { return s.purpose == stream_purpose::serve; });
    if (which.outgoing() || static_cast<std::size_t>(served) >= config_.streams_max) {
      ++counters_.dropped_over_limit;
      out.close(which.number);
      return;
    }
    streams_.push_back({.number = which.number,
                        .purpose = stream_purpose::serve,
                        .peer = which.peer,
                        .deadline = now + config_.stream_timeout,
                        .up = true,
                        .certified = which.certified.node});
  } else if (state == link_state::up) {
    found->certified = which.certified.node;
    if (refuse_misnamed(*found, found->who, out)) return finish_input(now, out);
    found->up = true;
    note_opened(found->peer);
    const auto ask = [&](std::uint32_t sequence, std::uint32_t addressee) {
      send_frame(
          *found,
          ping{.sequence = sequence, .addressee = addressee, .sender = shorten(self_.id), .digests = own_digests()},
          out);
    };
    const member_row* partner = members_.present_at(found->peer);
    if (sends_later(found->purpose)) {
      found->deadline = now + config_.stream_timeout;
    } else if (found->purpose == stream_purpose::ping) {
      if (probe_ && !probe_->answered && probe_->at == found->peer) {
        ask(probe_->sequence, probe_->addressee);
      } else {
        end_stream(found->number, out);
      }
    } else if (found->purpose == stream_purpose::compare && partner != nullptr) {
      ask(++last_sequence_, partner->tag());
    } else {
      ++counters_.push_pulls;
      send_state(*found, false, out);
    }
  }
  finish_input(now, out);
}

void core::not_opened(const connection& which, time_point now, effects_type& out) {
  if (mutant(mutation::shortage_is_refusal)) return link(which, link_state::down, now, out);
  if (!active()) return;
  note_pause(now, out);
  const auto found =
      std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) { return s.number == which.number; });
  if (found == streams_.end()) return;
  lose_stream(stream{*found}, out);
  finish_input(now, out);
}

void core::transfer(const connection& which, time_point now, effects_type& out) {
  if (!active()) return;
  note_pause(now, out);
  for (stream& s : streams_) {
    // A ping ends with its probe.
    if (s.number == which.number && s.purpose != stream_purpose::ping) {
      s.deadline = std::max(s.deadline, now + config_.stream_timeout);
    }
  }
  finish_input(now, out);
}

void core::lose_stream(const stream& lost, effects_type& out) {
  std::erase_if(streams_, [&](const stream& s) { return s.number == lost.number; });
  if (lost.purpose == stream_purpose::datagrams) lose_wrapped(lost.who);
  if (lost.purpose == stream_purpose::join && !lost.greeted) miss_seed(lost.peer, out);
}

/// Handles a seed that did not answer over TCP. Perhaps datagrams reach it.
void core::miss_seed(const endpoint& at, effects_type& out) {
  if (phase_ != phase::running) return;
  announce_to(at, out);
  const auto found = std::find_if(seeds_.begin(), seeds_.end(), [&](const seed& s) { return s.at == at; });
  const bool is_silent = found != seeds_.end() && found->wait >= silent_after * config_.seed_retry;
  if (!is_silent || silent_seeds_.size() >= seeds_.size()) return;
  silent_seeds_.push_back({at, found->forgotten_at ? seed_kind::advisory : seed_kind::given});
}

void core::end_stream(std::uint64_t number, effects_type& out) {
  std::erase_if(streams_, [&](const stream& s) { return s.number == number; });
  out.close(number);
}

/// Ends a stream to a node of another cluster. The side that accepted it answers first, so that both sides can report
/// the difference. Otherwise the other side would only see that its connections end.
void core::end_foreign(stream& with, effects_type& out) {
  if (with.purpose == stream_purpose::serve) send_frame(with, stranger{}, out);
  const stream ended = with;
  out.close(ended.number);
  lose_stream(ended, out);
  // `take_foreign` reports it.
  std::erase_if(silent_seeds_, [&](const silent_seed& one) { return one.at == ended.peer; });
}

/// Ends a stream to a node that cannot be `who` by its certificate. Returns false if it can, or if `who` is not known.
bool core::refuse_misnamed(const stream& with, const node_id& who, effects_type& out) {
  if (who.is_none() || with.certified.is_none() || with.certified == who) return false;
  if (misnamed_.size() < streams_.size()) misnamed_.push_back({with.peer, who, with.certified});
  const stream ended = with;
  out.close(ended.number);
  lose_stream(ended, out);
  return true;
}

void core::expire_streams(time_point now, effects_type& out) {
  std::vector<stream> late;
  for (const stream& s : streams_) {
    if (s.deadline <= now) late.push_back(s);
  }
  for (const stream& s : late) {
    end_stream(s.number, out);
    if (!s.up) note_unopened(s, out);
    if (s.purpose == stream_purpose::datagrams) lose_wrapped(s.who);
    if (s.purpose == stream_purpose::join && !s.greeted) miss_seed(s.peer, out);
  }
}

void core::send_frame(stream& to, const message_body& body, effects_type& out) {
  write_frame(buffer_, cluster_, !to.spoken, body);
  to.spoken = true;
  ++counters_.frames_sent;
  out.network_effects::send(connection::stream(to.number, to.peer), buffer_);
}

void core::receive_frame(const connection& from, bytes_view frame, time_point now, effects_type& out) {
  const auto found =
      std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) { return s.number == from.number; });
  if (found == streams_.end()) return;  // already closed here
  ++counters_.frames_received;
  auto read = read_frame(frame, cluster_, !found->greeted);
  if (read.error) {
    drop(read.error, from);
    return read.error == errc::wrong_cluster ? end_foreign(*found, out) : end_stream(from.number, out);
  }
  found->greeted = true;
  packet& m = read.value;
  if (auto* exchange = std::get_if<push_pull>(&m.body)) return on_push_pull(from.number, *exchange, now, out);
  if (const auto* p = std::get_if<ping>(&m.body); p != nullptr && found->purpose == stream_purpose::serve) {
    if (p->addressee == address_tag(self_.id, self_.boot)) {
      send_frame(*found, ack{p->sequence, own_digests()}, out);
    } else {
      send_frame(*found, stranger{p->sequence}, out);
    }
    return;
  }
  if (const auto* w = std::get_if<wrapped>(&m.body); w != nullptr && found->purpose == stream_purpose::serve) {
    return on_wrapped(*found, *w, now, out);
  }
  if (const auto* d = std::get_if<direct>(&m.body); d != nullptr && found->purpose == stream_purpose::serve) {
    return on_direct(*found, *d, now, out);
  }
  if (const auto* r = std::get_if<receipt>(&m.body); r != nullptr && found->purpose == stream_purpose::messages) {
    return on_receipt(*found, *r, now, out);
  }
  if (const auto* q = std::get_if<event_request>(&m.body); q != nullptr && found->purpose == stream_purpose::serve) {
    return on_event_request(*found, *q, now, out);
  }
  if (std::holds_alternative<event_reply>(m.body) && found->purpose == stream_purpose::fetch) {
    const endpoint peer = found->peer;
    return on_event_reply(from.number, m.items, peer, now, out);
  }
  if (found->purpose == stream_purpose::ping && probe_ && probe_->at == found->peer) {
    const auto* a = std::get_if<ack>(&m.body);
    const auto* s = std::get_if<stranger>(&m.body);
    const endpoint peer = found->peer;
    end_stream(from.number, out);
    if (a != nullptr) on_ack(peer, *a, now, out);
    if (s != nullptr) on_stranger(peer, *s, now, out);
    return;
  }
  if (const auto* b = std::get_if<view_buckets>(&m.body);
      b != nullptr && (found->purpose == stream_purpose::serve || found->purpose == stream_purpose::compare)) {
    return on_view_buckets(*found, *b, out);
  }
  if (found->purpose == stream_purpose::compare) {
    // If another process answers there, its view is compared as well.
    const auto* a = std::get_if<ack>(&m.body);
    if (a != nullptr || std::holds_alternative<stranger>(m.body)) {
      return on_compared(from.number, a == nullptr ? membership::digests{} : a->digests, now, out);
    }
  }
  end_stream(from.number, out);  // an unexpected frame, or a late one
}

// ---- push-pull ----

/// True while this node receives its first view. Until then, reports of other members change its start positions for
/// events.
bool core::is_introduced_now() const {
  return std::any_of(streams_.begin(), streams_.end(), [](const stream& s) { return s.introduces; });
}

/// True if this node knows at least `known` members and is not being introduced. Then it takes the start position for a
/// new member's events from the member's own facts.
bool core::counts_from_facts(std::size_t known) const {
  return members_.present() >= known && !is_introduced_now();
}

/// Number of events that this node had sent when it met the peer of this stream. The peer must receive all later ones.
std::uint64_t core::sent_before(const stream& to) const {
  const member_row* partner = to.who.is_none() ? members_.present_at(to.peer) : members_.find(to.who);
  const bool known = partner != nullptr && partner->present() && !mutant(mutation::answers_as_of_now);
  return known ? partner->sent_before : user_events_.sent();
}

void core::send_state(stream& to, bool answer, effects_type& out) {
  push_pull part{.joining = to.joining && !answer,
                 .answer = answer,
                 .last = false,
                 .before_you = 0,
                 .buckets = to.buckets,
                 .entries = {}};
  // Replay for a new member: the answer has a position before the last events, so the member requests them.
  const bool replays = answer && to.joining && config_.events_replayed > 0 && !mutant(mutation::no_replay);
  const auto replayed =
      replays ? user_events_.bases_before_last(config_.events_replayed) : std::map<std::uint64_t, std::uint64_t>{};
  const auto base_for = [&](short_name origin, std::uint64_t base) {
    const auto found = replayed.find(origin.value);
    return found == replayed.end() ? base : std::min(base, found->second);
  };
  part.before_you = base_for(shorten(self_.id), sent_before(to));
  part.entries.push_back({own_claim(), user_events_.sent(), true});
  const bool settled = !is_introduced_now();
  std::size_t size = size_estimate(*facts_);
  for (const member_row& row : members_) {
    if ((to.buckets >> bucket_of(row.name()) & 1U) == 0) continue;
    if (size >= push_pull_frame_size) {
      send_frame(to, part, out);
      part.entries.clear();
      size = 0;
    }
    push_pull_entry entry{claim_about(row), base_for(row.name(), user_events_.base_of(row.key)), row.due || settled};
    entry.claim.facts = row.facts;
    size += size_estimate(*row.facts);
    part.entries.push_back(std::move(entry));
  }
  part.last = true;
  send_frame(to, part, out);
}

/// Entries are sent only if the views differ. So an exchange of equal views costs the same for any number of members.
/// If the views differ in a few members, it costs as much as their buckets.
void core::on_compared(std::uint64_t number, const membership::digests& theirs, time_point now, effects_type& out) {
  const auto found =
      std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) { return s.number == number; });
  if (theirs.view != own_digests().view) {
    if (members_.size() > exchange_whole_max) {
      return send_frame(*found, view_buckets{shorten(self_.id), own_buckets()}, out);
    }
    ++counters_.push_pulls;
    found->purpose = stream_purpose::exchange;
    return send_state(*found, false, out);
  }
  const endpoint peer = found->peer;
  end_stream(number, out);
  compare(theirs, peer, now, out);
}

void core::on_view_buckets(stream& by, const view_buckets& m, effects_type& out) {
  if (by.purpose == stream_purpose::serve) {
    return send_frame(by, view_buckets{shorten(self_.id), own_buckets()}, out);
  }
  by.buckets = differing(m.sums);
  if (by.buckets == 0) return end_stream(by.number, out);  // the difference has disappeared meanwhile
  ++counters_.push_pulls;
  by.purpose = stream_purpose::exchange;
  send_state(by, false, out);
}

void core::on_push_pull(std::uint64_t number, push_pull& m, time_point now, effects_type& out) {
  const auto find = [&] {
    return std::find_if(streams_.begin(), streams_.end(), [&](const stream& s) { return s.number == number; });
  };
  const bool serving = find()->purpose == stream_purpose::serve;
  if (serving) {
    find()->joining = m.joining;
    find()->buckets = m.buckets;
  }
  const bool joining = find()->joining;
  if (joining && !serving && introducer_ == 0) introducer_ = number;
  const path how = introducer_ == number ? path::introduction : path::exchange;
  const bool foreign = find()->purpose == stream_purpose::ping || sends_later(find()->purpose);
  if (m.answer == serving || foreign) return end_stream(number, out);
  // The first entry of the first part is the sender's own claim.
  if (!find()->introduced && !m.entries.empty()) {
    find()->introduces |= members_.present() == 0;
    const claim& sender = m.entries.front().claim;
    if (refuse_misnamed(*find(), sender.about, out)) return;
    apply(sender, how, now, out);
    if (!is_admitted(sender)) return end_stream(number, out);
    find()->introduced = true;
    find()->who = sender.about;
  }
  const bool introduces = is_introduced_now();
  const node_id speaks = find()->who;
  for (const push_pull_entry& entry : m.entries) {
    apply(entry.claim, how, now, out);
    learn_base(entry, entry.claim.about == speaks ? m.before_you : entry.events_base, introduces, now);
  }
  if (!m.last) return;
  // Applying the claims may have opened streams, so the stream must be looked up again.
  const auto current = find();
  if (current == streams_.end()) return;
  if (!serving) return end_stream(number, out);
  if (phase_ == phase::running) return send_state(*current, true, out);
  end_stream(number, out);
}

/// Learns how many events an origin has sent. A new member starts at `base`. Once it has a firm position, later reports
/// no longer raise it: the events sent meanwhile are for the new member.
void core::learn_base(const push_pull_entry& entry, std::uint64_t base, bool introduces, time_point now) {
  const claim& c = entry.claim;
  if (c.about == self_.id && c.boot == self_.boot) user_events_.raise_sent(entry.events_base);
  member_row* row = members_.find(c.about);
  if (row == nullptr || row->standing.boot != c.boot) return;
  if (!user_events_.may_have_sent(*row, base)) {
    ++counters_.refused_forged;
    return;
  }
  const bool firm = entry.firm || mutant(mutation::believes_any_beginning);
  const bool lower = row->introduced && (firm || config_.events_replayed > 0);
  const bool moves =
      !row->due || mutant(mutation::moves_the_beginning) || (lower && base < user_events_.base_of(c.about));
  if (!row->introduced || (introduces && moves)) {
    user_events_.adopt_base(c.about, c.boot, base, lower, now);
    row->due |= firm;
  }
  if (!row->introduced || mutant(mutation::no_digest_repair)) return;
  user_events_.hear_of(*row, {.origin = shorten(c.about), .boot = c.boot, .base = entry.events_base}, now);
}

duration core::push_pull_interval() const noexcept {
  duration interval = config_.push_pull_interval;
  for (std::size_t n = push_pull_full_rate_members; n < members_.present(); n *= 2)
    interval += config_.push_pull_interval;
  return interval;
}

void core::exchange_periodically(time_point now, effects_type& out) {
  push_pull_at_ = now + push_pull_interval();
  const auto partner = members_.draw_alive(1, self_.id, random_);
  if (!partner.empty()) open_stream(stream_purpose::compare, partner.front()->at(), now, out);
}

}  // namespace artillery::membership

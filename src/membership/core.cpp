#include "membership/core.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "membership/mutant.hpp"
#include "membership/transport/datagram_room.hpp"

namespace artillery::membership {
namespace {

/// Number of nodes of other clusters that one input, or several in a row, can report.
constexpr std::size_t foreign_max = 16;

}  // namespace

core::core(config settings, identity who, detail::random random)
    : size_safe_{datagram_size_safe - encryption_overhead(settings)},
      config_{with_room_for_encryption(std::move(settings))},
      self_{who},
      cluster_{detail::cluster_tag(config_.cluster)},
      random_{random},
      awareness_{config_.awareness_max},
      members_{random_.fork("members").next()},
      user_events_{random_.fork("user_events").next(), config_},
      budget_{config_.bytes_per_second_max},
      messages_{random_.fork("messages").next()} {
  ARTILLERY_INVARIANT(!who.id.is_none());
  last_sequence_ = static_cast<std::uint32_t>(random_.next());
}

void core::start(const endpoint& at, time_point now, effects_type& out) {
  ARTILLERY_INVARIANT(phase_ == phase::idle && !at.is_none());
  facts_ = std::make_shared<const facts>(facts{.name = config_.name.empty() ? to_short_string(self_.id) : config_.name,
                                               .at = at,
                                               .tags = config_.tags,
                                               .version_newest = messages_version});
  phase_ = phase::running;
  events_agreed_at_ = now;
  ++revision_;
  for (seed& s : seeds_) s.next_try = now;
  finish_input(now, out);
  expire_seeds(now, out);
}

// ---- inputs ----

void core::receive(const connection& from, bytes_view message, time_point now, effects_type& out) {
  asked_ = from;
  handle_message(from, message, now, out);
  asked_ = {};
}

void core::handle_message(const connection& from, bytes_view message, time_point now, effects_type& out) {
  if (phase_ == phase::left && from.is_stream) return out.close(from.number);
  if (phase_ == phase::left) return answer_as_gone(from, message, out);
  if (!active()) return;
  note_pause(now, out);
  budget_.refill(now);
  if (from.is_stream) {
    receive_frame(from, message, now, out);
  } else {
    ++counters_.datagrams_received;
    auto read = read_datagram(message, cluster_);
    if (read.error) return drop(read.error, from);
    handle(from, read.value, now, out);
  }
  finish_input(now, out);
}

void core::handle(const connection& from, packet& m, time_point now, effects_type& out) {
  const bool exchanged = std::holds_alternative<view_summary>(m.body);
  const endpoint& peer = from.peer;
  hear_items(m.items, exchanged ? path::exchange : path::gossip, peer, now, out);
  if (const auto* p = std::get_if<ping>(&m.body)) return on_ping(peer, *p, now, out);
  if (const auto* a = std::get_if<ack>(&m.body)) {
    choose_way(peer, *a, out);
    note_passage(peer, *a, now);
    measure_round_trip(peer, *a, now, out);
    return on_ack(peer, *a, now, out);
  }
  if (const auto* r = std::get_if<ping_request>(&m.body)) return on_ping_request(peer, *r, now, out);
  if (const auto* n = std::get_if<nack>(&m.body)) return on_nack(peer, *n);
  if (const auto* s = std::get_if<stranger>(&m.body)) return on_stranger(peer, *s, now, out);
  if (std::holds_alternative<announce>(m.body)) return on_announce(peer, m.items, out);
  if (const auto* v = std::get_if<view_summary>(&m.body)) return on_view_summary(peer, *v, now, out);
  if (const auto* b = std::get_if<view_buckets>(&m.body)) return on_view_buckets(peer, *b, out);
  if (const auto* e = std::get_if<event_summary>(&m.body)) return on_event_summary(peer, *e, now, out);
  if (const auto* d = std::get_if<direct>(&m.body)) return on_direct(peer, *d, out);
  if (const auto* r = std::get_if<receipt>(&m.body)) return on_receipt(peer, *r);
  if (const auto* q = std::get_if<direct_query>(&m.body)) return on_direct_query(*q, now, out);
  if (const auto* r = std::get_if<reply>(&m.body)) return on_reply(peer, *r, out);
  if (const auto* r = std::get_if<reply_receipt>(&m.body)) return on_reply_receipt(peer, *r);
}

void core::hear_items(items& what, path how, const endpoint& from, time_point now, effects_type& out) {
  for (const claim& c : what.claims) {
    apply(c, how, now, out);
    hear_twin(c, from, out);
  }
  for (event_record& e : what.events) hear_event(e, from, now, out);
}

void core::drop(std::error_code why, const connection& from) {
  if (why == errc::unsupported_version) {
    ++counters_.dropped_unsupported_version;
  } else if (why == errc::wrong_cluster) {
    ++counters_.dropped_wrong_cluster;
    // An accepted stream comes from a port that says nothing about its node.
    const bool names_node = !from.is_stream || from.outgoing();
    if (names_node && foreign_.size() < foreign_max) foreign_.push_back(from.peer);
  } else if (why == errc::checksum_mismatch) {
    ++counters_.dropped_checksum_mismatch;
  } else {
    ++counters_.dropped_malformed;
  }
}

/// Ends every input: sends news at once, and sets the timers that the new state needs.
void core::finish_input(time_point now, effects_type& out) {
  if (!active()) return;
  ran_at_ = now;
  budget_.refill(now);
  forget_old_sayings(now);
  tend_messages(now, out);
  tend_queries(now, out);
  tend_fetches(now, out);
  if (group_news_.waits()) say_to_group(out);
  if (push_wanted_) push_news(now, out);
  tend_wrapped(now, out);
  const bool company = members_.present() > 0;
  const auto keep = [&](std::optional<time_point>& timer, bool wanted, duration first) {
    if (!wanted) {
      timer.reset();
    } else if (!timer) {
      timer = now + first;
    }
  };
  const auto some_part = [&](duration whole) {
    return duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(whole.count())))};
  };
  const bool running = phase_ == phase::running;
  // The first probe and exchange of a node start at a random time in the interval, so that nodes that are started
  // together do not probe in step.
  if (running && company && !probe_at_) probe_at_ = now + some_part(config_.probe_interval);
  if (running && company && !push_pull_at_) push_pull_at_ = now + some_part(push_pull_interval());
  keep(push_pull_at_, running && company, duration::zero());
  keep(probe_at_, running && (company || probe_), config_.probe_interval);
  keep(gossip_at_, company && (!claims_.empty() || !events_.empty()), slowed(config_.gossip_interval));
  keep(reconnect_at_, running && members_.gone() > 0, config_.reconnect_interval);
  if (members_.gone() == 0) reap_at_.reset();
  if (members_.gone() > 0 && !reap_at_) reap_at_ = next_expiry(now);
  finish_leaving();
}

/// Leaving is complete only when a member has acknowledged it. Otherwise all copies of the claim may have been lost.
void core::finish_leaving() {
  if (phase_ != phase::leaving) return;
  const bool heard = farewell_heard_ || mutant(mutation::leaves_unheard);
  const bool told = heard && !claims_.contains(self_.id) && own_unsaid_.count == 0;
  if (members_.present() > 0 && !told) return;
  finish_left();
}

void core::finish_left() {
  phase_ = phase::left;
  ++revision_;
  messages_.give_up_all(errc::has_left);
  queries_.end_all();
}

// ---- time ----

template <class Visit>
void core::for_each_timer(Visit visit) {
  for (auto* timer : {&probe_at_, &gossip_at_, &push_at_, &compare_at_, &push_pull_at_, &reconnect_at_, &reap_at_,
                      &leave_at_, &farewell_at_}) {
    if (*timer) visit(**timer);
  }
  for (relay& r : relays_) {
    visit(r.nack_at);
    visit(r.ends_at);
  }
  for (seed& s : seeds_) visit(s.next_try);
  for (stream& s : streams_) visit(s.deadline);
  messages_.for_each_timer(visit);
  queries_.for_each_timer(visit);
  fetches_.for_each_timer(visit);
  if (probe_) visit(probe_->timeout_at);
  if (rival_) visit(rival_->next_at);
}

/// Detects a pause: a timer that fires far too late means that this process was stopped or starved. What it missed
/// meanwhile says nothing about other members, so all deadlines are postponed by that time.
void core::note_pause(time_point now, effects_type& out) {
  const duration late = now - should_have_run(now);
  ran_at_ = now;
  if (late <= config_.probe_timeout / 2 || mutant(mutation::trusts_after_pause)) return;
  ++counters_.pauses_noticed;
  awareness_.worse();
  for_each_timer([&](time_point& timer) { timer += late; });
  suspicions_.postpone(late);
  user_events_.postpone(late);
  probe_.reset();
  come_back(late, now, out);
}

/// The latest time at which this process should have run. A deadline that an input set in the past (a confirmation that
/// shortens a suspicion) was not missed, since the process ran at that input.
time_point core::should_have_run(time_point now) const {
  const auto due = next_deadline();
  return due ? std::max(*due, ran_at_) : now;
}

void core::expire(time_point now, effects_type& out) {
  if (!active()) return;
  const auto due = next_deadline();
  if (!due || *due > now) return;
  note_pause(now, out);
  budget_.refill(now);
  if (leave_at_ && *leave_at_ <= now) return finish_left();
  expire_probes(now, out);
  expire_relays(now, out);
  while (const suspicion* s = mutant(mutation::endless_suspicion) ? nullptr : suspicions_.expired(now)) {
    declare_failed(node_id{s->about}, now, out);
  }
  hold_fetched(now);
  std::vector<event> events;
  std::vector<node_id> missed;
  user_events_.expire(now, config_.gap_wait, config_.gossip_interval, events,
                      [&](const node_id& origin) { missed.push_back(origin); });
  hand_on(events, now, out);
  for (const node_id& origin : missed) ask_for_events(origin, now, out);
  expire_seeds(now, out);
  expire_streams(now, out);
  if (push_pull_at_ && *push_pull_at_ <= now) exchange_periodically(now, out);
  if (reconnect_at_ && *reconnect_at_ <= now) reconnect(now, out);
  if (reap_at_ && *reap_at_ <= now) reap(now);
  if (gossip_at_ && *gossip_at_ <= now) gossip_round(now, out);
  if (push_at_ && *push_at_ <= now) push_news(now, out);
  if (compare_at_ && *compare_at_ <= now) compare_with_somebody(out);
  if (farewell_at_ && *farewell_at_ <= now) say_farewell(now, out);
  if (rival_ && rival_->next_at <= now) ask_rival(now, out);
  finish_input(now, out);
}

std::optional<time_point> core::next_deadline() const {
  if (!active()) return std::nullopt;
  std::optional<time_point> first;
  const auto consider = [&](const std::optional<time_point>& when) {
    if (when && (!first || *when < *first)) first = when;
  };
  for (const auto* timer : {&probe_at_, &gossip_at_, &push_at_, &compare_at_, &push_pull_at_, &reconnect_at_, &reap_at_,
                            &leave_at_, &farewell_at_}) {
    consider(*timer);
  }
  if (probe_ && !probe_->asked && !probe_->answered) consider(probe_->timeout_at);
  if (probe_ && !probe_->answered) consider(probe_->given_up_at);
  if (rival_) consider(rival_->next_at);
  for (const relay& r : relays_) consider(r.nacked ? r.ends_at : r.nack_at);
  for (const seed& s : seeds_) consider(s.next_try);
  for (const stream& s : streams_) consider(s.deadline);
  consider(suspicions_.next_deadline());
  consider(user_events_.next_deadline());
  consider(messages_.next_deadline());
  consider(queries_.next_deadline());
  consider(fetches_.next_deadline());
  // A broadcast may wait for room.
  if (own_recent_.size() >= own_events_at_a_time) {
    consider(own_recent_.front() + config_.gossip_interval * asks_before_more);
  }
  return first;
}

// ---- the user's calls ----

std::error_code core::leave(time_point now, effects_type& out, std::string reason) {
  if (phase_ == phase::left || phase_ == phase::leaving) return errc::has_left;
  if (phase_ == phase::idle) return errc::not_running;
  if (reason.size() > leave_reason_size_max) return errc::too_large;
  if (!reason.empty()) {
    auto last = std::make_shared<facts>(*facts_);
    last->reason = std::move(reason);
    facts_ = std::move(last);
  }
  phase_ = phase::leaving;
  ++revision_;
  leave_at_ = now + config_.leave_timeout;
  probe_.reset();
  checks_.clear();
  seeds_.clear();
  tell(self_.id);
  tell_group_of(self_.id);
  say_farewell(now, out);
  finish_input(now, out);
  return {};
}

std::error_code core::set_tags(tag_map tags, time_point now, effects_type& out) {
  if (phase_ == phase::leaving || phase_ == phase::left) return errc::has_left;
  if (size_of(tags) > tags_size_max) return errc::too_large;
  if (phase_ == phase::idle) {
    config_.tags = std::move(tags);
    return {};
  }
  auto next = std::make_shared<facts>(*facts_);
  next->tags = std::move(tags);
  facts_ = std::move(next);
  overrule(incarnation_);
  finish_input(now, out);
  return {};
}

/// The claim that spreads is that of a member that left, with a reserved reason. If the member is alive, it answers the
/// claim with a higher incarnation, and so joins again.
std::error_code core::forget(const node_id& id, time_point now, effects_type& out) {
  if (phase_ == phase::idle) return errc::not_running;
  if (phase_ != phase::running) return errc::has_left;
  member_row* row = members_.find(id);
  if (row == nullptr || !row->is_listed()) return errc::unknown_member;
  if (row->present()) return errc::invalid_argument;
  // Other members accept a second claim that a member left only at a higher incarnation.
  const std::uint64_t next = row->standing.incarnation + (row->standing.state == member_state::left ? 1 : 0);
  const claim verdict{.about = id,
                      .boot = row->standing.boot,
                      .incarnation = next,
                      .state = member_state::left,
                      .accuser = shorten(self_.id),
                      .facts = nullptr,
                      .reason = std::string{forgotten_reason}};
  change(*row, {verdict.boot, verdict.incarnation, verdict.state}, verdict, now, out);
  finish_input(now, out);
  return {};
}

std::error_code core::broadcast(std::string topic, bytes payload, time_point now, effects_type& out) {
  forget_old_sayings(now);
  if (const auto error = may_say(topic)) return error;
  if (payload.size() > event_size_max(topic)) return errc::too_large;
  if (!has_room(payload.size())) return errc::would_overflow;
  say_own(std::move(topic), std::move(payload), nullptr, now, out);
  return {};
}

// ---- looking ----

standing core::own_standing() const noexcept {
  const bool going = phase_ == phase::leaving || phase_ == phase::left;
  return {self_.boot, incarnation_, going ? member_state::left : member_state::alive};
}

member core::self() const {
  member me{.id = self_.id,
            .name = config_.name,
            .at = {},
            .boot = self_.boot,
            .incarnation = incarnation_,
            .state = own_standing().state,
            .tags = config_.tags};
  if (facts_ == nullptr) return me;
  me.name = facts_->name;
  me.at = facts_->at;
  me.tags = facts_->tags;
  return me;
}

std::vector<member> core::members() const {
  std::vector<member> all;
  all.reserve(members_.size() + 1);
  all.push_back(self());
  for (const member_row& row : members_) {
    if (row.is_listed()) all.push_back(to_member(row));
  }
  return all;
}

std::size_t core::held() const noexcept {
  return claims_.size() + events_.size() + streams_.size() + relays_.size() + checks_.size() +
         user_events_.kept_count() + seeds_.size() + messages_.waiting() + queries_.open() + queries_.heard_count() +
         fetches_.size() + wrapped_.size();
}

void core::check_invariants() const {
  std::size_t present = 0;
  std::uint32_t digest = 0;
  for (const member_row& row : members_) {
    ARTILLERY_INVARIANT(row.key != self_.id && row.facts != nullptr);
    const bool suspected = suspicions_.find(row.key) != nullptr;
    ARTILLERY_INVARIANT(suspected == (row.standing.state == member_state::suspect));
    ARTILLERY_INVARIANT(row.announced == row.present());
    if (!row.present()) continue;
    ++present;
    ARTILLERY_INVARIANT(row.in_ring && members_.present_at(row.at()) != nullptr);
    digest ^= digest_of(row.name(), row.standing.boot, row.standing.incarnation);
  }
  ARTILLERY_INVARIANT(present == members_.present() && digest == members_.digest());
  ARTILLERY_INVARIANT(members_.size() <= config_.members_max);
  ARTILLERY_INVARIANT(relays_.size() <= relays_max && checks_.size() <= checks_max);
  ARTILLERY_INVARIANT(seeds_.size() <= config_.seeds_max);
  ARTILLERY_INVARIANT(messages_.waiting() <= config_.messages_max);
  ARTILLERY_INVARIANT(user_events_.kept_count() <= config_.events_kept_max + config_.broadcasts_max);
}

std::uint64_t core::hash(time_point now) const {
  detail::state_hash h;
  h.add(phase_).add(self_.boot).add(incarnation_).add(farewell_heard_).add(awareness_.score());
  members_.hash(h, now);
  suspicions_.hash(h, now);
  claims_.hash(h);
  events_.hash(h);
  user_events_.hash(h, now);
  ended_.hash(h, now);
  messages_.hash(h, now);
  queries_.hash(h, now);
  fetches_.hash(h, now);
  budget_.hash(h, now);
  observed_.hash(h);
  own_address_.hash(h, now);
  h.add(own_recent_.size());
  ring_.hash(h);
  h.add(last_sequence_)
      .add(own_unsaid_.count)
      .add(push_wanted_)
      .add(slow_steps_)
      .add(events_first_)
      .add(next_stream_)
      .add(introducer_)
      .add(reconnect_round_);
  if (facts_ != nullptr) h.add(std::string_view{facts_->name}).add(facts_->at).add(facts_->events_sent);
  h.add(probe_.has_value());
  if (probe_) probe_->hash(h, now);
  h.add(rival_.has_value())
      .add(detours_)
      .add(is_cut_off_)
      .add(streams_missed_)
      .add(is_cut_off_from_streams_)
      .add(direct_queries_)
      .add(wrapped_.size());
  if (rival_) rival_->hash(h, now);
  h.add(checks_.size()).add(relays_.size()).add(streams_.size()).add(seeds_.size());
  for (const check& c : checks_) {
    h.add(c.sequence).add(c.target).add(c.addressee).add(c.at).add(c.farewell).add(c.twin).add(c.is_old).add(c.twin_at);
  }
  for (const relay& r : relays_) {
    h.add(r.sequence).add(r.target).add(r.asker.peer).add(r.asker_sequence).add(r.nack_at, now).add(r.ends_at, now);
    h.add(r.nacked);
  }
  for (const stream& s : streams_) {
    h.add(s.number).add(s.purpose).add(s.peer).add(s.deadline, now).add(s.up).add(s.greeted).add(s.spoken);
    h.add(s.joining).add(s.introduces).add(s.introduced).add(s.who).add(s.buckets);
  }
  for (const seed& s : seeds_) {
    h.add(s.at).add(s.next_try, now).add(s.wait);
    if (s.forgotten_at) h.add(*s.forgotten_at, now);
  }
  for (const time_point allowed :
       {push_allowed_at_, view_repair_allowed_at_, event_repair_allowed_at_, heal_allowed_at_, conflict_allowed_at_}) {
    h.add(std::max(allowed, now) - now);
  }
  h.add(std::min(now - events_agreed_at_, config_.gap_wait)).add(should_have_run(now) - now);
  for (const auto* timer : {&probe_at_, &gossip_at_, &push_at_, &compare_at_, &push_pull_at_, &reconnect_at_, &reap_at_,
                            &leave_at_, &farewell_at_}) {
    h.add(timer->has_value());
    if (*timer) h.add(**timer - now);
  }
  return h.value();
}

// ---- sending ----

/// Most datagrams have a size that reaches every member. Larger events are left to those with another limit.
datagram_writer core::begin_datagram(const message_body& body) {
  datagram_writer writer{buffer_, cluster_, safe_size(), config_.datagram_max};
  writer.begin(body);
  return writer;
}

datagram_writer core::begin_datagram(const message_body& body, std::size_t limit) {
  datagram_writer writer{buffer_, cluster_, limit};
  writer.begin(body);
  return writer;
}

/// Answers leave from the address that was asked, since the other node ignores answers from any other. With keys, only
/// the process that asked receives them.
connection core::way_to(const endpoint& to) const {
  connection way = connection::datagram(to);
  const bool is_from_there = !asked_.is_stream && asked_.peer == to;
  if (is_from_there) way.certified = asked_.certified;
  const bool is_answer = is_from_there && !asked_.local.is_any();
  // For a group, the system would choose the interface by the source address.
  const bool is_to_group = to == config_.group;
  way.local = is_answer ? asked_.local : is_to_group ? endpoint{} : source_;
  return way;
}

void core::send_datagram(const endpoint& to, datagram_writer& writer, effects_type& out) {
  send_datagram(way_to(to), writer, out);
}

void core::send_datagram(const connection& to, datagram_writer& writer, effects_type& out) {
  const bytes_view datagram = writer.seal();
  const member_row* row = writer.is_of_probe() ? nullptr : members_.present_at(to.peer);
  // As a datagram, too: the path may be blocked in the other direction only.
  if (row != nullptr && row->path.is_blocked() && takes_datagrams(*row)) wrap(*row, datagram);
  ++counters_.datagrams_sent;
  counters_.datagram_bytes_sent += datagram.size();
  budget_.spend(datagram.size());
  out.network_effects::send(to, datagram);
}

}  // namespace artillery::membership

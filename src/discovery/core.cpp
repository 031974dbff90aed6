#include "discovery/core.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "discovery/mutant.hpp"

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;

// Delay of an answer (docs/internals/discovery.md). With many hosts the answers spread out; a host that knows no others
// answers at once.
constexpr duration answer_delay_per_node = milliseconds{2};
constexpr duration answer_delay_max = milliseconds{120};

// Answers that are later than this are dropped. This happens after a pause of the process: the other host has asked
// again by now, and all delayed answers would be sent at once.
constexpr duration answer_overdue_max = milliseconds{500};

// If only the first answer counts, busier hosts wait longer. So the least loaded host answers first without any
// coordination.
constexpr duration load_delay_max = milliseconds{40};
constexpr duration load_jitter = milliseconds{10};

/// A live service on the links answers a seek within this time, unless it is behind a relay. So what other providers
/// have found counts only then: they may list services that have failed.
constexpr duration answers_within = load_delay_max + load_jitter + milliseconds{10};
/// Without links, this is the time in which a provider reports all that it knows already.
constexpr duration reports_together = milliseconds{10};

/// Answers to one source, and in all.
constexpr source_limit::rates answer_rates{10, 20, 200};

/// Time by which a service delays its answer if only the first one counts.
duration load_delay(unsigned load) noexcept {
  return load_delay_max * static_cast<std::int64_t>(load) / 255;
}

duration uniform(detail::random& random, duration below) noexcept {
  return duration{static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(below.count())))};
}

bool matches(const question& asked, const service& offered) noexcept {
  const bool is_type = asked.type.empty() || asked.type == offered.type || mutant(mutation::answers_anything);
  if (!is_type || (!asked.instance.is_none() && asked.instance != offered.instance)) return false;
  const bool is_known = std::find(asked.known.begin(), asked.known.end(), offered.instance.high) != asked.known.end();
  return !is_known || mutant(mutation::answers_what_is_known);
}

}  // namespace

core::core(core_config config, detail::random random)
    : config_{std::move(config)},
      realm_{realm::of(config_.cluster)},
      queries_{random.fork("queries")},
      delays_{random.fork("delays")},
      announcer_{config_.announce_interval, random.fork("announcer")},
      browser_{random.fork("browser")},
      limit_{answer_rates, random.fork("limit").next()},
      table_{random.fork("table")},
      seeker_{random.fork("seeker")} {
  ARTILLERY_INVARIANT(!config_.node.is_none());
  if (config_.relay) relay_.emplace(random.fork("relay"));
}

// --- received frames ------------------------------------------------------------------------------------------------

void core::receive(const connection& from, bytes_view datagram, time_point now, core_effects& out) {
  ++counters_.received;
  const decoded_frame decoded = decode(datagram, realm_);
  if (decoded.error) return count_refusal(decoded.error);
  if (decoded.what.header.node == config_.node && !mutant(mutation::own_packets_heard)) {
    ++counters_.echoes;
    return;
  }
  if (!is_on_link(interfaces_, from) && !mutant(mutation::off_link_heard)) {
    ++counters_.off_link;
    return;
  }
  process_frame(decoded.what, from, datagram.size(), now, out);
}

void core::count_refusal(std::error_code error) noexcept {
  if (error == errc::wrong_cluster)
    ++counters_.foreign_cluster;
  else if (error == errc::unsupported_version)
    ++counters_.unsupported;
  else if (error == errc::checksum_mismatch)
    ++counters_.checksum_mismatches;
  else
    ++counters_.malformed;
}

void core::process_frame(const frame& what, const connection& from, std::size_t size, time_point now,
                         core_effects& out) {
  const auto* asked = std::get_if<question>(&what.body);
  const bool is_for_one = asked != nullptr && !asked->instance.is_none();
  // A host that asks whether a known service still exists did not receive its regular announcements.
  const bool lacks_v4 = what.header.v6_only || (is_for_one && !asked->first_wins);
  if (from.peer.is_v6() && lacks_v4) families_.need_v6(from.number, now);

  // Answer to the port given in the frame. On the shared port, any process of that host might receive the answer.
  connection back = from;
  if (what.header.answer_port != 0) back.peer = from.peer.with_port(what.header.answer_port);
  if (relay_) {
    relay_->receive(what, back, size, is_for_one ? table_.find_instance(asked->instance) : nullptr, now);
    forward(now, out);
  }
  switch (what.header.kind) {
    case frame_kind::announce:
    case frame_kind::offer: return hear_announcement(what, back, size, now, out);
    case frame_kind::seek: return process_question(what, back, size, now);
    case frame_kind::goodbye: {
      lost_services gone;
      table_.departed({what.header.node, std::get<goodbye>(what.body).instance}, what.header.at, now, gone);
      return deliver_lost(gone, now, out);
    }
  }
}

void core::hear_announcement(const frame& what, const connection& from, std::size_t size, time_point now,
                             core_effects& out) {
  lost_services gone;
  const auto change = table_.announced(what, from, size, now, gone);
  deliver_lost(gone, now, out);
  switch (change.result) {
    case service_table::outcome::stale: ++counters_.stale; return;
    case service_table::outcome::refused: ++counters_.refused; return;
    case service_table::outcome::found: deliver<found>(*change.now_known, out); break;
    case service_table::outcome::updated: deliver<updated>(*change.now_known, out); break;
    case service_table::outcome::confirmed: break;
  }
  if (change.now_known->heard != now) return;  // a copy shows nothing about the present
  const bool is_answer = what.header.kind == frame_kind::offer;
  seeker_.heard(*change.now_known, is_answer ? duration{} : load_delay(change.now_known->what.load), now);
  advance_seeks(now, out);
}

void core::found_elsewhere(const service& what, const node_id& node, time_point now, core_effects& out) {
  const service_key key{node, what.instance};
  // A service that is also known on the links answers by itself, if it is alive.
  if (table_.find(key) != nullptr || has_left(what, node, now)) return;
  const bool has_expired = table_.why_departed(key, now).has_value();
  seeker_.found_elsewhere(what, has_expired, interfaces_.empty() ? reports_together : answers_within, now);
  advance_seeks(now, out);
}

void core::process_question(const frame& what, const connection& from, std::size_t size, time_point now) {
  const auto& asked = std::get<question>(what.body);
  // A service that takes only IPv4 answers the copy of the question that arrives over IPv4.
  const bool over_v6 = from.peer.is_v6();
  if (over_v6 && offers_for(asked, false) && !offers_for(asked, true)) return;
  if (!answers_.is_new(what.header.node, what.header.query) && !mutant(mutation::answers_copies)) {
    ++counters_.questions_repeated;
    return;
  }
  if (!offers_for(asked, over_v6)) return;
  if (!mutant(mutation::answers_unlimited) && !limit_.allow(from.peer, now)) {
    ++counters_.questions_limited;
    return;
  }
  const duration delay = answer_delay(asked);
  if (!answers_.add({now + delay, from, what.header.query, asked, size})) ++counters_.questions_limited;
}

bool core::offers_for(const question& asked, bool over_v6) const {
  bool any = false;
  announcer_.for_each_offered(
      [&](const service& s) { any = any || (matches(asked, s) && announced_over(over_v6, s).has_value()); });
  return any;
}

duration core::answer_delay(const question& asked) {
  if (asked.first_wins && !asked.instance.is_none()) return {};  // nobody else answers
  if (!asked.first_wins) {
    const auto nodes = static_cast<std::int64_t>(table_.nodes());
    return uniform(delays_, std::min(answer_delay_max, answer_delay_per_node * nodes));
  }
  if (mutant(mutation::load_ignored)) return uniform(delays_, load_jitter);
  unsigned load = 255;
  announcer_.for_each_offered([&](const service& s) {
    if (matches(asked, s)) load = std::min<unsigned>(load, s.load);
  });
  return load_delay(load) + uniform(delays_, load_jitter);
}

// --- time -----------------------------------------------------------------------------------------------------------

void core::expire(time_point now, core_effects& out) {
  families_.expire(now);
  lost_services gone;
  std::vector<known_service> refresh;
  table_.expire(now, [this](const service& s) { return browser_.browses(s.type); }, gone, refresh);
  deliver_lost(gone, now, out);
  for (const known_service& who : refresh)
    if (!mutant(mutation::refresh_unasked)) ask_after(who, false, now, out);

  advance_seeks(now, out);
  if (relay_) forward(now, out);
  while (auto type = browser_.due(now)) ask(std::move(*type), now, out);
  while (const auto pending = answers_.due(now))
    if (now - pending->due <= answer_overdue_max || mutant(mutation::answers_when_late)) answer(*pending, now, out);

  while (auto step = announcer_.due(now, table_.size(), !interfaces_.empty())) {
    if (step->what == announcer::act::announce) {
      ++counters_.announcements_sent;
      frame said{next_header(frame_kind::announce, now), announcement{step->subject}};
      said.header.hop_limit = hop_limit_max;
      said.header.ttl = announcer_.ttl_of(step->subject, table_.size());
      broadcast(said, 0, out, step->whom);
      continue;
    }
    ++counters_.goodbyes_sent;
    frame said{next_header(frame_kind::goodbye, now), goodbye{step->subject.instance}};
    said.header.hop_limit = hop_limit_max;
    broadcast(said, 0, out);
    if (step->what == announcer::act::last_goodbye) out.deliver(withdrawn{step->subject.instance});
  }
}

std::optional<time_point> core::next_deadline() const {
  std::optional<time_point> next;
  for (const auto& candidate :
       {announcer_.next_deadline(), browser_.next_deadline(), answers_.next_deadline(), table_.next_deadline(),
        seeker_.next_deadline(), relay_ ? relay_->next_deadline() : std::nullopt})
    if (candidate && (!next || *candidate < *next)) next = candidate;
  return next;
}

// --- the user's calls -----------------------------------------------------------------------------------------------

void core::interfaces_changed(std::vector<interface> usable, time_point now, core_effects& out) {
  const bool was_isolated = interfaces_.empty();
  const bool is_same = usable == interfaces_;
  interfaces_ = std::move(usable);
  if (interfaces_.empty()) return out.deliver(event{isolated{}});
  if (!is_same) {
    // Also if a link is lost: this node and the others must learn which addresses are left.
    table_.keep_sources([this](const connection& source) { return is_on_link(interfaces_, source); });
    announcer_.restart(now);
    browser_.restart(now);
    seeker_.restart(now);
  }
  if (was_isolated) out.deliver(event{connected{}});
  expire(now, out);
}

std::error_code core::announce(const service& what, time_point now, core_effects& out) {
  ARTILLERY_INVARIANT(!what.instance.is_none());
  if (auto error = announcer_.announce(what, now)) return error;
  expire(now, out);
  return {};
}

std::error_code core::withdraw(const node_id& instance, time_point now, core_effects& out) {
  if (!announcer_.withdraw(instance, now)) return errc::invalid_argument;
  expire(now, out);
  return {};
}

std::error_code core::browse(std::string_view type, time_point now, core_effects& out) {
  if (!browser_.browse(type, now)) return errc::would_overflow;
  for (const known_service& s : table_)
    if (type.empty() || s.what.type == type) deliver<found>(s, out);
  return {};
}

void core::stop_browse(std::string_view type) {
  browser_.stop_browse(type);
}

std::error_code core::seek(std::uint64_t request, std::string_view type, time_point deadline, time_point now,
                           core_effects& out) {
  if (!seeker_.seek(request, type, deadline, table_, now)) return errc::would_overflow;
  expire(now, out);
  return {};
}

// --- sent frames ----------------------------------------------------------------------------------------------------

void core::answer(const pending_answer& what, time_point now, core_effects& out) {
  std::size_t own_budget = what.budget;
  std::size_t* const shared = relay_ ? relay_->budget_of(what.query) : nullptr;
  std::size_t& budget = shared == nullptr ? own_budget : *shared;
  std::vector<service> matching;
  announcer_.for_each_offered([&](const service& s) {
    if (matches(what.what, s)) matching.push_back(s);
  });
  for (const service& s : matching) {
    const auto reachable = announced_over(what.to.peer.is_v6(), s);
    if (!reachable) {
      announcer_.announce_soon(s.instance, now);
      continue;
    }
    frame offer{next_header(frame_kind::offer, now), announcement{*reachable}};
    offer.header.query = what.query;
    offer.header.ttl = announcer_.ttl_of(s, table_.size());
    const bytes_view datagram = encoded(offer, 0);
    if (datagram.size() > budget && !mutant(mutation::answers_larger)) {
      announcer_.announce_soon(s.instance, now);
      continue;
    }
    // The first answer used the token that was taken when the question arrived.
    if (budget != what.budget && !limit_.allow(what.to.peer, now)) {
      ++counters_.questions_limited;
      return;
    }
    budget -= datagram.size();
    ++counters_.offers_sent;
    if (mutant(mutation::answers_to_all)) return broadcast(offer, 0, out);
    out.send(what.to, datagram);
  }
}

void core::ask(browser::asking what, time_point now, core_effects& out) {
  std::vector<std::uint64_t> known = known_of(what.type, now);
  // On such a crowded link, hundreds would answer who are known already. Announcements are enough.
  if (known.size() > question::known_max) return;
  ++counters_.questions_sent;
  frame said{next_header(frame_kind::seek, now), question{std::move(what.type), {}, std::move(known), false}};
  said.header.query = queries_.next();
  said.header.hop_limit = hop_limit_max;
  broadcast(said, frame_size_aim, out, what.whom);
}

void core::ask_after(const known_service& who, bool first_wins, time_point now, core_effects& out) {
  ++counters_.questions_sent;
  frame said{next_header(frame_kind::seek, now), question{who.what.type, who.key.instance, {}, first_wins}};
  said.header.query = queries_.next();
  // Padded to the size of the service's last announcement, so that an answer of this size is allowed.
  out.send(who.source, encoded(said, std::max(frame_size_aim, who.frame_size)));
}

void core::advance_seeks(time_point now, core_effects& out) {
  using act = seeker::step::act;
  while (auto step = seeker_.due(now)) {
    switch (step->what) {
      case act::ask_one:
        if (const known_service* who = table_.find(step->candidate))
          ask_after(*who, true, now, out);
        else
          seeker_.lost(step->candidate, now);
        break;
      case act::ask_everyone: {
        ++counters_.questions_sent;
        // Without a list of known services: they should answer, too, since only an answer shows that they are alive.
        frame said{next_header(frame_kind::seek, now), question{std::move(step->type), {}, {}, true}};
        said.header.query = queries_.next();
        said.header.hop_limit = step->hop_limit;
        broadcast(said, frame_size_aim, out);
        break;
      }
      case act::widen: out.deliver(seek_widened{step->request, std::move(step->type)}); break;
      case act::end: out.deliver(sought{step->request, std::move(step->found)}); break;
    }
  }
}

/// Sends the frames of other nodes that are due on other links.
void core::forward(time_point now, core_effects& out) {
  while (auto next = relay_->due(now)) {
    next->what.header.answer_port = answer_port_;
    ++counters_.forwarded;
    if (next->to == relay::forwarded::target::host)
      out.send(next->at, encoded(next->what, next->size));
    else
      send_to_links(std::move(next->what), next->size, out, [&](const interface& i) {
        return next->goes_to(i) && families_.sends_by(i, audience::regular, interfaces_);
      });
  }
  counters_.forwards_limited = relay_->limited();
}

std::vector<std::uint64_t> core::known_of(std::string_view type, time_point now) const {
  std::vector<std::uint64_t> known;
  for (const known_service& s : table_)
    if ((type.empty() || s.what.type == type) && s.is_fresh(now)) known.push_back(s.key.instance.high);
  return known;
}

frame_header core::next_header(frame_kind kind, time_point now) {
  frame_header h;
  h.kind = kind;
  h.node = config_.node;
  h.at = {config_.epoch_us, ++sequence_};
  h.answer_port = answer_port_;
  const auto alive = std::chrono::duration_cast<std::chrono::microseconds>(now - config_.started);
  h.sent_us = config_.epoch_us + static_cast<std::uint64_t>(alive.count());
  return h;
}

bytes_view core::encoded(const frame& what, std::size_t size_min) {
  encode(what, realm_, size_min, scratch_);
  ARTILLERY_INVARIANT(scratch_.size() <= frame_size_max);
  return scratch_;
}

void core::broadcast(const frame& what, std::size_t size_min, core_effects& out, audience whom) {
  // IPv4 first, so that hosts with both families usually learn the IPv4 address.
  for (const bool v6 : {false, true}) {
    frame fitting = what;
    if (auto* said = std::get_if<announcement>(&fitting.body)) {
      auto announced = announced_over(v6, said->what);
      if (!announced) continue;
      said->what = std::move(*announced);
    }
    send_to_links(std::move(fitting), size_min, out, [&](const interface& i) {
      return i.address.is_v6() == v6 && families_.sends_by(i, whom, interfaces_);
    });
  }
}

/// Sends a frame to everyone on the chosen links.
template <class Chosen>
void core::send_to_links(frame what, std::size_t size_min, core_effects& out, Chosen chosen) {
  bytes_view datagram;
  for (const interface& i : interfaces_) {
    if (!chosen(i)) continue;
    const bool v6_only = is_only_v6(i, interfaces_);
    if (datagram.empty() || what.header.v6_only != v6_only) {
      what.header.v6_only = v6_only;
      datagram = encoded(what, size_min);
    }
    const endpoint to = i.broadcast.is_none() ? i.broadcast.with_port(config_.port) : i.broadcast;
    out.send(connection::datagram(to, i.index), datagram);
  }
}

template <class Fact>
void core::deliver(const known_service& who, core_effects& out) const {
  if (browser_.browses(who.what.type)) out.deliver(event{Fact{who.resolved(), who.key.node}});
}

void core::deliver_lost(const lost_services& gone, time_point now, core_effects& out) {
  for (const auto& [who, reason] : gone) {
    seeker_.lost(who.key, now);
    if (reason == loss::evicted) ++counters_.evicted;
    if (browser_.browses(who.what.type)) out.deliver(event{lost{who.resolved(), who.key.node, reason}});
  }
}

std::uint64_t core::hash(time_point now) const {
  detail::state_hash hash;
  hash.add(config_.node).add(config_.epoch_us).add(sequence_).add(answer_port_);
  for (const interface& i : interfaces_) hash.add(i.index).add(i.address).add(i.broadcast).add(i.prefix_length);
  announcer_.add_to(hash, now);
  browser_.add_to(hash, now);
  answers_.add_to(hash, now);
  limit_.add_to(hash, now);
  families_.add_to(hash, now);
  table_.add_to(hash, now);
  seeker_.add_to(hash, now);
  if (relay_) relay_->add_to(hash, now);
  return hash.value();
}

}  // namespace artillery::discovery

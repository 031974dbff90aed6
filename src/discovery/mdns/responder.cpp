#include "discovery/mdns/responder.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;
using section = dns_writer::section;

/// Limits the answers to single hosts.
constexpr source_limit::rates direct_rates{10, 20, 200};

constexpr int probes = 3;
constexpr duration probes_apart = milliseconds{250};
constexpr std::uint64_t first_probe_ms_max = 250;
/// Pauses after the announcements of a new service.
constexpr std::array<duration, 2> announcements_apart{milliseconds{1000}, milliseconds{2000}};
constexpr duration claims_apart_min = milliseconds{1000};
constexpr std::array<duration, 3> withdrawal_at{milliseconds{0}, milliseconds{100}, milliseconds{300}};

/// A host that loses a tie of probes waits this long before it probes again.
constexpr duration tie_pause = milliseconds{1000};
/// After this number of conflicts in a row, probes are slow, so that two faulty hosts do not fill the link.
constexpr int conflicts_max = 15;
constexpr duration conflicts_over_after = std::chrono::seconds{10};
constexpr duration conflict_pause = std::chrono::seconds{5};
/// Names with a number, before a random number is used. So many services of the same name find free names soon.
constexpr int numbered_names = 3;

/// One message asks for at most about so many records. More are needed only by a host that asks again and again.
constexpr std::size_t answers_max = 512;

/// Answers to single hosts have a short ttl, since those hosts do not follow later changes (section 6.7).
constexpr std::uint32_t direct_ttl_max = 10;
/// Maximum size of an answer to a single host, as in DNS over UDP (RFC 1035, section 4.2.1). Simple resolvers may have
/// no room for more, and a forged question causes only a small answer.
constexpr std::size_t direct_size_max = 512;

bool is_address(std::uint16_t type) noexcept {
  return type == dns_type::a || type == dns_type::aaaa;
}

bool is_asked(const dns_question& asked, const dns_record& record) noexcept {
  return (asked.type == record.type || asked.type == dns_type::any) && asked.name == record.name;
}

dns_message response_header() {
  dns_message header;
  header.response = true;
  header.authoritative = true;
  return header;
}

/// The records of one name, in the order in which probes are compared (section 8.2).
std::vector<std::tuple<std::uint16_t, std::uint16_t, std::string>> sorted(const std::vector<dns_record>& all,
                                                                          const dns_name& name) {
  std::vector<std::tuple<std::uint16_t, std::uint16_t, std::string>> keys;
  for (const dns_record& r : all)
    if (r.name == name) keys.emplace_back(r.klass, r.type, canonical_data(r));
  std::sort(keys.begin(), keys.end());
  return keys;
}

/// What distinguishes the host of a service from that of others.
std::vector<endpoint> addresses_of(const own_service& own) {
  std::vector<endpoint> addresses;
  for (const endpoint& e : own.what.endpoints)
    if (e.port() == own.what.endpoints.front().port()) addresses.push_back(e.with_port(0));
  std::sort(addresses.begin(), addresses.end());
  return addresses;
}

}  // namespace

responder::responder(node_id node, std::string_view cluster, std::string host, detail::random random)
    : node_{node},
      cluster_{sd_cluster(cluster)},
      host_{std::move(host)},
      random_{random},
      direct_{direct_rates, random_.next()} {}

own_service* responder::find(const node_id& instance) noexcept {
  const auto at = std::find_if(services_.begin(), services_.end(),
                               [&](const own_service& s) { return s.what.instance == instance; });
  return at == services_.end() ? nullptr : &*at;
}

// --- the user's calls
// -------------------------------------------------------------------------------------------------

void responder::announce(const service& what, const mdns_step& step) {
  own_service* own = find(what.instance);
  if (own != nullptr && own->what == what) return;
  const bool keeps_names =
      own != nullptr && own->what.name == what.name && sd_type_of(what).listed() == own->type.listed();
  if (own != nullptr && !keeps_names) begin_farewell(*own, false, step);
  if (own == nullptr) own = &services_.emplace_back();
  own->what = what;
  own->txt = to_txt(what, node_, cluster_);
  pending_.forget(own->instance);
  if (!keeps_names) {
    own->renamed = 0;
    set_names(*own);
    update_records(*own, step.links);
    if (own->renamed > 0) step.out.deliver(mdns_renamed{what.name, std::string{own->instance.first()}});
    return start_claims(*own, milliseconds{random_.below(first_probe_ms_max)}, step);
  }
  own->host = host_for(*own);
  update_records(*own, step.links);
  for (auto& [link, claim] : own->claims) {
    if (claim.is_probing && claim.next != time_point::max()) continue;
    claim.sent = 0;
    claim.next = std::max(step.now, claim.last + claims_apart_min);
  }
}

void responder::withdraw(const node_id& instance, const mdns_step& step) {
  own_service* own = find(instance);
  if (own == nullptr) return step.out.deliver(mdns_withdrawn{instance});
  begin_farewell(*own, true, step);
  services_.erase(services_.begin() + (own - services_.data()));
}

void responder::links_changed(const std::vector<mdns_link>& before, const mdns_step& step) {
  const milliseconds delay{random_.below(first_probe_ms_max)};
  for (own_service& own : services_) {
    const auto records = std::exchange(own.records, {});
    update_records(own, step.links);
    std::erase_if(own.claims, [&](const auto& claim) { return step.links.find(claim.first) == nullptr; });
    for (const mdns_link& link : step.links.all()) {
      const bool is_new = !own.claims.contains(link.number);
      const auto old = records.find(link.number);
      const bool is_same = old != records.end() && old->second == records_of(own, link) &&
                           std::find(before.begin(), before.end(), link) != before.end();
      own_service::claim& claim = own.claims[link.number];
      if (is_new) {
        claim.next = step.now + delay;
      } else if (!is_same) {
        claim.sent = 0;
        claim.next = std::max(step.now, claim.last + claims_apart_min);
      }
    }
  }
}

/// Chooses an instance name that no other service of this node has.
void responder::set_names(own_service& own) {
  own.type = sd_type_of(own.what);
  own.host = host_for(own);
  const auto is_taken = [&](const dns_name& name) {
    return std::any_of(services_.begin(), services_.end(),
                       [&](const own_service& other) { return &other != &own && other.instance == name; });
  };
  for (;; ++own.renamed) {
    std::string label = own.what.name;
    if (own.renamed > 0) {
      const auto number = own.renamed <= numbered_names ? std::uint64_t{1} + static_cast<std::uint64_t>(own.renamed)
                                                        : random_.between(10, 99'999);
      label = with_suffix(label, " (" + std::to_string(number) + ")");
    }
    own.instance = {};
    own.instance.append(label);
    own.instance.append(own.type.type);
    if (!is_taken(own.instance)) return;
  }
}

/// Services with the same addresses share a host name.
dns_name responder::host_for(const own_service& own) {
  const std::vector<endpoint> addresses = addresses_of(own);
  auto at = std::find(hosts_.begin(), hosts_.end(), addresses);
  if (at == hosts_.end()) {
    at = std::find_if(hosts_.begin(), hosts_.end(), [this](const std::vector<endpoint>& host) {
      return std::none_of(services_.begin(), services_.end(),
                          [&](const own_service& other) { return addresses_of(other) == host; });
    });
    if (at == hosts_.end()) at = hosts_.insert(at, addresses);
    *at = addresses;
  }
  std::string label = host_;
  if (at != hosts_.begin()) label = with_suffix(host_, "-" + std::to_string(at - hosts_.begin() + 1));
  return dns_name::of({label, "local"}).value_or(dns_name{});
}

void responder::start_claims(own_service& own, duration delay, const mdns_step& step) {
  own.claims.clear();
  for (const mdns_link& link : step.links.all()) own.claims[link.number].next = step.now + delay;
}

// --- probes, announcements and goodbyes
// -------------------------------------------------------------------------------

void responder::probe(const own_service& own, const mdns_link& link, const mdns_step& step) {
  dns_writer out{{}, mdns_links::message_max};
  out.add(dns_question{own.instance});
  out.add(dns_question{own.host});
  for (dns_record r : records_of(own, link)) {
    r.flush = false;
    if (is_unique_name(own, r.name)) out.add(section::authority, r);
  }
  step.multicast(link, out.message());
}

void responder::advance(own_service& own, own_service::claim& claim, const mdns_link& link, const mdns_step& step) {
  const std::vector<dns_record>& records = records_of(own, link);
  if (records.empty()) {  // until the link has a suitable address
    claim.next = time_point::max();
    return;
  }
  if (claim.is_probing && claim.sent < probes) {
    probe(own, link, step);
    ++claim.sent;
    claim.next = step.now + probes_apart;
    return;
  }
  if (claim.is_probing) claim.sent = 0;
  claim.is_probing = false;
  respond(link, records, step);
  claim.last = step.now;
  const auto done = static_cast<std::size_t>(claim.sent++);
  claim.next = done < announcements_apart.size() ? step.now + announcements_apart[done] : time_point::max();
}

void responder::begin_farewell(const own_service& own, bool is_withdrawn, const mdns_step& step) {
  farewell last;
  if (is_withdrawn) last.withdrawn = own.what.instance;
  last.started = last.next = step.now;
  pending_.forget(own.instance);
  for (const mdns_link& link : step.links.all()) {
    if (!own.is_announced(link.number)) continue;
    auto& records = last.records.emplace_back(link.number, std::vector<dns_record>{}).second;
    for (dns_record r : records_of(own, link)) {
      // Other services may have the same host and type.
      if (is_address(r.type) || r.name == sd_listing()) continue;
      r.ttl = 0;
      records.push_back(std::move(r));
    }
  }
  farewells_.push_back(std::move(last));
}

void responder::advance(farewell& of, const mdns_step& step) {
  for (const auto& [number, records] : of.records)
    if (const mdns_link* link = step.links.find(number)) respond(*link, records, step);
  if (++of.sent < withdrawal_at.size()) {
    of.next = std::max(of.started + withdrawal_at[of.sent], step.now + withdrawal_at[1]);
    return;
  }
  of.next = time_point::max();
  if (of.withdrawn) step.out.deliver(mdns_withdrawn{*of.withdrawn});
}

/// Multicasts records, and others that the receivers will need if there is room.
void responder::respond(const mdns_link& link, const std::vector<dns_record>& answers, const mdns_step& step) {
  if (answers.empty()) return;
  dns_writer out{response_header(), mdns_links::message_max};
  for (const dns_record& r : answers) {
    if (!out.add(section::answer, r)) {
      step.multicast(link, out.message());
      out = dns_writer{response_header(), mdns_links::message_max};
      out.add(section::answer, r);
    }
    pending_.sent(link.number, r, step.now);
  }
  for (const dns_record& r : additions_to(answers, link)) out.add(section::additional, r);
  step.multicast(link, out.message());
  ++answers_sent_;
}

// --- questions
// --------------------------------------------------------------------------------------------------------

std::vector<dns_record> responder::answers_to(const dns_question& asked, const mdns_link& link) const {
  std::vector<dns_record> all;
  if (asked.klass != dns_class_in && asked.klass != dns_class_any) return all;
  const auto add = [&all](const dns_record& record) {
    if (std::none_of(all.begin(), all.end(), [&](const dns_record& r) { return same_record(r, record); }))
      all.push_back(record);
  };
  for (const own_service& own : services_) {
    const bool is_unique = is_unique_name(own, asked.name);
    if (!own.is_announced(link.number)) continue;
    if (!is_unique && asked.name != own.type.type && asked.name != own.type.subtype && asked.name != sd_listing())
      continue;
    // The question may have the name in another case. A copy of that would pass as another record.
    const dns_name& name = asked.name == own.host ? own.host : own.instance;
    dns_nsec others{name, {}};
    bool found = false;
    for (const dns_record& r : records_of(own, link)) {
      if (r.name == asked.name) others.types.push_back(r.type);
      if (!is_asked(asked, r)) continue;
      found = true;
      add(r);
    }
    // The name has no such record. Without an answer, the other host would wait for it (section 6.1).
    if (!found && is_unique && !others.types.empty()) {
      std::sort(others.types.begin(), others.types.end());
      add({name, dns_type::nsec, dns_class_in, true, mdns_host_ttl, std::move(others)});
    }
  }
  return all;
}

std::vector<dns_record> responder::additions_to(const std::vector<dns_record>& answers, const mdns_link& link) const {
  std::vector<dns_record> all;
  if (answers.front().ttl == 0) return all;
  const auto has = [](const std::vector<dns_record>& in, const dns_record& record) {
    return std::any_of(in.begin(), in.end(), [&](const dns_record& r) { return same_record(r, record); });
  };
  for (const own_service& own : services_) {
    const bool is_wanted = std::any_of(answers.begin(), answers.end(), [&](const dns_record& r) {
      const auto* target = std::get_if<dns_name>(&r.data);
      return (target != nullptr && *target == own.instance) || (r.type == dns_type::srv && r.name == own.instance);
    });
    if (!is_wanted) continue;
    for (const dns_record& r : records_of(own, link))
      if (is_unique_name(own, r.name) && !has(answers, r) && !has(all, r)) all.push_back(r);
  }
  return all;
}

void responder::receive_query(const mdns_link& link, const dns_message& query, const connection& from,
                              const mdns_step& step) {
  const bool is_probe = !query.authorities.empty();
  if (is_probe) compare_probes(link, query, step);
  if (from.peer.port() != mdns_links::port) return answer_directly(link, query, from, step);
  std::vector<dns_record> answers;
  bool is_shared = false;
  for (const dns_question& asked : query.questions) {
    if (answers.size() >= answers_max) break;
    for (dns_record& r : answers_to(asked, link)) {
      is_shared = is_shared || !r.flush;
      answers.push_back(std::move(r));
    }
  }
  // With a truncated query, more known answers follow (section 7.2).
  const std::uint64_t wait = query.truncated ? random_.between(400, 500) : is_shared ? random_.between(20, 120) : 0;
  for (const dns_record& r : answers)
    pending_.add(link.number, r, from.peer, step.now, step.now + milliseconds{wait}, is_probe);
  for (const dns_record& r : query.answers) pending_.known(link.number, r, from.peer);
}

/// Answers a simple resolver, which does not receive multicasts. The question may come from any program on the link.
void responder::answer_directly(const mdns_link& link, const dns_message& query, const connection& from,
                                const mdns_step& step) {
  dns_message header = response_header();
  header.id = query.id;
  dns_writer out{header, direct_size_max};
  std::vector<dns_record> answers;
  for (const dns_question& asked : query.questions) {
    out.add(asked);
    if (answers.size() >= answers_max) break;
    for (dns_record& r : answers_to(asked, link)) answers.push_back(std::move(r));
  }
  if (answers.empty() || !direct_.allow(from.peer, step.now)) return;
  const auto add = [&](section where, std::vector<dns_record>& records) {
    for (dns_record& r : records) {
      r.ttl = std::min(r.ttl, direct_ttl_max);
      r.flush = false;
      out.add(where, r);
    }
  };
  std::vector<dns_record> additions = additions_to(answers, link);
  // Records that do not fit are left out without the mark of a truncated answer: a resolver would drop the others, and
  // ask again over TCP, which multicast DNS does not have.
  add(section::answer, answers);
  add(section::additional, additions);
  step.out.send(from, out.message());
  ++answers_sent_;
}

/// Two hosts probe for the same name at the same time: the one with the later data keeps it (section 8.2).
void responder::compare_probes(const mdns_link& link, const dns_message& query, const mdns_step& step) {
  for (own_service& own : services_) {
    const auto claim = own.claims.find(link.number);
    if (claim == own.claims.end() || !claim->second.is_probing || claim->second.sent == 0) continue;
    for (const dns_name& name : {own.instance, own.host}) {
      const auto theirs = sorted(query.authorities, name);
      if (theirs.empty() || theirs <= sorted(records_of(own, link), name)) continue;
      // Two interfaces of this node can be on one link. Then each receives the probes of the other.
      if (std::any_of(step.links.all().begin(), step.links.all().end(),
                      [&](const mdns_link& other) { return theirs == sorted(records_of(own, other), name); }))
        continue;
      claim->second.sent = 0;
      claim->second.next = step.now + tie_pause;
    }
  }
}

// --- conflicts
// --------------------------------------------------------------------------------------------------------

void responder::receive_response(const mdns_link& link, const dns_message& response, const mdns_step& step) {
  std::vector<std::pair<node_id, bool>> conflicts;
  const auto look_at = [&](const dns_record& r) {
    if (r.ttl != 0) pending_.answered(link.number, r);
    for (const own_service& own : services_) {
      if (!own.claims.contains(link.number)) continue;
      if (r.ttl != 0 && contradicts(own, r, step.links)) conflicts.emplace_back(own.what.instance, r.name == own.host);
      // Another host believes that the record ends. It is repeated, so that nobody forgets it (section 10.1).
      if (!own.is_announced(link.number) || r.ttl >= mdns_other_ttl / 2) continue;
      for (const dns_record& mine : records_of(own, link))
        if (same_record(mine, r) && r.ttl < mine.ttl / 2)
          pending_.add(link.number, mine, {}, step.now, step.now + milliseconds{100}, false);
    }
  };
  for (const dns_record& r : response.answers) look_at(r);
  for (const dns_record& r : response.additionals) look_at(r);
  std::sort(conflicts.begin(), conflicts.end());
  conflicts.erase(std::unique(conflicts.begin(), conflicts.end()), conflicts.end());
  for (const auto& [instance, is_host] : conflicts)
    if (own_service* own = find(instance)) resolve_conflict(*own, is_host, step);
}

/// Returns true if another host has a record of this service's name with other data.
bool responder::contradicts(const own_service& own, const dns_record& record, const mdns_links& links) const {
  if (!is_unique_name(own, record.name)) return false;
  bool has_type = false;
  for (const mdns_link& link : links.all()) {
    for (const dns_record& mine : records_of(own, link)) {
      if (mine.name != record.name || mine.type != record.type) continue;
      if (mine.data == record.data) return false;
      has_type = true;
    }
  }
  return has_type && !pending_.was_sent(record);
}

void responder::resolve_conflict(own_service& own, bool is_host, const mdns_step& step) {
  if (step.now - last_conflict_ > conflicts_over_after) conflicts_ = 0;
  last_conflict_ = step.now;
  const duration delay =
      ++conflicts_ > conflicts_max ? conflict_pause : milliseconds{random_.below(first_probe_ms_max)};
  const bool is_probing =
      std::any_of(own.claims.begin(), own.claims.end(), [](const auto& claim) { return claim.second.is_probing; });
  // A name that was announced is probed again. If the other host defends it, it is changed.
  if (!is_probing) return start_claims(own, delay, step);
  const std::string before = is_host ? to_string(own.host) : own.what.name;
  if (is_host) {
    host_ = with_suffix(host_, "-" + std::to_string(random_.between(10, 99'999)));
    for (own_service& each : services_) {
      each.host = host_for(each);
      update_records(each, step.links);
      start_claims(each, delay, step);
    }
    return step.out.deliver(mdns_renamed{before, to_string(own.host)});
  }
  ++own.renamed;
  set_names(own);
  update_records(own, step.links);
  start_claims(own, delay, step);
  step.out.deliver(mdns_renamed{before, std::string{own.instance.first()}});
}

// --- time
// -------------------------------------------------------------------------------------------------------------

void responder::expire(const mdns_step& step) {
  for (own_service& own : services_)
    for (auto& [number, claim] : own.claims)
      if (const mdns_link* link = step.links.find(number); link != nullptr && claim.next <= step.now)
        advance(own, claim, *link, step);
  for (farewell& one : farewells_)
    if (one.next <= step.now) advance(one, step);
  std::erase_if(farewells_, [](const farewell& one) { return one.next == time_point::max(); });
  for (auto due = pending_.take_due(step.now); !due.empty(); due = pending_.take_due(step.now)) {
    const mdns_link* link = step.links.find(due.front().link);
    if (link == nullptr) continue;
    std::vector<dns_record> records;
    for (auto& one : due) records.push_back(std::move(one.record));
    respond(*link, records, step);
  }
}

std::optional<time_point> responder::next_deadline() const {
  time_point next = pending_.next_deadline().value_or(time_point::max());
  for (const own_service& own : services_)
    for (const auto& [number, claim] : own.claims) next = std::min(next, claim.next);
  for (const farewell& one : farewells_) next = std::min(next, one.next);
  return next == time_point::max() ? std::nullopt : std::optional{next};
}

}  // namespace artillery::discovery

#include "discovery/mdns/sd_browser.hpp"

#include <algorithm>

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;
using section = dns_writer::section;

constexpr duration pause_min = std::chrono::seconds{1};
constexpr duration pause_max = std::chrono::hours{1};
/// Some hosts have no TXT record. After this number of questions, a service is reported without.
constexpr int txt_questions_max = 2;
/// Avahi sends the IPv4 and IPv6 addresses of a host in separate messages, up to 120 ms apart. So a service whose first
/// address is a link-local one, which many programs cannot use, is reported after this time.
constexpr duration address_wait = milliseconds{250};
/// Types that are followed when all services are browsed for.
constexpr std::size_t types_max = 256;

/// Orders the addresses of a service, best first.
int rank(const endpoint& e) noexcept {
  if (e.is_loopback()) return 3;
  if (e.scope() != 0) return 2;
  return e.is_v6() ? 1 : 0;
}

}  // namespace

sd_browser::sd_browser(node_id node, std::string_view cluster, detail::random random)
    : node_{node}, cluster_{sd_cluster(cluster)}, random_{random}, cache_{static_cast<int>(random_.below(21))} {}

// --- the user's calls
// -------------------------------------------------------------------------------------------------

void sd_browser::browse(std::string_view type, const mdns_step& step) {
  const auto [at, is_new] = browsed_.try_emplace(std::string{type});
  if (!is_new) {
    for (const auto& [name, known] : reported_)
      if (type.empty() || name.second == type) step.out.deliver(known);
    return;
  }
  if (type.empty()) {
    ask(sd_listing(), dns_type::ptr, step.now);
    return follow_types(step);
  }
  at->second = sd_types(type);
  std::vector<dns_record> known;
  for (const sd_type& names : at->second) {
    ask(names.listed(), dns_type::ptr, step.now);
    cache_.for_each(names.listed(), dns_type::ptr, [&](const auto& entry) { known.push_back(entry.record); });
  }
  process_changes(known, step);
}

void sd_browser::stop_browse(std::string_view type) {
  const auto at = browsed_.find(type);
  if (at == browsed_.end()) return;
  browsed_.erase(at);
  std::erase_if(questions_, [this](const auto& one) { return !is_useful(one.first); });
  std::erase_if(reported_, [&](const auto& one) { return one.first.second == type || browsed_.empty(); });
  if (!browsed_.empty()) return;
  cache_.clear();
  instances_at_.clear();
  awaiting_.clear();
}

void sd_browser::links_changed(const std::vector<mdns_link>& before, const mdns_step& step) {
  std::vector<dns_record> gone;
  cache_.keep_links([&](std::uint64_t number) { return step.links.find(number) != nullptr; }, gone);
  process_changes(gone, step);
  const bool any_new = std::any_of(step.links.all().begin(), step.links.all().end(), [&](const mdns_link& link) {
    return std::find(before.begin(), before.end(), link) == before.end();
  });
  if (!any_new) return;
  const time_point next = step.now + milliseconds{random_.between(20, 120)};
  for (auto& [asked, state] : questions_) state = {next, pause_min, 0};
}

// --- what is wanted
// ---------------------------------------------------------------------------------------------------

/// Returns true if PTR records of this name list services that are browsed for.
bool sd_browser::is_browsed(const dns_name& name) const noexcept {
  if (name == sd_listing()) return browsed_.contains("");
  return std::any_of(browsed_.begin(), browsed_.end(), [&](const auto& type) {
    return std::any_of(type.second.begin(), type.second.end(), [&](const sd_type& t) { return t.listed() == name; });
  });
}

/// Returns true if this type has this instance.
bool sd_browser::lists(const sd_type& type, const dns_name& instance) const {
  // The name says so, too. It is compared first, since hundreds of types may be browsed for.
  return instance.ends_with(type.type) && cache_.has_pointer(type.listed(), instance);
}

bool sd_browser::is_listed(const dns_name& instance) const {
  return std::any_of(browsed_.begin(), browsed_.end(), [&](const auto& type) {
    return std::any_of(type.second.begin(), type.second.end(), [&](const sd_type& t) { return lists(t, instance); });
  });
}

/// Returns true for records that may be needed. Others are not stored.
bool sd_browser::is_wanted(const dns_record& record) const noexcept {
  if (browsed_.empty() || record.klass != dns_class_in) return false;
  switch (record.type) {
    case dns_type::a: return std::holds_alternative<dns_v4>(record.data);
    case dns_type::aaaa: return std::holds_alternative<dns_v6>(record.data);
    case dns_type::ptr: return std::holds_alternative<dns_name>(record.data) && is_browsed(record.name);
    case dns_type::srv:
      if (!std::holds_alternative<dns_srv>(record.data)) return false;
      break;
    case dns_type::txt: break;
    default: return false;
  }
  return browsed_.contains("") || std::any_of(browsed_.begin(), browsed_.end(), [&](const auto& type) {
           return std::any_of(type.second.begin(), type.second.end(),
                              [&](const sd_type& t) { return record.name.ends_with(t.type); });
         });
}

/// Returns true if somebody still needs the records of this name and type.
bool sd_browser::is_useful(const set& asked) const {
  const auto& [name, type] = asked;
  if (type == dns_type::ptr) return is_browsed(name);
  return type == dns_type::srv || type == dns_type::txt ? is_listed(name) : instances_at_.contains(name);
}

bool sd_browser::is_answered(const set& asked) const {
  const auto& [name, type] = asked;
  if (type == dns_type::srv || type == dns_type::txt) return cache_.has(name, type);
  // One address is enough to reach a host.
  return type != dns_type::ptr && (cache_.has(name, dns_type::a) || cache_.has(name, dns_type::aaaa));
}

void sd_browser::ask(const dns_name& name, std::uint16_t type, time_point now) {
  if (questions_.size() >= questions_max || questions_.contains({name, type})) return;
  questions_[{name, type}] = {now + milliseconds{random_.between(20, 120)}, pause_min, 0};
}

/// Browses for each type that exists, if all services are wanted.
void sd_browser::follow_types(const mdns_step& step) {
  const auto all = browsed_.find("");
  if (all == browsed_.end()) return;
  std::vector<dns_name> fresh;
  cache_.for_each(sd_listing(), dns_type::ptr, [&](const record_cache::entry& e) {
    const auto& type = std::get<dns_name>(e.record.data);
    const bool is_known =
        std::any_of(all->second.begin(), all->second.end(), [&](const sd_type& t) { return t.type == type; });
    if (is_known || type.labels().size() != 3 || all->second.size() >= types_max) return;
    all->second.push_back({type, {}});
    fresh.push_back(type);
  });
  std::vector<dns_record> known;
  for (const dns_name& type : fresh) {
    ask(type, dns_type::ptr, step.now);
    cache_.for_each(type, dns_type::ptr, [&](const auto& entry) { known.push_back(entry.record); });
  }
  if (!known.empty()) process_changes(known, step);
}

// --- services
// ---------------------------------------------------------------------------------------------------------

/// Reports the services that these new or removed records belong to.
void sd_browser::process_changes(const std::vector<dns_record>& changed, const mdns_step& step) {
  std::set<dns_name> instances;
  bool has_types = false;
  for (const dns_record& r : changed) {
    if (r.type == dns_type::ptr && r.name == sd_listing()) {
      has_types = true;
    } else if (r.type == dns_type::ptr) {
      instances.insert(std::get<dns_name>(r.data));
    } else if (r.type == dns_type::srv) {
      instances.insert(r.name);
      const dns_name& host = std::get<dns_srv>(r.data).target;
      bool is_current = false;
      cache_.for_each(r.name, dns_type::srv, [&](const record_cache::entry& e) {
        is_current = is_current || std::get<dns_srv>(e.record.data).target == host;
      });
      if (is_current) {
        instances_at_[host].insert(r.name);
      } else if (const auto at = instances_at_.find(host); at != instances_at_.end()) {
        at->second.erase(r.name);
        if (at->second.empty()) instances_at_.erase(at);
      }
    } else if (r.type == dns_type::txt) {
      instances.insert(r.name);
    } else if (const auto at = instances_at_.find(r.name); at != instances_at_.end()) {
      instances.insert(at->second.begin(), at->second.end());
    }
  }
  for (const dns_name& instance : instances) refresh(instance, step);
  if (has_types) follow_types(step);
}

/// Reports a service if it is new, has changed or is gone.
void sd_browser::refresh(const dns_name& instance, const mdns_step& step) {
  std::set<std::string> types;
  const std::optional<sd_service> known = is_listed(instance) ? resolve(instance, step) : std::nullopt;
  if (known) types = types_of(instance, known->what.type);
  for (auto at = reported_.lower_bound({instance, {}}); at != reported_.end() && at->first.first == instance;) {
    const found& old = at->second;
    const bool stays = types.contains(at->first.second) && old.node == known->node;
    if (!stays) step.out.deliver(lost{old.what, old.node, loss::goodbye});
    at = stays ? std::next(at) : reported_.erase(at);
  }
  for (const std::string& type : types) {
    found fresh{known->what, known->node};
    if (type != fresh.what.type) fresh.what.instance = instance_as(fresh.what.instance, type);
    fresh.what.type = type;
    found& old = reported_[{instance, type}];
    if (old == fresh) continue;
    if (!old.what.instance.is_none() && old.what.instance != fresh.what.instance)
      step.out.deliver(lost{old.what, old.node, loss::goodbye});
    old = fresh;
    step.out.deliver(std::move(fresh));
  }
}

/// Returns the types as which a service is reported.
std::set<std::string> sd_browser::types_of(const dns_name& instance, const std::string& own_type) const {
  std::set<std::string> types;
  for (const auto& [type, names] : browsed_) {
    const std::string& as = type.empty() ? own_type : type;
    if (!as.empty() && std::any_of(names.begin(), names.end(), [&](const sd_type& t) { return lists(t, instance); }))
      types.insert(as);
  }
  return types;
}

/// Returns a service of another node, if all its records are known. Asks for those that are missing.
std::optional<sd_service> sd_browser::resolve(const dns_name& instance, const mdns_step& step) {
  const auto newest = [&](std::uint16_t type) {
    const record_cache::entry* best = nullptr;
    cache_.for_each(instance, type, [&](const record_cache::entry& e) {
      if (best == nullptr || best->replaced || (!e.replaced && e.received > best->received)) best = &e;
    });
    return best;
  };
  const record_cache::entry* server = newest(dns_type::srv);
  const record_cache::entry* text = newest(dns_type::txt);
  if (server == nullptr) ask(instance, dns_type::srv, step.now);
  if (text == nullptr) ask(instance, dns_type::txt, step.now);
  if (server == nullptr) return std::nullopt;
  const auto asked = questions_.find({instance, dns_type::txt});
  if (text == nullptr && (asked == questions_.end() || asked->second.sent < txt_questions_max)) return std::nullopt;

  const auto& srv = std::get<dns_srv>(server->record.data);
  if (srv.port == 0 || srv.target.is_root()) return std::nullopt;  // the service is not offered (RFC 2782)
  const auto* txt = text == nullptr ? nullptr : std::get_if<dns_txt>(&text->record.data);
  sd_service known = describe(instance, srv.target, txt == nullptr ? dns_txt{} : *txt);
  const bool is_foreign = known.cluster != 0 && known.cluster != cluster_;
  if (is_foreign) ++of_other_clusters_;
  if (known.node == node_ || is_foreign) return std::nullopt;
  known.what.endpoints = endpoints_of(srv, step.links);
  if (known.what.endpoints.empty()) {
    ask(srv.target, dns_type::a, step.now);
    ask(srv.target, dns_type::aaaa, step.now);
    return std::nullopt;
  }
  if (awaits_address(instance, known.what.endpoints.front(), step.now)) return std::nullopt;
  return known;
}

/// Returns true for a new service that has only a link-local or loopback address, while a better one may still arrive.
bool sd_browser::awaits_address(const dns_name& instance, const endpoint& best, time_point now) {
  const auto reported = reported_.lower_bound({instance, {}});
  const bool is_new = reported == reported_.end() || reported->first.first != instance;
  return is_new && (best.is_loopback() || best.scope() != 0) &&
         now < awaiting_.try_emplace(instance, now + address_wait).first->second;
}

std::vector<endpoint> sd_browser::endpoints_of(const dns_srv& server, const mdns_links& links) const {
  std::vector<endpoint> all;
  const auto add = [&](const record_cache::entry& e) {
    const mdns_link* link = links.find(e.link);
    if (link == nullptr || e.replaced) return;
    endpoint at;
    if (const auto* v4 = std::get_if<dns_v4>(&e.record.data)) at = endpoint::v4(*v4, server.port);
    if (const auto* v6 = std::get_if<dns_v6>(&e.record.data)) {
      at = endpoint::v6(*v6, server.port);
      if (at.is_link_local()) at = endpoint::v6(*v6, server.port, static_cast<std::uint32_t>(e.link));
    }
    // Some hosts also announce their loopback address to others.
    if (at.is_any() || at.is_multicast() || (at.is_loopback() && !link->loopback)) return;
    if (std::find(all.begin(), all.end(), at) == all.end()) all.push_back(at);
  };
  cache_.for_each(server.target, dns_type::a, add);
  cache_.for_each(server.target, dns_type::aaaa, add);
  std::sort(all.begin(), all.end(),
            [](const endpoint& a, const endpoint& b) { return std::pair{rank(a), a} < std::pair{rank(b), b}; });
  if (all.size() > service::endpoints_max) all.resize(service::endpoints_max);
  return all;
}

// --- messages
// ---------------------------------------------------------------------------------------------------------

void sd_browser::receive_response(const mdns_link& link, const dns_message& response, const connection& from,
                                  const mdns_step& step) {
  std::vector<dns_record> changed;
  const auto add = [&](const dns_record& r) {
    if (is_wanted(r) && cache_.add(link.number, r, from.peer, step.now)) changed.push_back(r);
  };
  for (const dns_record& r : response.answers) add(r);
  for (const dns_record& r : response.additionals) add(r);
  if (!changed.empty()) process_changes(changed, step);
}

void sd_browser::receive_query(const mdns_link& link, const dns_message& query, const mdns_step& step) {
  const auto others =
      std::count_if(step.links.all().begin(), step.links.all().end(), [](const mdns_link& l) { return !l.loopback; });
  if (link.loopback || others != 1) return;  // the question must also be sent on the other links
  const bool all_known = std::all_of(query.answers.begin(), query.answers.end(), [&](const dns_record& r) {
    const auto* target = std::get_if<dns_name>(&r.data);
    return target != nullptr && cache_.has_pointer(r.name, *target);
  });
  for (const dns_question& asked : query.questions) {
    const auto own = questions_.find({asked.name, asked.type});
    if (!all_known || asked.unicast || own == questions_.end() || own->second.sent == 0) continue;
    question& later = own->second;
    if (later.next - step.now > pause_min) continue;
    later.next = step.now + later.pause;
    later.pause = std::min(2 * later.pause, pause_max);
  }
}

void sd_browser::expire(const mdns_step& step) {
  std::vector<dns_record> gone;
  std::vector<record_cache::of_link> old;
  cache_.expire(step.now, gone, old);
  if (!gone.empty()) process_changes(gone, step);
  std::vector<dns_name> complete;
  for (const auto& [instance, until] : awaiting_)
    if (until <= step.now) complete.push_back(instance);
  for (const dns_name& instance : complete) {
    refresh(instance, step);
    awaiting_.erase(instance);
  }
  questions due;
  for (const record_cache::of_link& one : old)
    if (is_useful(one.records)) due[one.link].insert(one.records);
  ask_due(due, step);
  for (const auto& [number, asked] : due)
    if (const mdns_link* link = step.links.find(number)) send(*link, asked, step);
}

/// Adds the questions whose time has come to those of each link.
void sd_browser::ask_due(questions& now_due, const mdns_step& step) {
  std::vector<dns_name> without_txt;
  for (auto at = questions_.begin(); at != questions_.end();) {
    auto& [asked, state] = *at;
    if (state.next > step.now) {
      ++at;
      continue;
    }
    if (is_answered(asked) || !is_useful(asked)) {
      at = questions_.erase(at);
      continue;
    }
    for (const mdns_link& link : step.links.all()) now_due[link.number].insert(asked);
    if (asked.second == dns_type::txt && state.sent == txt_questions_max) without_txt.push_back(asked.first);
    ++state.sent;
    state.next = step.now + state.pause;
    state.pause = std::min(2 * state.pause, pause_max);
    ++at;
  }
  for (const dns_name& instance : without_txt) refresh(instance, step);
}

/// Sends questions with the answers that are known. If they do not fit, more messages follow (section 7.2).
void sd_browser::send(const mdns_link& link, const std::set<set>& asked, const mdns_step& step) {
  dns_writer out{{}, mdns_links::message_max};
  const auto next_message = [&] {
    step.multicast(link, out.message());
    ++questions_sent_;
    out = dns_writer{{}, mdns_links::message_max};
  };
  for (const auto& [name, type] : asked) {
    const dns_question one{name, type, dns_class_in, false};
    if (out.add(one)) continue;
    next_message();
    out.add(one);
  }
  for (const auto& [name, type] : asked) {
    if (type != dns_type::ptr) continue;
    cache_.for_each(name, type, [&](const record_cache::entry& e) {
      if (e.link != link.number || !e.is_known(step.now)) return;
      dns_record known = e.record;
      known.ttl =
          static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(e.expires - step.now).count());
      known.flush = false;
      if (out.add(section::answer, known)) return;
      out.set_truncated();
      next_message();
      out.add(section::answer, known);
    });
  }
  next_message();
}

std::optional<time_point> sd_browser::next_deadline() const {
  std::optional<time_point> next = cache_.next_deadline();
  for (const auto& [asked, state] : questions_)
    if (!next || state.next < *next) next = state.next;
  for (const auto& [instance, until] : awaiting_)
    if (!next || until < *next) next = until;
  return next;
}

}  // namespace artillery::discovery

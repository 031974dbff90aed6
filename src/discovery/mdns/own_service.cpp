#include "discovery/mdns/own_service.hpp"

#include <algorithm>

#include "discovery/interface.hpp"

namespace artillery::discovery {
namespace {

/// Returns the ttl of the SRV record in seconds, which ends the service when its host has failed. The PTR record keeps
/// its long ttl: with it, browsers soon ask for the service again after lost messages.
std::uint32_t server_ttl(const service& what) {
  // A record is asked for again after 80 % of its ttl, and the answer needs time.
  constexpr std::chrono::seconds shortest{3};
  if (what.ttl == duration::zero()) return mdns_host_ttl;
  return static_cast<std::uint32_t>(std::max(std::chrono::ceil<std::chrono::seconds>(what.ttl), shortest).count());
}

dns_record address_record(const own_service& of, const endpoint& at) {
  const auto& raw = at.address();
  const std::uint32_t ttl = std::max(server_ttl(of.what), mdns_host_ttl);  // other services may have the same host
  if (at.is_v6()) return {of.host, dns_type::aaaa, dns_class_in, true, ttl, raw};
  return {of.host, dns_type::a, dns_class_in, true, ttl, dns_v4{raw[0], raw[1], raw[2], raw[3]}};
}

/// Returns true if other hosts on the link can use this address.
bool is_useful_on(const mdns_link& link, const endpoint& at) noexcept {
  return at.is_loopback() ? link.loopback : at.scope() == 0 || at.scope() == link.number;
}

std::vector<dns_record> address_records(const own_service& of, const mdns_link& link, const mdns_links& links) {
  std::vector<dns_record> all;
  const auto add = [&](const endpoint& at) {
    dns_record record = address_record(of, at);
    if (std::find(all.begin(), all.end(), record) == all.end()) all.push_back(std::move(record));
  };
  for (const endpoint& e : of.what.endpoints) {
    if (e.port() != of.what.endpoints.front().port()) continue;
    if (!e.is_any()) {
      if (is_useful_on(link, e)) add(e);
      continue;
    }
    for (const mdns_link& each : links.all()) {
      if (each.number != link.number && !link.loopback) continue;
      for (const mdns_link::address& own : each.addresses)
        if (stands_for(e, own.at) && is_useful_on(link, own.at)) add(own.at);
    }
  }
  return all;
}

std::vector<dns_record> all_records(const own_service& of, const mdns_link& link, const mdns_links& links) {
  std::vector<dns_record> addresses = address_records(of, link, links);
  if (addresses.empty()) return {};
  const std::uint16_t port = of.what.endpoints.front().port();
  std::vector<dns_record> all{
      {of.type.type, dns_type::ptr, dns_class_in, false, mdns_other_ttl, of.instance},
      {of.instance, dns_type::srv, dns_class_in, true, server_ttl(of.what), dns_srv{0, 0, port, of.host}},
      {of.instance, dns_type::txt, dns_class_in, true, mdns_other_ttl, of.txt},
      {sd_listing(), dns_type::ptr, dns_class_in, false, mdns_other_ttl, of.type.type}};
  if (!of.type.subtype.is_root())
    all.push_back({of.type.subtype, dns_type::ptr, dns_class_in, false, mdns_other_ttl, of.instance});
  all.insert(all.end(), std::make_move_iterator(addresses.begin()), std::make_move_iterator(addresses.end()));
  return all;
}

}  // namespace

void update_records(own_service& of, const mdns_links& links) {
  of.records.clear();
  for (const mdns_link& link : links.all()) of.records[link.number] = all_records(of, link, links);
}

const std::vector<dns_record>& records_of(const own_service& of, const mdns_link& link) noexcept {
  static const std::vector<dns_record> none;
  const auto at = of.records.find(link.number);
  return at == of.records.end() ? none : at->second;
}

bool is_unique_name(const own_service& of, const dns_name& name) noexcept {
  return name == of.instance || name == of.host;
}

}  // namespace artillery::discovery

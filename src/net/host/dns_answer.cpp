#include "net/host/dns_answer.hpp"

#include <algorithm>
#include <tuple>

#include "base/dns/dns_message.hpp"

namespace artillery::net {
namespace {

void take(const dns_record& from, dns_answer& result) {
  if (const auto* v4 = std::get_if<dns_v4>(&from.data)) {
    result.addresses.push_back({to_string(from.name), endpoint::v4(*v4, 0)});
  } else if (const auto* v6 = std::get_if<dns_v6>(&from.data)) {
    result.addresses.push_back({to_string(from.name), endpoint::v6(*v6, 0)});
  } else if (const auto* srv = std::get_if<dns_srv>(&from.data); srv != nullptr && !srv->target.is_root()) {
    result.servers.push_back({to_string(srv->target), srv->port, srv->priority, srv->weight});
  }
}

}  // namespace

std::optional<dns_answer> parse_dns_answer(bytes_view message) {
  const std::optional<dns_message> all = decode_dns(message, message.size());
  if (!all) return std::nullopt;
  dns_answer result;
  std::uint32_t ttl = UINT32_MAX;
  for (const dns_record& r : all->answers) ttl = std::min(ttl, r.ttl);
  // Ttls above 2^31 count as 0 (RFC 2181, section 8).
  if (ttl <= INT32_MAX) result.ttl = std::chrono::seconds{ttl};
  for (const auto* section : {&all->answers, &all->authorities, &all->additionals})
    for (const dns_record& r : *section) take(r, result);
  std::sort(result.servers.begin(), result.servers.end(), [](const auto& a, const auto& b) {
    return std::tie(a.priority, b.weight, a.host, a.port) < std::tie(b.priority, a.weight, b.host, b.port);
  });
  return result;
}

}  // namespace artillery::net

#include "bench/peers/peer_url.hpp"

#include <algorithm>
#include <string>

#include "exit_code.hpp"
#include "net/host/host_lookup.hpp"
#include "notation.hpp"

namespace tool::bench {
namespace {

constexpr const char* expected_urls =
    "expected redis://HOST:PORT, valkey://HOST:PORT or etcd://HOST:PORT[,HOST:PORT...]";

[[noreturn]] void refuse_url(const std::string& reason) {
  throw failure{exit_code::wrong_use, "--target: " + reason};
}

peer_protocol protocol_of(std::string_view scheme) {
  if (scheme == "redis" || scheme == "valkey") return peer_protocol::redis;
  if (scheme == "etcd") return peer_protocol::etcd;
  if (scheme == "rediss" || scheme == "valkeys" || scheme == "etcds" || scheme == "https")
    refuse_url("TLS is not supported: give a port without TLS, with redis:// or etcd://");
  refuse_url(std::string{"unknown scheme: "} + expected_urls);
}

}  // namespace

peer_url parse_peer_url(std::string_view text) {
  const std::size_t scheme_size = text.find("://");
  if (parse_number(text)) refuse_url(std::string{expected_urls} + ". For operations per second, use --rate");
  if (scheme_size == std::string_view::npos) refuse_url(expected_urls);
  peer_url url{protocol_of(text.substr(0, scheme_size)), {}};
  const bool is_redis = url.protocol == peer_protocol::redis;
  text.remove_prefix(scheme_size + 3);
  if (text.find('@') != std::string_view::npos)
    refuse_url(is_redis ? "credentials in the URL would appear in the results: set ARTILLERY_REDIS_PASSWORD and "
                          "ARTILLERY_REDIS_USER instead"
                        : "etcd's authentication is not supported: measure a cluster without it");
  if (is_redis && text.ends_with("/0")) text.remove_suffix(1);  // the default database
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.find_first_of("/?") != std::string_view::npos)
    refuse_url(std::string{"a database number, path or query is not supported: "} + expected_urls);
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const auto name = artillery::net::parse_host_name(text.substr(begin, end - begin), is_redis ? 6379 : 2379);
    if (!name || name->is_service || name->port == 0) refuse_url(std::string{"invalid host or port: "} + expected_urls);
    url.servers.push_back({name->host, name->port});
    begin = end + 1;
  }
  if (is_redis && url.servers.size() > 1) refuse_url("Valkey and Redis take one address: give that of the primary");
  return url;
}

}  // namespace tool::bench

#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"
#include "base/dns/dns_name.hpp"
#include "fuzz/targets.hpp"
#include "net/host/host_lookup.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/replica_answer.hpp"

namespace fuzz {
namespace {

/// Checks a parser of texts, and the function that writes them.
template <class Parse>
void run_parser(bytes_view data, Parse parse) {
  check_round_trip(
      data, [&](bytes_view text) { return parse(artillery::as_text(text)); },
      [](const auto& value) { return copy_of(artillery::as_bytes(to_string(value))); });
}

void run_text(bytes_view data) {
  run_parser(data, artillery::parse_endpoint);
  run_parser(data, artillery::parse_node_id);
  run_parser(data, artillery::dns_name::parse);
  static_cast<void>(artillery::net::parse_host_name(artillery::as_text(data), 7946));
}

std::vector<input> texts() {
  std::vector<input> all;
  for (const std::string_view each :
       {"192.0.2.1:7946", "[2001:db8::1]:7946", "[::ffff:192.0.2.1]:1", "[fe80::1%2]:7946",
        "0123456789abcdef0123456789abcdef", "a\\.b._http._tcp.local", "srv:db.example", "_db._tcp.example", "host:80"})
    all.push_back(copy_of(artillery::as_bytes(each)));
  return all;
}

void run_chain_tags(bytes_view data) {
  run_parser(data, artillery::detail::parse_replica_tag);
  run_parser(data, artillery::detail::parse_chain_tag);
  run_parser(data, artillery::detail::parse_replica_answer);
}

std::vector<input> tags() {
  std::vector<input> all;
  for (const std::string_view each :
       {"192.0.2.1:7000 0123456789abcdef 3 7001", "192.0.2.1:7000 0123456789abcdef 03 07001 00112233",
        "0123456789abcdef,fedcba9876543210", "genesis 0123456789abcdef",
        "9 7 4096 250000 1 0 0 0123456789abcdef0123456789abcdef 900000 1"})
    all.push_back(copy_of(artillery::as_bytes(each)));
  return all;
}

}  // namespace

const target text{"text", run_text, texts};
const target chain_tags{"chain_tags", run_chain_tags, tags};

}  // namespace fuzz

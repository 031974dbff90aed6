#include "etcd/failure.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "etcd/gateway.hpp"

namespace artillery::etcd {

namespace {

constexpr std::size_t quotation_size_max = 200;
constexpr std::uint64_t grpc_unavailable = 14;

constexpr std::string_view auth_remedy =
    "etcd's authentication is enabled, and its JSON gateway then accepts no certificate as a user: it refuses those "
    "with a CommonName. Use an etcd with --client-cert-auth and without `auth enable`";
constexpr std::string_view gateway_remedy =
    "Its gateway cannot connect to the member itself. With --client-cert-auth, the member's own certificate must also "
    "be valid for clients, and signed by an authority in --trusted-ca-file";

struct known_error {
  std::string_view part;  // of etcd's message
  std::string_view remedy;
};

constexpr std::array<known_error, 14> known_errors{{
    {"no leader", "Start a majority of etcd's members, and check the network between them"},
    {"database space exceeded", "etcd has no space: compact and defragment it, then run `etcdctl alarm disarm`"},
    {"too many operations", "Set etcd's --max-txn-ops to at least 128, its default"},
    {"learner", "List only voting members as endpoints"},
    {"CommonName", auth_remedy},
    {"user name is empty", auth_remedy},
    {"permission denied", auth_remedy},
    {"HTTP request to an HTTPS server", "Write the endpoint with https://"},
    {"tls:", gateway_remedy},
    {"connection error", gateway_remedy},
    {"connection closed", gateway_remedy},
    {"transport is closing", gateway_remedy},
    {"read tcp", gateway_remedy},
    {"write tcp", gateway_remedy},
}};

/// Returns foreign text in parentheses, fit for one line of a log.
std::string quotation(std::string_view foreign) {
  std::string text{foreign.substr(0, std::min(foreign.find_first_of("\r\n"), quotation_size_max))};
  std::ranges::replace_if(text, [](char each) { return each < ' ' || each > '~'; }, '?');
  return text.empty() ? text : " (" + text + ')';
}

std::string text_of_fault(http_fault fault, const std::string& details) {
  switch (fault) {
    case http_fault::unknown_host: return "the host name was not found. Correct the endpoint, or the name server";
    case http_fault::late_lookup:
      return "no name server has answered for the host name yet. Check those in /etc/resolv.conf, or give an address";
    case http_fault::unreachable: return "unreachable" + details + ". Start etcd, or correct the endpoint or firewall";
    case http_fault::no_answer:
      return "no answer in time. Check that etcd runs, is reachable, has a leader, and is not overloaded";
    case http_fault::broken:
      return "the connection was closed without an answer. Check that etcd runs there, and whether it demands https:// "
             "or a client certificate";
    case http_fault::handshake:
      return "the TLS handshake failed" + details + ". If etcd does not use TLS there, write the endpoint with http://";
    case http_fault::untrusted_server:
      return "its TLS certificate is not trusted" + details +
             ". Give the CA file that signed it, use a host name that it lists, and check its dates";
    case http_fault::rejected_client:
      return "it demands a valid client certificate" + details +
             ". Give a certificate and key that an authority in etcd's --trusted-ca-file has signed";
    case http_fault::unusable_file:
      return "a file for TLS cannot be used" + details + ". Give PEM files, and the unencrypted key of the certificate";
    case http_fault::not_http: return "this is not etcd: the answer is not HTTP. Give etcd's client URL";
    case http_fault::too_large: return "the answer is too large. Choose a prefix that no other program uses";
    case http_fault::local:
    case http_fault::none: break;
  }
  return "the request failed in this process" + details + ". Check its limits of memory and open files";
}

}  // namespace

failure failure_of(const http_result& result) {
  if (result.fault != http_fault::none)
    return {text_of_fault(result.fault, quotation(result.body)), result.fault == http_fault::late_lookup};
  const std::optional<gateway_error> error = decode_error(result.body);
  const std::string& message = error ? error->message : result.body;
  const std::string cause = "the request failed" + quotation(message) + ". ";
  const bool is_transient = error && error->code == grpc_unavailable;
  if (error || result.status == 400) {  // etcd refuses some requests before the gateway, in plain text
    for (const auto& [part, remedy] : known_errors) {
      if (message.find(part) != std::string::npos) return {cause + std::string{remedy}, is_transient};
    }
  }
  if (error && result.status != 404)
    return {cause + "If this lasts, see etcd's log and `etcdctl endpoint health`", is_transient};
  return {"this is not etcd's JSON gateway (HTTP status " + std::to_string(result.status) +
          "). Give the client URL of etcd 3.4 or later. If etcd has a configuration file, set `enable-grpc-gateway: "
          "true` in it"};
}

std::string join_by_member(const std::vector<std::string>& endpoints, const std::vector<std::string>& texts) {
  std::string whole;
  std::set<std::string_view> joined;
  for (const std::string& text : texts) {
    if (text.empty() || !joined.insert(text).second) continue;
    std::string names;
    for (std::size_t i = 0; i < texts.size(); ++i) {
      if (texts[i] == text) names.append(names.empty() ? "" : ", ").append(endpoints[i]);
    }
    whole.append(whole.empty() ? "" : "; ").append("etcd at ").append(names).append(": ").append(text);
  }
  return whole;
}

}  // namespace artillery::etcd

#include "net/host/host_lookup.hpp"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>
#include <strings.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/address.hpp>
#include <asio/ip/udp.hpp>
#include <cctype>
#include <charconv>
#include <span>

#include "net/host/dns_answer.hpp"
#include "net/host/socket_address.hpp"

namespace artillery::net {
namespace {

/// For names that no name server knows, such as those in /etc/hosts.
constexpr std::chrono::seconds default_ttl{10};
/// For names that have no address yet.
constexpr std::chrono::seconds negative_ttl{5};
/// A service whose hosts cannot be resolved must not keep a thread busy for long.
constexpr std::size_t unanswered_max = 2;
constexpr std::size_t host_size_max = 253;
constexpr std::size_t message_size_max = 65'535;

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_port = error == std::errc{} && end == text.data() + text.size() && value > 0;
  return is_port ? std::optional{value} : std::nullopt;
}

/// Returns false for texts that can never have an address, and for those that the resolver would take for another
/// address than people do: it reads 127.0.0.010 as octal, and 10.1 as 10.0.0.1.
bool is_host(std::string_view host) {
  if (host.find(':') != std::string_view::npos)
    return parse_endpoint('[' + std::string{host.substr(0, host.find('%'))} + "]:0").has_value();
  if (parse_endpoint(std::string{host} + ":0")) return true;
  if (in_addr ignored{}; ::inet_aton(std::string{host}.c_str(), &ignored) != 0) return false;
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is_allowed = [](unsigned char c) {
    return c >= 0x80 || std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  if (host.empty() || host.starts_with('.') || host.find("..") != std::string_view::npos) return false;
  const std::size_t dot = host.rfind('.');
  const bool ends_with_number =
      dot != std::string_view::npos && host.find_first_not_of("0123456789", dot + 1) == std::string_view::npos;
  return !ends_with_number && std::all_of(host.begin(), host.end(), is_allowed);
}

/// Returns true for "_service._protocol.domain".
bool is_service_name(std::string_view host) {
  const std::size_t dot = host.find('.');
  return host.starts_with('_') && dot != std::string_view::npos && host.substr(dot + 1).starts_with('_');
}

/// How long to wait for name servers.
enum class timeouts : std::uint8_t {
  configured,  ///< as in /etc/resolv.conf
  short_ones   ///< one second for each name server
};

struct dns_result {
  std::optional<dns_answer> answer;
  std::error_code error;
};

std::error_code error_of(int from_resolver) {
  switch (from_resolver) {
    case HOST_NOT_FOUND:
    case NO_DATA: return asio::error::host_not_found;
    case NO_RECOVERY: return asio::error::no_recovery;
    default: return asio::error::host_not_found_try_again;
  }
}

/// Asks the name servers for records of this type, also with the search domains of /etc/resolv.conf.
dns_result ask_name_servers(const std::string& host, int type, [[maybe_unused]] timeouts timeout) {
  std::vector<unsigned char> message(message_size_max);
  const int room = static_cast<int>(message.size());
#ifdef __GLIBC__
  struct __res_state settings = {};
  if (::res_ninit(&settings) != 0) return {std::nullopt, asio::error::host_not_found_try_again};
  if (timeout == timeouts::short_ones) settings.retrans = settings.retry = 1;
  const int size = ::res_nsearch(&settings, host.c_str(), ns_c_in, type, message.data(), room);
  const int problem = settings.res_h_errno;
  ::res_nclose(&settings);
#else
  const int size = ::res_search(host.c_str(), ns_c_in, type, message.data(), room);
  const int problem = h_errno;
#endif
  if (size < 0) return {std::nullopt, error_of(problem)};
  auto answer = parse_dns_answer(std::as_bytes(std::span{message}.first(std::min(message.size(), std::size_t(size)))));
  if (!answer) return {std::nullopt, asio::error::no_recovery};
  return {std::move(answer), {}};
}

/// Uses the system's resolver, which does not tell the ttl.
host_addresses look_up_host(const std::string& host, std::uint16_t port) {
  using udp = asio::ip::udp;
  asio::io_context own;
  udp::resolver resolver{own};
  host_addresses result;
  for (const auto& one : resolver.resolve(host, "", result.error))
    result.all.push_back(from_asio(one.endpoint()).with_port(port));
  return result;
}

duration ttl_of(const std::string& host, bool is_v6) {
  std::error_code is_name;
  asio::ip::make_address(host, is_name);
  if (!is_name) return duration::max();
  const auto result = ask_name_servers(host, is_v6 ? ns_t_aaaa : ns_t_a, timeouts::short_ones);
  return result.answer ? result.answer->ttl : default_ttl;
}

/// Appends the addresses that the answer contains for this host.
bool take_added(const dns_answer& from, const dns_answer::server& of, std::uint16_t port, std::vector<endpoint>& all) {
  const std::size_t before = all.size();
  for (const auto& [host, at] : from.addresses)
    if (::strcasecmp(host.c_str(), of.host.c_str()) == 0) all.push_back(at.with_port(port));
  return all.size() > before;
}

host_addresses look_up_service(const host_name& name) {
  const dns_result found = ask_name_servers(name.host, ns_t_srv, timeouts::configured);
  host_addresses result;
  result.error = found.error;
  if (!found.answer) return result;
  result.ttl = found.answer->ttl;
  std::size_t unanswered = 0;
  for (const dns_answer::server& one : found.answer->servers) {
    if (result.all.size() >= host_addresses::all_max) break;
    const std::uint16_t port = one.port == 0 ? name.port : one.port;
    const std::size_t first = result.all.size();
    if (!take_added(*found.answer, one, port, result.all) && unanswered < unanswered_max) {
      const host_addresses at = look_up_host(one.host + '.', port);  // with the dot, search domains do not apply
      result.all.insert(result.all.end(), at.all.begin(), at.all.end());
      if (!at.is_answered()) {
        ++unanswered;
        result.error = at.error;
      }
    }
    const std::size_t count = result.all.size() - first;
    for (std::size_t i = first; i < result.all.size(); ++i) {
      const auto share = static_cast<std::uint16_t>((one.weight + count - 1) / count);
      result.preferences.try_emplace(result.all[i], srv_preference{one.priority, share});
    }
  }
  if (!result.all.empty())
    result.error = {};
  else if (!result.error)
    result.error = asio::error::host_not_found;
  return result;
}

}  // namespace

std::optional<host_name> parse_host_name(std::string_view text, std::uint16_t default_port) {
  constexpr std::string_view service = "srv:";
  const bool is_marked = text.starts_with(service) && !parse_port(text.substr(service.size()));
  if (is_marked) text.remove_prefix(service.size());
  std::string_view host = text;
  std::string_view port;
  if (text.starts_with('[')) {
    const std::size_t close = text.find(']');
    if (close == std::string_view::npos) return std::nullopt;
    host = text.substr(1, close - 1);
    port = text.substr(close + 1);
  } else if (const std::size_t colon = text.find(':'); colon != std::string_view::npos) {
    // Several colons: an IPv6 address without a port.
    if (text.find(':', colon + 1) == std::string_view::npos) {
      host = text.substr(0, colon);
      port = text.substr(colon);
    }
  }
  if (host.size() > host_size_max || !is_host(host)) return std::nullopt;
  host_name result{std::string{host}, default_port, is_marked || is_service_name(host)};
  if (port.empty()) return result;
  const auto given = port.starts_with(':') ? parse_port(port.substr(1)) : std::nullopt;
  if (!given) return std::nullopt;
  result.port = *given;
  return result;
}

bool host_addresses::is_answered() const noexcept {
  return !error || error == asio::error::host_not_found;
}

std::string explain_lookup_error(std::error_code error) {
  if (error == asio::error::host_not_found) return "the name has no address";
  if (error == asio::error::host_not_found_try_again) return "no name server could answer: check /etc/resolv.conf";
  return error.message();
}

host_addresses look_up(const host_name& name, bool asks_ttl) {
  host_addresses result = name.is_service ? look_up_service(name) : look_up_host(name.host, name.port);
  if (result.all.size() > host_addresses::all_max) result.all.resize(host_addresses::all_max);
  if (result.all.empty())
    result.ttl = negative_ttl;
  else if (!name.is_service && asks_ttl)
    result.ttl = ttl_of(name.host, result.all.front().is_v6());
  return result;
}

}  // namespace artillery::net

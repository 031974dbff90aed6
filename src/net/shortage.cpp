#include "net/shortage.hpp"

#include <cerrno>

#include "artillery/error.hpp"
#include "net/system_error.hpp"

namespace artillery::net {

bool is_shortage(std::error_code error) noexcept {
  const bool is_route = error == std::errc::network_unreachable;  // may be missing to this peer only
  return !is_route && !remedy_for(error).empty();
}

std::string_view remedy_for(std::error_code error) noexcept {
  if (error == errc::would_overflow) return "this program has reached its own limit of open connections";
  const std::error_code plain = standard(error);
  if (plain.category() != std::system_category()) return {};
  switch (plain.value()) {
    case EMFILE: return "this process is out of file descriptors: raise its limit (ulimit -n)";
    case ENFILE: return "this host is out of file descriptors: raise fs.file-max";
    case ENOBUFS:
    case ENOMEM: return "there is no memory for another connection";
    case EADDRNOTAVAIL:
      return "this host has no address of that kind (IPv4 or IPv6), or no free port: add an address, or widen "
             "net.ipv4.ip_local_port_range";
    case ENETDOWN: return "a network interface of this host is down";
    case ENETUNREACH: return "this host has no route there: check its interfaces and routes";
    case EPERM:
    case EACCES: return "this host forbids it: check its firewall, and the rights of this process";
    default: return {};
  }
}

std::string explained(std::error_code error) {
  const std::string_view remedy = remedy_for(error);
  return error.message() + (remedy.empty() ? "" : "; ") + std::string{remedy};
}

}  // namespace artillery::net

#include "net/host/link_scopes.hpp"

#include <algorithm>
#include <chrono>
#include <system_error>

#include "net/host/interfaces.hpp"

namespace artillery::net {
namespace {

/// Each cluster has far fewer members on one link.
constexpr std::size_t noted_max = 4096;
/// How old the system's list may be for an address that it has, and for one that it does not have.
constexpr std::chrono::seconds known_for{5};
constexpr std::chrono::milliseconds unknown_for{250};

}  // namespace

endpoint link_scopes::note(const endpoint& at) {
  if (at.scope() == 0) return at;
  if (noted_.size() >= noted_max) noted_.clear();
  noted_[at.address()] = at.scope();
  return at.without_scope();
}

endpoint link_scopes::complete(const endpoint& at, time_point now) {
  if (!is_missing(at)) return at;
  if (!read_at_ || now - *read_at_ > known_for) read_system(now);
  std::optional<std::uint32_t> scope = find(at.address());
  if (!scope && now - *read_at_ > unknown_for) {
    read_system(now);
    scope = find(at.address());
  }
  if (!scope && !interfaces_.empty()) scope = interfaces_[attempts_++ % interfaces_.size()];
  return endpoint::v6(at.address(), at.port(), scope.value_or(0));
}

std::optional<std::uint32_t> link_scopes::find(const address& at) const {
  const auto noted = noted_.find(at);
  // An interface that was removed and added again has another number.
  const bool is_current =
      noted != noted_.end() && std::find(interfaces_.begin(), interfaces_.end(), noted->second) != interfaces_.end();
  if (is_current) return noted->second;
  const auto known = neighbours_.find(at);
  return known == neighbours_.end() ? std::nullopt : std::optional{known->second};
}

void link_scopes::read_system(time_point now) {
  read_at_ = now;
  neighbours_.clear();
  interfaces_.clear();
  for (const endpoint& one : list_neighbours()) neighbours_[one.address()] = one.scope();
  std::error_code ignored;
  for (const network_interface& one : list_interfaces(ignored)) {
    bool has_any = false;
    for (const interface_address& own : one.addresses) {
      if (own.address.scope() == 0) continue;
      has_any = true;
      neighbours_[own.address.address()] = one.index;
    }
    if (has_any && one.up && one.running && !one.loopback && !one.bridge_port) interfaces_.push_back(one.index);
  }
}

}  // namespace artillery::net

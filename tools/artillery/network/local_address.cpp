#include "local_address.hpp"

#include <net/if.h>

#include <algorithm>
#include <bit>
#include <cctype>
#include <tuple>

#include "artillery/interfaces.hpp"
#include "artillery/membership/types.hpp"
#include "notation.hpp"

namespace tool {

namespace {

/// Whether an interface that does not exist yet may get this name. `10.0.0.x` and `${IP}` are mistakes.
bool is_usual_interface_name(const std::string& name) {
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  const auto is_usual = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  const std::string first_part = name.substr(0, name.find('.'));
  return name.size() < IFNAMSIZ && std::any_of(first_part.begin(), first_part.end(), is_letter) &&
         std::all_of(name.begin(), name.end(), is_usual);
}

}  // namespace

std::optional<std::pair<std::string, std::uint16_t>> parse_interface(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const auto port = colon == std::string::npos ? std::optional<std::uint64_t>{0} : parse_number(text.substr(colon + 1));
  const std::string name = text.substr(0, colon);
  const bool exists = name.find(':') == std::string::npos && is_interface(name);
  const bool is_name = !artillery::admin::is_localhost(name) && (is_usual_interface_name(name) || exists);
  if (!port || *port > 65535 || !is_name) return std::nullopt;
  return std::pair{name, static_cast<std::uint16_t>(*port)};
}

std::optional<artillery::endpoint> parse_address_here(const std::string& text) {
  const auto on = parse_interface(text);
  if (!on) return parse_address(text);
  const auto addresses = artillery::interface_addresses(on->first);
  if (!addresses || addresses->empty()) return std::nullopt;
  return preferred_address(*addresses, {}).with_port(on->second);
}

bool is_interface(const std::string& name) {
  return ::if_nametoindex(name.c_str()) != 0;
}

std::string interface_names() {
  std::string names;
  struct if_nameindex* const all = ::if_nameindex();
  for (const auto* one = all; one != nullptr && one->if_index != 0; ++one)
    names += (names.empty() ? "" : ", ") + std::string{one->if_name};
  if (all != nullptr) ::if_freenameindex(all);
  return names;
}

namespace {

/// Returns the number of leading bits that two addresses share; 0 if they are of different families.
int shared_bits(const artillery::endpoint& a, const artillery::endpoint& b) {
  if (a.is_v6() != b.is_v6()) return 0;
  int bits = 0;
  for (std::size_t i = 0; i < (a.is_v6() ? 16U : 4U); ++i) {
    const auto differing = static_cast<std::uint8_t>(a.address().at(i) ^ b.address().at(i));
    bits += std::countl_zero(differing);
    if (differing != 0) break;
  }
  return bits;
}

}  // namespace

artillery::endpoint preferred_address(const std::vector<artillery::endpoint>& own,
                                      const std::vector<artillery::endpoint>& seeds) {
  const auto rank = [&seeds](const artillery::endpoint& at) {
    int nearest = 0;
    bool is_reachable = false;
    for (const artillery::endpoint& seed : seeds) {
      nearest = std::max(nearest, shared_bits(at, seed));
      is_reachable = is_reachable || at.is_v6() == seed.is_v6();
    }
    const bool is_link_local = !at.is_v6() && at.address()[0] == 169 && at.address()[1] == 254;
    return std::tuple{is_reachable, !is_link_local, nearest};
  };
  return *std::max_element(own.begin(), own.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
}

}  // namespace tool

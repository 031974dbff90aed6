#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/text/address.hpp"
#include "artillery/endpoint.hpp"

/// Addresses on the command line. A network interface of this machine can stand for its address.
namespace tool {

using artillery::admin::lacks_brackets;
using artillery::admin::parse_address;

/// Parses the name of an interface, with or without a port: `eth0`, `eth0:7946`. The interface need not exist yet.
/// Returns no value for an address, also if it is misspelt.
[[nodiscard]] std::optional<std::pair<std::string, std::uint16_t>> parse_interface(const std::string& text);

/// Parses an address, or an interface, for which it returns the present address.
[[nodiscard]] std::optional<artillery::endpoint> parse_address_here(const std::string& text);

[[nodiscard]] bool is_interface(const std::string& name);
/// Returns the names of this machine's interfaces for messages: "lo, eth0".
[[nodiscard]] std::string interface_names();

/// Chooses one of an interface's addresses, which must not be empty: one in the network of a seed, if there is one.
/// Avoids link-local addresses.
[[nodiscard]] artillery::endpoint preferred_address(const std::vector<artillery::endpoint>& own,
                                                    const std::vector<artillery::endpoint>& seeds);

}  // namespace tool

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "artillery/endpoint.hpp"

namespace artillery::admin {

/// Parses an address with or without a port: `127.0.0.1`, `127.0.0.1:7946`, `::1`, `[::1]:7946`. `localhost`
/// stands for 127.0.0.1. The scope of an IPv6 address is a number or an interface of this machine: `fe80::1%eth0`.
/// Returns no value if it `lacks_brackets`. Leading zeros are refused, since programs disagree on their meaning.
[[nodiscard]] std::optional<artillery::endpoint> parse_address(const std::string& text);

/// Returns true for an IPv6 address that the default port follows without brackets, such as `fd00::1:7946`.
[[nodiscard]] bool lacks_brackets(const std::string& text);

/// Returns true for `localhost`, with or without a port.
[[nodiscard]] bool is_localhost(std::string_view text);

}  // namespace artillery::admin

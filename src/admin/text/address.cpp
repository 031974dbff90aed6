#include "admin/text/address.hpp"
#include <net/if.h>
#include <algorithm>
#include "admin/text/notation.hpp"
#include "artillery/membership/types.hpp"

namespace artillery::admin {

namespace {

/// Replaces an interface's name in an IPv6 address by its number: `fe80::1%eth0`.
std::string with_scope_number(const std::string& text) {
  const std::size_t percent = text.find('%');
  if (percent == std::string::npos) return text;
  const std::size_t end = std::min(text.find(']', percent), text.size());
  const unsigned number = ::if_nametoindex(text.substr(percent + 1, end - percent - 1).c_str());
  return number == 0 ? text : text.substr(0, percent + 1) + std::to_string(number) + text.substr(end);
}

}  // namespace

bool is_localhost(std::string_view text) {
  return is_spelling_of(text.substr(0, text.find(':')), "localhost");
}

bool lacks_brackets(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos || text.starts_with('[')) return false;
  const bool is_port = text.substr(colon + 1) == std::to_string(artillery::membership::config::default_port);
  return is_port && artillery::parse_endpoint("[" + with_scope_number(text.substr(0, colon)) + "]:0") &&
         text.find(':') != colon;
}

std::optional<artillery::endpoint> parse_address(const std::string& text) {
  if (lacks_brackets(text)) return std::nullopt;
  const std::string numeric =
      is_localhost(text) ? "127.0.0.1" + text.substr(std::min(text.find(':'), text.size())) : with_scope_number(text);
  if (auto whole = artillery::parse_endpoint(numeric)) return whole;
  if (auto without_port = artillery::parse_endpoint(numeric + ":0")) return without_port;
  return artillery::parse_endpoint("[" + numeric + "]:0");
}

}  // namespace artillery::admin

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/discovery/types.hpp"
#include "base/dns/dns_message.hpp"

// Translates between services and DNS-SD (RFC 6763). artillery/discovery/mdns.hpp describes the names.

namespace artillery::discovery {

/// The name that lists the types of all services.
[[nodiscard]] const dns_name& sd_listing();

/// The DNS names of a type of services.
struct sd_type {
  dns_name type;     ///< such as `_http._tcp.local`
  dns_name subtype;  ///< such as `_printer._sub._http._tcp.local`; the root if there is none

  /// The name whose PTR records list the instances.
  [[nodiscard]] const dns_name& listed() const noexcept { return subtype.is_root() ? type : subtype; }
};

/// Returns the names of a type for each protocol that it may have. `type` must be valid.
[[nodiscard]] std::vector<sd_type> sd_types(std::string_view type);
/// Returns the names of the type of a valid service.
[[nodiscard]] sd_type sd_type_of(const service& what);

/// What a service of this library says about itself in one TXT string, besides its attributes.
struct sd_mark {
  static constexpr std::string_view key = "artillery";

  node_id node;
  node_id instance;
  std::uint8_t load = 0;
  std::uint32_t cluster = 0;  ///< hash of the cluster's name
  std::string protocol;
  std::string type;

  friend bool operator==(const sd_mark&, const sd_mark&) = default;
};

[[nodiscard]] std::uint32_t sd_cluster(std::string_view name) noexcept;

/// Returns the strings of the TXT record of a service.
[[nodiscard]] dns_txt to_txt(const service& what, const node_id& node, std::uint32_t cluster);

struct sd_attributes {
  std::vector<txt_entry> entries;
  std::optional<sd_mark> mark;  ///< only services of this library have it
};
[[nodiscard]] sd_attributes from_txt(const dns_txt& txt);

/// Describes a service by its names, port and attributes, without endpoints. `node` comes from `host`, or from the
/// service's mark.
struct sd_service {
  service what;
  node_id node;
  std::uint32_t cluster = 0;  ///< 0: not a service of this library
};
[[nodiscard]] sd_service describe(const dns_name& instance, const dns_name& host, const dns_txt& txt);

/// Returns the id that a service has when it is reported as another type than its own.
[[nodiscard]] node_id instance_as(const node_id& instance, std::string_view type) noexcept;

/// Appends a suffix to a name, and shortens the name if it is then too long. Never cuts a UTF-8 character.
[[nodiscard]] std::string with_suffix(std::string_view name, std::string_view suffix);

}  // namespace artillery::discovery

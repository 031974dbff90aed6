#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/dns/dns_name.hpp"

// DNS messages (RFC 1035, 2782, 3596, 6762). The codec is usable alone, for multicast and for unicast DNS.

namespace artillery {

/// Types of records that the codec understands. Others keep their data as bytes.
namespace dns_type {
inline constexpr std::uint16_t a = 1;
inline constexpr std::uint16_t cname = 5;
inline constexpr std::uint16_t ptr = 12;
inline constexpr std::uint16_t txt = 16;
inline constexpr std::uint16_t aaaa = 28;
inline constexpr std::uint16_t srv = 33;
inline constexpr std::uint16_t nsec = 47;
inline constexpr std::uint16_t any = 255;
}  // namespace dns_type

inline constexpr std::uint16_t dns_class_in = 1;
inline constexpr std::uint16_t dns_class_any = 255;

struct dns_question {
  dns_name name;
  std::uint16_t type = dns_type::any;
  std::uint16_t klass = dns_class_in;  ///< 15 bits
  bool unicast = false;                ///< the highest bit of the class: a unicast answer is preferred (mDNS only)

  friend bool operator==(const dns_question&, const dns_question&) = default;
};

struct dns_srv {
  std::uint16_t priority = 0;
  std::uint16_t weight = 0;
  std::uint16_t port = 0;
  dns_name target;

  friend bool operator==(const dns_srv&, const dns_srv&) = default;
};

/// The strings of a TXT record, up to 255 bytes each.
struct dns_txt {
  std::vector<std::string> strings;

  friend bool operator==(const dns_txt&, const dns_txt&) = default;
};

/// Lists the types of records that a name has. The codec keeps only types below 256, as multicast DNS does.
struct dns_nsec {
  dns_name next;
  std::vector<std::uint16_t> types;  ///< ascending

  friend bool operator==(const dns_nsec&, const dns_nsec&) = default;
};

using dns_v4 = std::array<std::uint8_t, 4>;
using dns_v6 = std::array<std::uint8_t, 16>;

/// A: dns_v4. AAAA: dns_v6. PTR and CNAME: dns_name. All other types, and data that is damaged: bytes.
using dns_data = std::variant<std::string, dns_v4, dns_v6, dns_name, dns_srv, dns_txt, dns_nsec>;

struct dns_record {
  dns_name name;
  std::uint16_t type = 0;
  std::uint16_t klass = dns_class_in;  ///< 15 bits
  bool flush = false;                  ///< the highest bit of the class: replaces older records (mDNS only)
  std::uint32_t ttl = 0;               ///< seconds
  dns_data data;

  friend bool operator==(const dns_record&, const dns_record&) = default;
};

struct dns_message {
  /// Enough for the largest messages of multicast DNS, which have 9000 bytes.
  static constexpr std::size_t records_max = 512;

  std::uint16_t id = 0;
  bool response = false;
  std::uint8_t opcode = 0;
  bool authoritative = false;
  bool truncated = false;
  bool recursion_desired = false;
  std::uint8_t rcode = 0;
  std::vector<dns_question> questions;
  std::vector<dns_record> answers;
  std::vector<dns_record> authorities;
  std::vector<dns_record> additionals;

  friend bool operator==(const dns_message&, const dns_message&) = default;
};

/// Decodes any bytes. Returns nothing if they are not a complete message, or have more than `records_max` questions and
/// records together. The effort is bounded: a name has at most 16 compression pointers, which all point backward.
[[nodiscard]] std::optional<dns_message> decode_dns(bytes_view datagram,
                                                    std::size_t records_max = dns_message::records_max);

/// Writes one message of a limited size, with compressed names. Add the records in the order of the sections.
class dns_writer {
public:
  enum class section : std::uint8_t { answer = 1, authority = 2, additional = 3 };

  /// Starts a message with the header fields of `header`. Its questions and records are not added.
  dns_writer(const dns_message& header, std::size_t size_max, std::size_t records_max = dns_message::records_max);

  /// Returns false, and changes nothing, if there is no room.
  bool add(const dns_question& what);
  bool add(section where, const dns_record& what);
  void set_truncated() noexcept { out_[2] |= std::byte{2}; }

  /// True if neither questions nor records were added.
  [[nodiscard]] bool empty() const noexcept { return out_.size() == 12; }
  [[nodiscard]] bytes_view message() const noexcept { return out_; }

private:
  struct written_name {
    std::size_t position;
    std::size_t pointers;  // that a reader follows until the end of the name
  };

  template <class Put>
  bool add_item(std::size_t at, Put put);
  void put_u16(std::size_t value);
  void put_u32(std::uint32_t value);
  void put_text(std::string_view text);
  void put_name(const dns_name& name);
  void put_whole_name(const dns_name& name);
  void put_data(const dns_data& data);

  std::size_t size_max_;
  std::size_t records_max_;
  std::size_t records_ = 0;  // including questions
  std::array<std::uint16_t, 4> counts_{};
  std::map<std::string, written_name, std::less<>> names_;
  std::vector<std::byte> out_;
};

/// Encodes a whole message. Returns an empty vector if it is larger than `size_max`.
[[nodiscard]] std::vector<std::byte> encode_dns(const dns_message& what, std::size_t size_max = 9000);

/// Returns the data of a record as it is compared in RFC 6762, section 8.2: without compression.
[[nodiscard]] std::string canonical_data(const dns_record& what);

}  // namespace artillery

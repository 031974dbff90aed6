#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace tool::bench {

struct property {
  std::string value;
  std::string origin;  ///< for messages, such as `workloada:12`
};

using properties = std::map<std::string, property, std::less<>>;

/// Reads text in the format of Java's properties files. A value replaces an earlier one of the same name.
///
/// Unlike Java, it ignores a UTF-8 byte order mark, and blanks after a value. It decodes `\uXXXX` only for ASCII, since
/// no supported name or value has other characters. Throws `std::invalid_argument` for binary data and UTF-16.
void read_properties(std::string_view text, const std::string& file, properties& into);

/// Reads the `name=value` of `-p`, which has no escapes. Throws `std::invalid_argument`.
void read_assignment(std::string_view text, properties& into);

}  // namespace tool::bench

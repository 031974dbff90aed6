#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "artillery/replication/key_range.hpp"
#include "artillery/replication/types.hpp"
#include "command_line/parsed_option.hpp"

// Options that the commands for objects share.
namespace tool {

/// Returns `text` if it has 1 to `most` bytes. Otherwise throws `CLI::ValidationError` for the option `name`.
[[nodiscard]] const std::string& checked_key(const std::string& name, const std::string& text,
                                             std::size_t most = artillery::replication::key_size_max);
/// Adds the argument KEY.
CLI::Option* add_object_key(CLI::App& app, std::string& key);
/// Adds --route, for reads.
CLI::Option* add_route_option(CLI::App& app, std::string& route);
/// Adds --ack, for writes.
void add_ack_option(CLI::App& app, bool& head_acknowledges);

inline constexpr const char* expected_lifetime = "1ms to 36500d, such as 30s, 10m, 7d";

/// The options --prefix, --from and --to.
struct range_words {
  std::optional<std::string> prefix;
  std::optional<std::string> from;
  std::optional<std::string> to;

  /// Adds the options to `app`. They exclude `other`.
  void add_to(CLI::App& app, CLI::Option* other);
  [[nodiscard]] bool is_given() const noexcept { return prefix || from || to; }
  /// Throws `CLI::ValidationError` if the range is reversed, or a bound is too long.
  [[nodiscard]] artillery::replication::key_range range() const;
};

}  // namespace tool

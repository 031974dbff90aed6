#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace tool::redis {

/// Gives numbers to the keys after which scans continue, since a cursor of SCAN is a number. Any thread may use it.
class cursor_table {
public:
  /// Number of cursors that are kept until a client continues with them.
  static constexpr std::size_t open_max = 16'384;
  /// Number of cursors that are kept after that, for clients that repeat a request. So a long scan does not displace
  /// the cursors of others.
  static constexpr std::size_t used_max = 1024;

  /// The numbers begin at random, so that cursors of another agent, or of an earlier run, are unknown.
  cursor_table();

  /// Returns a number above 0 and below 2^53, which JavaScript can still represent.
  [[nodiscard]] std::uint64_t add(std::string_view last_key);
  [[nodiscard]] std::optional<std::string> find(std::uint64_t number);

private:
  std::mutex mutex_;
  std::uint64_t last_;
  std::map<std::uint64_t, std::string> open_;
  std::map<std::uint64_t, std::string> used_;
};

}  // namespace tool::redis

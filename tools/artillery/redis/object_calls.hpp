#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <system_error>
#include <vector>

#include "redis/service.hpp"

/// Operations on objects that take several calls of the service.
namespace tool::redis {

using values = std::vector<std::optional<artillery::bytes>>;

/// Limits the memory of one reply: a short request can name a large object many times.
inline constexpr std::size_t values_size_max = std::size_t{64} << 20U;

/// Reads the objects, each with strong consistency. The values come in the order of the keys. Fails with
/// `std::errc::message_size` if they have more than `values_size_max` bytes together.
void read_all(service& from, std::vector<artillery::bytes> keys, std::function<void(std::error_code, values)> done);

/// Counts the objects that exist.
void count_all(service& in, std::vector<artillery::bytes> keys,
               std::function<void(std::error_code, std::size_t found)> done);

/// Erases the objects, and counts those that existed. After an error, some of them may have been erased.
void erase_all(service& in, std::vector<artillery::bytes> keys,
               std::function<void(std::error_code, std::size_t erased)> done);

struct set_rule {
  enum class when : std::uint8_t { always, if_absent, if_present };
  when what = when::always;
  bool returns_old = false;  ///< the outcome has the value from before
};

struct set_outcome {
  bool is_applied = false;
  std::optional<artillery::bytes> before;
};

/// Reads the object first, and repeats itself if it changes before the write.
void set_after_read(service& in, const artillery::bytes& key, const artillery::bytes& value, const set_rule& rule,
                    std::function<void(std::error_code, set_outcome)> done);

}  // namespace tool::redis

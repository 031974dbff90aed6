#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "artillery/clock.hpp"

namespace peers::storage {

/// One client of a product, with a connection of its own. It writes objects and reports when they are acknowledged.
class writer {
public:
  /// Called on the io_context's thread. `began`: when these writes were passed to `write`.
  using acknowledged = std::function<void(artillery::time_point began, std::size_t writes)>;

  writer() = default;
  writer(const writer&) = delete;
  writer& operator=(const writer&) = delete;
  virtual ~writer() = default;

  /// Starts this many writes at once. Throws tool::failure if the connection is broken.
  virtual void write(std::size_t count) = 0;
};

/// Makes another client. Its callbacks run in this io_context.
using writer_maker = std::function<std::unique_ptr<writer>(asio::io_context&, writer::acknowledged)>;

/// What all clients write: objects of this size, with the keys 0 to `keys` - 1 in turn.
struct payload {
  std::size_t keys = 10'000;
  std::size_t value_size = 100;
  std::size_t first = 0;  ///< the key with which a client begins

  static constexpr std::size_t key_size = 10;
  [[nodiscard]] std::size_t object_size() const noexcept { return key_size + value_size; }
  [[nodiscard]] static std::string key(std::size_t number) {
    if (number > 999'999) return "key-" + std::to_string(number);
    std::string made = "key-000000";
    for (auto digit = made.rbegin(); number != 0; number /= 10) *digit++ = static_cast<char>('0' + number % 10);
    return made;
  }
  /// The next key of a client that has written `written` objects.
  [[nodiscard]] std::string next_key(std::size_t& written) const { return key((first + written++) % keys); }
  /// Returns the payload of another client. Clients begin far apart, so that they do not write the same key together.
  [[nodiscard]] payload for_next_client() {
    const payload made = *this;
    first += 157;
    return made;
  }
};

}  // namespace peers::storage

#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "redis/service.hpp"

namespace tool::redis {

/// Plain SETs that a client has sent in a row. They go to the chain as one request, which keeps their order.
class put_run {
public:
  /// A larger value is written alone, which copies it less often.
  static constexpr std::size_t value_size_max = std::size_t{16} << 10U;

  [[nodiscard]] bool empty() const noexcept { return sizes_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return sizes_.size(); }
  /// Size of all keys and values.
  [[nodiscard]] std::size_t bytes() const noexcept { return text_.size(); }
  [[nodiscard]] bool is_full() const noexcept { return size() >= puts_max || bytes() >= bytes_max; }
  /// Needs a put.
  [[nodiscard]] artillery::replication::key_value front() const noexcept { return put_at(0, sizes_.front()); }
  /// The puts point into this object.
  [[nodiscard]] std::vector<artillery::replication::key_value> puts() const;

  void add(std::string_view key, std::string_view value);
  /// Keeps a little memory for the next run.
  void clear();

private:
  static constexpr std::size_t puts_max = 256;
  static constexpr std::size_t bytes_max = std::size_t{128} << 10U;
  static constexpr std::size_t kept_bytes_max = std::size_t{16} << 10U;

  struct put_size {
    std::size_t key;
    std::size_t value;
  };

  [[nodiscard]] artillery::replication::key_value put_at(std::size_t offset, const put_size& size) const noexcept {
    return {{text_.data() + offset, size.key}, {text_.data() + offset + size.key, size.value}};
  }

  std::string text_;
  std::vector<put_size> sizes_;
};

/// Receives the outcome of each put of a run. `was_together`: false if the chain takes no series, since its head runs
/// an older release.
using run_done = std::function<void(const std::vector<std::error_code>& outcomes, bool was_together)>;

/// Writes all puts in their order. One that is refused gets its error, and the others go on.
void write_run(service& to, put_run run, run_done done);

}  // namespace tool::redis

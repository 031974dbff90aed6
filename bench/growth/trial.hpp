#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/node.hpp"

namespace bench::growth {

struct cost {
  double seconds = 0;  ///< processor time of all threads
  double bytes = 0;    ///< by which the peak of the resident memory has risen
};

enum class storage { memory, disk, rocksdb };

/// One measurement: a node that forms a chain by itself, and calls that wait for it. Errors are thrown.
class trial {
public:
  using done = std::function<void(std::error_code)>;

  /// `directory` is empty, and is removed afterwards.
  trial(storage kind, const std::string& directory);

  [[nodiscard]] artillery::node& node() noexcept { return *node_; }
  [[nodiscard]] const std::string& directory() const noexcept { return directory_; }

  /// Leaves the processor time until now out of the cost. The memory counts from the start.
  void restart_clock() noexcept;
  [[nodiscard]] cost cost_so_far() const;

  void run_until(const std::function<bool()>& holds);
  /// Calls `start` with each index below `count`, and keeps up to `at_once` of these operations running.
  void repeat(std::size_t count, const std::function<void(std::size_t, const done&)>& start, std::size_t at_once = 32);
  /// Runs one operation, and returns its result. `start` takes the handler.
  template <class Result, class Start>
  Result call(Start start) {
    std::optional<Result> result;
    repeat(1, [&](std::size_t, const done& then) {
      start([&result, then](std::error_code error, Result value) {
        result.emplace(std::move(value));
        then(error);
      });
    });
    return std::move(result).value();
  }
  [[nodiscard]] std::size_t metric(std::string_view name) const;

private:
  std::string directory_;
  asio::io_context context_{1};
  std::unique_ptr<artillery::node> node_;
  double seconds_before_ = 0;
  double bytes_before_ = 0;
};

/// Returns a handler that drops the result of an operation.
[[nodiscard]] inline auto dropping_result(trial::done then) {
  return [then = std::move(then)](std::error_code error, const auto&) { then(error); };
}

struct operation {
  std::string name;        ///< what the size counts
  std::size_t usual_size;  ///< it is also run with ten times this
  void (*run)(trial&, std::size_t size);
  storage kept_in = storage::memory;
};

/// Runs the operation in a process of its own, so that memory of earlier runs hides nothing. Returns nothing, and
/// prints the reason, if it fails or takes more than a minute.
[[nodiscard]] std::optional<cost> measure(const operation& what, std::size_t size);

}  // namespace bench::growth

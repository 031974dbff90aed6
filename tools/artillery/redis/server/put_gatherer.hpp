#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "redis/put_run.hpp"

namespace tool::agent {

/// Sends the single SETs that several connections of one thread have ready as one run. A SET that finds no other one
/// under way is sent at once.
class put_gatherer {
public:
  using put_done = std::function<void(std::error_code)>;

  put_gatherer(redis::service& to, asio::any_io_executor executor) : to_{to}, executor_{std::move(executor)} {}

  void put(artillery::replication::write what, put_done done);

private:
  [[nodiscard]] bool gathers(const artillery::replication::write& what) const noexcept;
  void send();

  redis::service& to_;
  asio::any_io_executor executor_;
  redis::put_run run_;
  std::vector<put_done> waiting_;  ///< for each put of the run
  std::size_t under_way_ = 0;      ///< requests
  /// Set if the head runs an older release. Puts are sent alone until then.
  artillery::time_point gathers_again_at_{};
};

}  // namespace tool::agent

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <system_error>
#include <vector>

#include "tls/secrets.hpp"

namespace artillery::tls {

/// One key of a cluster. Its memory is overwritten at the end.
class cluster_key {
public:
  explicit cluster_key(const secret& value);
  cluster_key(const cluster_key&) = default;
  cluster_key& operator=(const cluster_key&) = default;
  ~cluster_key() { wipe(value_); }

  /// Computed from the key, so it is the same at all nodes. Never 0.
  [[nodiscard]] std::uint8_t id() const noexcept { return id_; }
  [[nodiscard]] const secret& value() const noexcept { return value_; }

private:
  secret value_;
  std::uint8_t id_;
};

/// The keys that a node has. It accepts messages under all of them, and uses the first for its own. Any thread.
class key_ring {
public:
  using keys = std::vector<cluster_key>;

  explicit key_ring(const cluster_key& first);

  /// Returns the present keys, which do not change. The one in use comes first.
  [[nodiscard]] std::shared_ptr<const keys> present() const;
  /// Changes whenever the keys do. Reading it costs almost nothing, so that users of `present` can ask before each
  /// message.
  [[nodiscard]] std::uint64_t edition() const noexcept { return edition_.load(std::memory_order_acquire); }

  /// Adds a key, which is accepted from now on. A key that is there already is no error. Fails with
  /// `errc::would_overflow` if there are `cluster_keys::keys_max`, and with `errc::invalid_argument` if another key has
  /// the same id.
  [[nodiscard]] std::error_code install(const cluster_key& next);
  /// Protects this node's messages with the key from now on. Fails with `errc::invalid_argument` if it is not there.
  [[nodiscard]] std::error_code use(std::uint8_t id);
  /// Removes a key. A key that is not there is no error. Fails with `errc::invalid_argument` if it is in use.
  [[nodiscard]] std::error_code retire(std::uint8_t id);

private:
  void publish(keys next);

  mutable std::mutex mutex_;
  std::shared_ptr<const keys> keys_;
  std::atomic<std::uint64_t> edition_{1};
};

}  // namespace artillery::tls

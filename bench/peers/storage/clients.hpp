#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "random_values.hpp"

namespace peers::storage {

enum class operation : std::uint8_t {
  write,
  read,            ///< a strong read of an object that must exist
  transaction,     ///< writes `objects_per_transaction` objects atomically
  expiring_write,  ///< writes an object that expires after `object_lifetime`
  /// Starts `watchers_per_client` watchers of the first key. Each reports a count of 0 when it is ready, and then the
  /// changes that it receives.
  watch
};

inline constexpr std::size_t objects_per_transaction = 4;
/// etcd grants no shorter lease with its default timeouts.
inline constexpr std::chrono::seconds object_lifetime{2};
/// An agent accepts 900 clients, so 1,000 watchers must share connections.
inline constexpr std::size_t watchers_per_client = 2;

/// What clients do. Each one cycles through the keys in order.
struct workload {
  operation kind = operation::write;
  std::size_t keys = 10'000;
  std::size_t value_size = 100;
  std::size_t position = 0;  ///< of the next key

  static constexpr std::size_t key_size = 10;
  [[nodiscard]] std::size_t object_size() const noexcept { return key_size + value_size; }
  [[nodiscard]] std::string next_key() {
    std::string key = "k000000000";
    std::size_t number = position++ % keys;
    for (auto digit = key.rbegin(); number != 0; number /= 10) *digit++ = static_cast<char>('0' + number % 10);
    return key;
  }
  /// Valid until the next call.
  [[nodiscard]] std::string_view next_value() const { return ::bench::random_value(value_size); }
  /// Returns the workload of another client. Up to 64 clients start evenly apart, so that they use different keys.
  [[nodiscard]] workload for_next_client() {
    const workload made = *this;
    position += keys / 64 + 1;
    return made;
  }
};

/// One client of a measured system. A failed operation throws from `io_context::run`.
class client {
public:
  /// Reports completed operations. `began`: when they were passed to `send`.
  using completed = std::function<void(artillery::time_point began, std::size_t count)>;

  client() = default;
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  virtual ~client() = default;

  /// Starts this many operations at once.
  virtual void send(std::size_t count) = 0;
};

using client_maker = std::function<std::unique_ptr<client>(asio::io_context&, client::completed)>;
using port_list = std::vector<std::uint16_t>;

/// Whether each client has its own `replication::client`, or all clients of a load share one.
enum class client_use : std::uint8_t { separate, shared };

[[nodiscard]] client_maker artillery_clients(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                                             workload work, client_use use);

/// The clients connect to the ports in turn. Operations that start together are one pipeline, and complete together.
/// Unless `waits_for` is 0, a pipeline of writes ends with one `WAIT` for that many replicas.
[[nodiscard]] client_maker redis_clients(const port_list& ports, workload work, std::size_t waits_for = 0);
/// Runs one command. Returns the first part of the reply, or an empty text if the command fails.
[[nodiscard]] std::string ask_redis(std::uint16_t port, const std::vector<std::string_view>& command);

/// The clients connect to the ports in turn.
[[nodiscard]] client_maker etcd_clients(const port_list& ports, workload work);

struct etcd_status {
  std::string version;  ///< empty if the member does not serve yet
  bool is_leader = false;
};
[[nodiscard]] etcd_status ask_etcd(std::uint16_t port);

}  // namespace peers::storage

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::discovery::dht {

/// Each service of a cluster has a slot of its own: a mutable item (BEP 44), whose salt is the number of the slot. The
/// slots in use are listed as the ports of peers (BEP 5).
using slot = std::uint16_t;

// ---- what a table reports ----

/// Slots that may hold a service. A search gives several of these reports.
struct slots_listed {
  std::vector<slot> all;
};
/// Value of a slot. Empty: the service was withdrawn.
struct value_read {
  slot at = 0;
  std::int64_t sequence = 0;
  std::vector<std::byte> value;
};
struct value_written {
  slot at = 0;
  int copies = 0;  ///< number of other nodes that stored the value
};
/// The value was not written, since the slot holds the service of another node.
struct slot_taken {
  slot at = 0;
};
/// Number of other nodes that this one knows.
struct nodes_counted {
  std::size_t count = 0;
};
/// The table is ready. What was requested before may have been lost.
struct started {};
struct listening {
  endpoint at;
};
struct cannot_listen {
  std::string why;
};

using report =
    std::variant<slots_listed, value_read, value_written, slot_taken, nodes_counted, started, listening, cannot_listen>;

/// One node of a distributed hash table, which also stores values for the others. The only file that uses libtorrent
/// implements it. All functions return at once. Results arrive as reports.
class table {
public:
  struct options {
    endpoint listen;
    std::string cluster;
    std::string secret;
    /// Returns true if this value of a slot is the service of another node, and must not be replaced. Called on another
    /// thread.
    std::function<bool(bytes_view)> is_foreign;
  };

  /// Throws an exception if the system refuses to start the table's thread.
  explicit table(const options& with);
  /// Leaves the table. Does not wait for other nodes.
  ~table();
  table(const table&) = delete;
  table& operator=(const table&) = delete;

  /// File descriptor that is readable when there are reports. It belongs to the table.
  [[nodiscard]] int descriptor() const noexcept;
  [[nodiscard]] std::vector<report> take_reports();

  /// Contacts a node, and learns others from it.
  void join(const endpoint& node);
  /// Also listens on the wildcard address of the other family. `options::listen` must be a wildcard address.
  void listen_on_both_families();
  /// Listens on the addresses that this machine has now. libtorrent itself misses new IPv6 addresses.
  void follow_addresses();
  void count_nodes();
  void list_slots();
  void read(slot at);
  /// Writes a value, or removes the service if the value is empty. A later call replaces the value of an earlier one,
  /// even if that is still being written.
  void write(slot at, std::vector<std::byte> value);

  /// Returns some of the other nodes that this one knows: all, in a table of up to about a hundred.
  [[nodiscard]] std::vector<endpoint> nodes() const;
  /// Returns a datagram that asks a node for the permission to empty a slot.
  [[nodiscard]] std::string begin_goodbye(slot at);
  /// Returns the datagram that empties the slot at the node that has answered. Returns nothing if `answer` is not the
  /// first of that node to a recent `begin_goodbye`, or if the slot holds the service of another node.
  [[nodiscard]] std::string finish_goodbye(const endpoint& from, bytes_view answer);

private:
  struct state;
  std::unique_ptr<state> state_;
};

}  // namespace artillery::discovery::dht

#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace artillery {

namespace net {
class datagram_guard;
class stream_guards;
}  // namespace net

/// A key cannot be used, or not be changed in this way. `what()` says why, and what to do. It contains no key.
class key_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// One of the keys of a cluster, as `cluster_keys::list` returns it.
struct key_status {
  /// Computed from the key, so it is the same at all nodes. Never 0. Logs and commands show only ids, never keys.
  std::uint8_t id = 0;
  /// Whether this node protects its own messages with the key. It accepts messages under all of its keys.
  bool is_used = false;
};

/// Returns the id of a key as two hexadecimal digits: "3f".
[[nodiscard]] std::string key_id_text(std::uint8_t id);

/// A decision that all nodes use this key. The nodes follow the greatest one that they know. So a member that returns
/// with both keys changes to the new one automatically.
struct key_choice {
  std::uint32_t number = 0;  ///< greater than that of the decision before; 0: nobody has decided yet
  std::uint8_t id = 0;       ///< of the key

  friend auto operator<=>(const key_choice&, const key_choice&) = default;
};

/// The secret keys of a cluster. Only nodes that have one of them can join, read and write, and everything that they
/// send is encrypted.
///
/// `tls::read_keys` and `tls::make_keys` (artillery/tls.hpp) return such an object. Several objects of one process can
/// share it. All functions may be called from any thread.
///
/// To replace a key while nodes run: `install` the new one at all, then call `node::use_key` at one, and
/// `node::retire_key` at all. These check that no member is cut off; `use` and `retire` do not. Programs without
/// a `node` call `use` and `retire` in each process. Each step can be repeated. These functions may write to a disk.
class cluster_keys {
public:
  /// Maximum number of keys that a node can have at the same time.
  static constexpr std::size_t keys_max = 4;

  virtual ~cluster_keys() = default;
  cluster_keys(const cluster_keys&) = delete;
  cluster_keys& operator=(const cluster_keys&) = delete;

  /// Returns the present keys. The one in use comes first.
  [[nodiscard]] virtual std::vector<key_status> list() const = 0;
  /// Returns the decision that this node follows. `id` is the key in use.
  [[nodiscard]] virtual key_choice choice() const = 0;

  /// Accepts messages under the keys in `contents`, too, which are the contents of a key file. Returns their ids.
  /// Throws `key_error` if they are not valid, or too many; nothing has changed then.
  virtual std::vector<std::uint8_t> install(std::string_view contents) = 0;
  /// Uses a key for this node's messages from now on. Throws `key_error` if the key is not installed.
  virtual void use(const key_choice& chosen) = 0;
  /// The same, as a new decision.
  void use(std::uint8_t id) {
    const key_choice now = choice();
    if (now.number == 0 || now.id != id) use({now.number + 1, id});
  }
  /// Removes a key. It is no error if the key is not there. Throws `key_error` if the key is in use.
  virtual void retire(std::uint8_t id) = 0;

  /// Returns why the key file does not have the present keys, and what to do. Returns an empty string if it has them,
  /// or if there is no file. The next change tries again to write the file.
  [[nodiscard]] virtual std::string file_problem() const = 0;
  /// Calls `changed` after each change of the keys, until it returns false. It must not change the keys.
  /// It runs on the thread that calls `install`, `use` or `retire`, and on a node's executor when that node follows
  /// the decision of another. So it must be thread-safe if these are several threads.
  virtual void on_change(std::function<bool()> changed) = 0;

  // The library calls these functions. Messages that are protected for one purpose do not open for another. `purpose`
  // names the module and the cluster.
  /// Returns the protection for datagrams. Only the library calls it.
  [[nodiscard]] virtual std::unique_ptr<net::datagram_guard> guard_datagrams(std::string_view purpose) = 0;
  /// Each object of a module that opens or accepts streams calls this once.
  [[nodiscard]] virtual std::unique_ptr<net::stream_guards> guard_streams(std::string_view purpose) = 0;

  // A node follows the decision of another in two steps, so that its executor does not wait for the key file's disk.
  // Neither step may replace a greater decision. Both may throw like `use`.
  /// Runs on a thread of the library, and calls no handler. Returns false if `chosen` is outdated.
  [[nodiscard]] virtual bool begin_follow(const key_choice& chosen) { return choice() < chosen; }
  /// Runs on the node's executor if `begin_follow` returned true. Calls the handlers of `on_change`.
  virtual void end_follow(const key_choice& chosen) {
    if (choice() < chosen) use(chosen);
  }

protected:
  cluster_keys() = default;
};

}  // namespace artillery

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "notation.hpp"

namespace tool::bench {

/// Receives the outcome of one request: exactly one call, and never from within the call that began the request. It may
/// begin the next request at once.
class reply_handler {
public:
  /// `records`: how many a read or a scan returned, or 0 if it has missed one. It is ignored for other requests.
  virtual void succeeded(std::size_t records) = 0;
  /// `reason`: the cause and the remedy, for the user.
  virtual void failed(std::string_view reason) = 0;

protected:
  ~reply_handler() = default;
};

/// One client of the measured system, with connections of its own. It may have many requests in flight.
///
/// Keys already begin with the run's prefix. Keys and values are valid until the handler is called. The load generator
/// enforces the timeout, so a client needs no timer. A client calls no handler during its destruction.
class client {
public:
  virtual ~client() = default;

  virtual void read(std::string_view key, reply_handler& then) = 0;
  /// Writes a new record.
  virtual void insert(std::string_view key, std::string_view value, reply_handler& then) = 0;
  /// Replaces the value of an existing record.
  virtual void update(std::string_view key, std::string_view value, reply_handler& then) = 0;
  /// Reads up to `count` records with their values, in key order from `first` on, and only within the run's prefix.
  virtual void scan(std::string_view first, std::size_t count, reply_handler& then) = 0;
  /// Removes all that `insert` wrote. It also succeeds if the record does not exist.
  virtual void erase(std::string_view key, reply_handler& then) = 0;
};

/// What a target has to know about a run.
struct run_scope {
  std::string prefix;  ///< of all keys, such as `bench/0a1b2c3d/`; a record's key continues with digits
  bool has_scans = false;
  std::size_t value_size_max = 0;
  artillery::duration timeout{};  ///< of one request
  artillery::bytes values{};      ///< each value is a part of this block, so a client can share it without a copy
  std::uint64_t clients = 1;      ///< of all threads
};

/// The measured system, as the results describe it.
struct system_description {
  std::string name;  ///< such as `Valkey`
  std::string version;
  std::string guarantees;          ///< of writes and reads in this run, as one line for the reader
  std::size_t replicas = 0;        ///< copies of each record, including that of a primary or leader
  bool is_durable = false;         ///< whether a write is acknowledged only after fsync
  std::uint64_t epoch = 0;         ///< of artillery's chain; 0 with a table of chains, and for other systems
  std::size_t chains = 0;          ///< in artillery's table of chains, if there is one
  std::uint64_t changes = 0;       ///< differs between two surveys if a chain has changed, even if it is whole again
  std::uint64_t evicted_keys = 0;  ///< of any client, since the run began
  bool may_miss = false;           ///< whether a read may find no record although its write was acknowledged
  std::optional<std::size_t> synced_replicas{};  ///< those of a chain that call fsync on a disk; empty if unknown
  bool has_known_replicas = true;                ///< otherwise `replicas` is only the last known number
  std::string memory_file_system{};              ///< such as `tmpfs`, if a server is known to keep its files in memory
};

/// What a run must stay within.
struct target_limits {
  std::uint64_t connections_per_client = 1;
  std::optional<std::uint64_t> connections_left{};  ///< at the server; empty if unknown
  std::string connections_setting{};                ///< what the user can raise
  std::optional<std::uint64_t> room_bytes{};        ///< for further keys and values; empty if unknown
  std::string room_setting{};

  /// Lowers the room to what a limit leaves. A limit of 0 is none.
  void limit_room(std::uint64_t limit, std::uint64_t used, const char* setting) {
    const std::uint64_t left = limit > used ? limit - used : 0;
    if (limit == 0 || (room_bytes && *room_bytes <= left)) return;
    room_bytes = left;
    room_setting = setting;
  }
};

/// The measured system. It outlives its clients. All use one `io_context` on one thread.
class target {
public:
  virtual ~target() = default;

  /// Returns a new client, which has this number in the run. It may block, and throws `failure` within a few seconds if
  /// the system is unreachable.
  [[nodiscard]] virtual std::unique_ptr<client> connect(std::uint64_t number) = 0;
  /// Returns what is known about the system, without a request to it.
  [[nodiscard]] virtual system_description describe() const = 0;
  /// Asks the system for its present state. It blocks, and throws `failure` if there is no answer.
  [[nodiscard]] virtual system_description survey() const = 0;
  [[nodiscard]] virtual target_limits limits() const = 0;
  /// Called every few milliseconds. Returns whether the description has changed.
  virtual bool refresh() { return false; }
  /// The measurements are over, so reads that time out need not be sent again.
  virtual void stop_retries() {}
  /// Returns the error text for a request that got no reply in this time.
  [[nodiscard]] virtual std::string explain_timeout(artillery::duration timeout) const {
    return describe().name + " did not complete an operation within " + to_text(timeout) + " (--timeout): see its logs";
  }
};

}  // namespace tool::bench

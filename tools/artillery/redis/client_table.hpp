#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "redis/reply_writer.hpp"

namespace tool::redis {

/// Number of commands that one thread has received. Only that thread changes it, so it has a cache line of its own.
struct alignas(64) command_count {
  std::atomic<std::uint64_t> value{0};
};

/// What CLIENT LIST shows of one connection. Only the connection's thread changes it. Any thread may read it.
class client_record {
public:
  /// `addresses`: the fields `addr` and `laddr`.
  client_record(std::uint64_t id, std::string addresses, command_count& of_thread);

  [[nodiscard]] std::uint64_t id() const noexcept { return id_; }
  [[nodiscard]] std::string name() const;
  /// Returns the line of CLIENT LIST.
  [[nodiscard]] std::string line() const;

  void rename(std::string_view name);
  void note_protocol(protocol spoken) noexcept { spoken_.store(spoken, std::memory_order_relaxed); }
  /// `name` must outlive this object.
  void note_command(const std::string_view& name) noexcept;

private:
  const std::uint64_t id_;
  const std::string addresses_;
  const std::int64_t connected_at_;  ///< in milliseconds
  std::atomic<std::int64_t> active_at_;
  std::atomic<std::uint64_t>& commands_;
  std::atomic<const std::string_view*> last_command_{nullptr};
  std::atomic<protocol> spoken_{protocol::resp2};
  mutable std::mutex mutex_;  ///< for the name
  std::string name_;
};

/// The connections of all threads of an agent. Thread-safe.
class client_table {
public:
  struct totals {
    std::uint64_t connections = 0;
    std::uint64_t commands = 0;
  };

  /// The result lives as long as this table.
  [[nodiscard]] command_count& add_thread();
  [[nodiscard]] std::shared_ptr<client_record> add(std::uint64_t id, std::string addresses, command_count& of_thread);
  /// Does nothing if the record is already removed.
  void remove(const std::shared_ptr<client_record>& record);

  /// Returns the reply of CLIENT LIST, oldest connection first.
  [[nodiscard]] std::string lines() const;
  /// Includes the connections that have ended.
  [[nodiscard]] totals since_start() const;

private:
  mutable std::mutex mutex_;
  std::set<std::shared_ptr<client_record>> open_;
  std::uint64_t added_ = 0;
  std::deque<command_count> commands_;
};

}  // namespace tool::redis

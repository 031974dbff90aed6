#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/replication/view.hpp"

namespace artillery::chains {

/// A row that `table::read` has found.
struct table_row {
  std::string key;                 ///< as it was passed to `table::write`
  bytes value{};                   ///< any bytes, which the table need not understand
  replication::version version{};  ///< rises with each write of this key; never none
};

/// Changes several rows at one moment, if all conditions hold. It has at most 100 conditions and 100 changes, and
/// changes no key twice.
struct table_write {
  /// Requires that a row has not changed since it was read.
  struct condition {
    std::string key;            ///< of the row
    replication::version is{};  ///< none: the row is absent
  };
  /// Writes or erases one row.
  struct change {
    std::string key;               ///< of the row
    std::optional<bytes> value{};  ///< not set: erases the row
  };

  std::vector<condition> conditions{};  ///< all must hold
  std::vector<change> changes{};        ///< applied together, or not at all
};

/// Result of a call of a `table`.
struct table_reply {
  std::error_code error{};  ///< after an error, the outcome of a write is unknown
  /// With an error, its cause and remedy. Otherwise a warning for operators, or empty.
  std::string problem{};
  std::uint64_t source = 0;       ///< identifies the service that has answered, such as etcd's cluster id
  std::vector<table_row> rows{};  ///< of a read; absent rows are left out
  bool applied = false;           ///< of a write: its conditions held
};

/// Keeps the views of many chains outside the cluster, in place of its root. `etcd::open_table` returns one.
///
/// Each call returns at once, and calls `done` exactly once, on any thread, soon after `timeout` at the latest. The
/// destructor may drop the calls that are open. Thread safety: all functions may be called from any thread.
class table {
public:
  /// Receives the result of one call, on any thread.
  using handler = std::function<void(table_reply)>;

  table(const table&) = delete;
  table& operator=(const table&) = delete;
  virtual ~table() = default;

  /// Reads at most 100 rows as they are at one moment after this call. So it must not use a cache, or join a read that
  /// has begun. Without keys, it reads all rows, each at some moment after this call.
  virtual void read(std::vector<std::string> keys, duration timeout, handler done) = 0;
  /// Makes one attempt.
  virtual void write(table_write what, duration timeout, handler done) = 0;

protected:
  table() = default;
};

}  // namespace artillery::chains

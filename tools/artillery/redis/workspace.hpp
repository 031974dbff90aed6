#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/queries.hpp"
#include "artillery/replication/transaction.hpp"

namespace tool::redis {

/// The objects as a series of commands sees them: a snapshot, with the changes of the commands so far.
///
/// A key that the snapshot lacks counts as absent, and is noted in `missing`. The caller then reads those keys, too,
/// and runs the commands again. A function that throws `command_error` has changed nothing.
class workspace {
public:
  /// `snapshot` must outlive this object.
  explicit workspace(const std::vector<artillery::replication::entry>& snapshot);

  [[nodiscard]] bool exists(const artillery::bytes& key) { return find(key).value.has_value(); }
  /// Throws for a large value. The result is valid until the object changes.
  [[nodiscard]] const std::optional<std::string>& value(const artillery::bytes& key);
  [[nodiscard]] std::uint64_t size(const artillery::bytes& key);
  /// Returns nothing if the object is absent, or does not expire.
  [[nodiscard]] std::optional<std::chrono::milliseconds> expires_in(const artillery::bytes& key) {
    return find(key).expires_in;
  }

  /// Does not depend on the earlier object, unless it keeps its lifetime.
  void put(const artillery::bytes& key, const artillery::bytes& content,
           const artillery::replication::lifetime& lasts = {});
  /// Returns whether the object existed.
  bool erase(const artillery::bytes& key);
  /// Returns the sum.
  std::int64_t add(const artillery::bytes& key, std::int64_t amount);
  /// Returns the new size.
  std::size_t append(const artillery::bytes& key, const artillery::bytes& more);
  /// The object must exist.
  void set_lifetime(const artillery::bytes& key, const artillery::replication::lifetime& lasts);

  [[nodiscard]] const std::vector<artillery::bytes>& missing() const noexcept { return missing_; }
  /// Returns a transaction with one operation for each changed object. It requires that the snapshot is still current.
  [[nodiscard]] artillery::replication::transaction changes() const;

private:
  using operation = artillery::replication::transaction::operation;

  struct object {
    std::optional<std::string> value{};
    std::optional<std::uint64_t> large_size{};  ///< if set, `value` is only a descriptor
    std::optional<std::chrono::milliseconds> expires_in{};
    artillery::replication::lifetime lasts = artillery::replication::lifetime::unchanged();
    /// The latest change. If it is the only one, the chain gets it as it is, so that watches see its kind.
    operation latest{};
    std::size_t change_count = 0;
    bool has_new_value = false;
  };

  object& find(const artillery::bytes& key);
  void record(object& changed, operation what);

  const std::vector<artillery::replication::entry>& snapshot_;
  std::map<artillery::bytes, object> objects_;
  std::vector<artillery::bytes> changed_;  ///< keys, in the order of their first changes
  std::vector<artillery::bytes> missing_;
};

}  // namespace tool::redis

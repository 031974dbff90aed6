#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/queries.hpp"
#include "artillery/replication/transaction.hpp"

namespace artillery::replication {

/// Maximum size of a command's result in bytes. Every replica keeps results for clients that repeat a call.
inline constexpr std::size_t command_result_size_max = std::size_t{16} << 10U;

/// The objects as a command sees them: the head's newest state, with the command's own changes. Each call is one step
/// of `replica_config::command_steps_max`, and each object that `scan` returns is another one. A call that fails throws
/// an exception. The command then fails as a whole, even if it catches the exception.
class command_context {
public:
  /// Returns the object's value, or no value if it is absent.
  [[nodiscard]] virtual std::optional<bytes> get(const bytes& key) = 0;
  /// Returns the first `limit` objects of the range.
  [[nodiscard]] virtual std::vector<entry> scan(const key_range& range, std::size_t limit,
                                                key_order order = key_order::ascending) = 0;
  /// A command may change up to `transaction::operations_max` objects, with as many bytes as a transaction.
  virtual void put(const bytes& key, bytes value, const lifetime& lasts = {}) = 0;
  /// Erases an object. An absent object is no error.
  virtual void erase(const bytes& key) = 0;
  /// Returns the version that the changed objects will have.
  [[nodiscard]] virtual replication::version version() = 0;

protected:
  command_context() = default;
  command_context(const command_context&) = default;
  command_context& operator=(const command_context&) = default;
  ~command_context() = default;
};

/// A function of the application that runs at the head of the chain, and returns a result for its caller. Its changes
/// and its result are replicated as one write: all or nothing, exactly once. So a command need not be deterministic.
///
/// A command may run more than once for one call, for example if the head fails. Only one run takes effect, so it must
/// have no other effects than through `objects`. If it throws, nothing changes, and the caller gets
/// `errc::command_failed` with the exception's text.
///
/// The replica does nothing else while a command runs. A command must not block, nor call the replica or node. The
/// library cannot stop a command that loops without a call of `objects`: the chain then drops that head as failed, and
/// the client repeats the call at the next one.
using command = std::function<bytes(command_context& objects, const bytes& argument)>;

/// Commands by their names, which have 1 to 255 bytes.
using command_map = std::map<std::string, command, std::less<>>;

/// Result of `object_operations::async_execute`.
struct command_result {
  bytes value{};                   ///< what the command returned
  replication::version version{};  ///< position in the chain's log, and the version of each object that it wrote
  std::string problem{};           ///< with an error: the cause in words. Empty if the error code says all
};

}  // namespace artillery::replication

#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/replication/routing.hpp"
#include "artillery/replication/session_token.hpp"

namespace artillery::replication {

/// Default timeout of a read, a write or a change of the chain.
inline constexpr duration default_timeout = std::chrono::seconds{5};

/// Options of a read at a client or a replica.
class read_options {
public:
  /// @{
  /// Options that are not passed have their defaults.
  read_options() noexcept {}
  explicit read_options(duration timeout) noexcept : timeout_{timeout} {}
  explicit read_options(const routing& where) noexcept : where_{where} {}
  /// @}

  /// Sets the time limit of the read, including retries (default: 5 s). The limit must be above 0.
  read_options& timeout(duration value) noexcept {
    timeout_ = value;
    return *this;
  }
  /// Selects the replica that answers the read.
  read_options& where(const routing& value) noexcept {
    where_ = value;
    return *this;
  }
  /// Sets a session token. The result then reflects everything that the token has seen. If a replica does not hold all
  /// of that yet, the read waits until the replica has caught up. If only the head can determine whether a write in the
  /// token was lost, the client sends the read to the head. If the read selects another replica (`routing::to`), it
  /// then fails with `errc::not_head`.
  read_options& after(const session_token& value) noexcept {
    after_ = value;
    return *this;
  }
  /// @{
  /// Returns the value that was set, or the default.
  [[nodiscard]] duration timeout() const noexcept { return timeout_; }
  [[nodiscard]] const routing& where() const noexcept { return where_; }
  [[nodiscard]] const session_token& after() const noexcept { return after_; }
  /// @}

private:
  duration timeout_ = default_timeout;
  routing where_;
  session_token after_;
};

/// Says when a write completes.
enum class acknowledgement : std::uint8_t {
  all,  ///< when every replica holds the write
  /// When the head holds the write in its memory. The write is lost if the head fails before it has passed the write
  /// on. Strong reads, even of the same client, may not show the write yet. A head of an older release waits for all.
  head
};

/// Options of a client's write.
class write_options {
public:
  /// @{
  /// Options that are not passed have their defaults.
  write_options() noexcept {}
  explicit write_options(duration timeout) noexcept : timeout_{timeout} {}
  /// @}

  /// Sets the time limit of the write, including retries (default: 5 s). The limit must be above 0.
  write_options& timeout(duration value) noexcept {
    timeout_ = value;
    return *this;
  }
  /// Sets when the write completes (default: `acknowledgement::all`).
  write_options& ack(acknowledgement by) noexcept {
    ack_ = by;
    return *this;
  }
  /// @{
  /// Returns the value that was set, or the default.
  [[nodiscard]] duration timeout() const noexcept { return timeout_; }
  [[nodiscard]] acknowledgement ack() const noexcept { return ack_; }
  /// @}

private:
  duration timeout_ = default_timeout;
  acknowledgement ack_ = acknowledgement::all;
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<acknowledgement> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication

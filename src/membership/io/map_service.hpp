#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/detail/async.hpp"
#include "membership/maps/map_reader.hpp"
#include "net/outlet.hpp"
#include "net/strand.hpp"

namespace artillery::membership {

/// Whether a copy calls for a warning. Those of departed members do not, since they are evicted in normal operation.
[[nodiscard]] inline bool needs_more_memory(const member_map& map) noexcept {
  return map.status == map_status::incomplete && map.state < member_state::failed;
}

struct map_updates : map_reader {
  using map_reader::map_reader;
  [[nodiscard]] net::taken<map_update> take() {
    std::optional<map_update> update = next();
    if (!update) return std::nullopt;
    return std::pair{std::error_code{}, *std::move(update)};
  }
};
/// One subscription, and its waiting calls.
using map_stream = net::outlet<map_update, map_updates>;

struct map_write {
  std::vector<map_change> changes;
  std::optional<duration> ttl;
};

/// What `shared_state` refers to: the newest snapshots, the subscriptions, and the writes that have not ended. It
/// exists before the driver runs, and may outlive it.
class map_service {
public:
  /// Passes a write to the core. Unless it returns an error, `finish_write` follows.
  using writer = std::function<std::error_code(std::uint64_t call, const map_write& what)>;

  explicit map_service(net::strand on) : strand_{std::move(on)} {}

  // --- thread-safe ---
  [[nodiscard]] const net::strand& executor() const noexcept { return strand_; }
  [[nodiscard]] std::uint64_t reserve_write() noexcept { return writing_.reserve(); }
  [[nodiscard]] std::optional<member_map> map_of(const node_id& owner) const;
  [[nodiscard]] std::vector<member_map> maps() const;
  [[nodiscard]] std::size_t incomplete() const;

  // --- on the strand, for the handles ---
  void write(std::uint64_t call, map_write what, detail::completion<void(std::error_code)> done);
  void cancel_write(std::uint64_t call);
  void subscribe(std::shared_ptr<map_stream> stream);
  void unsubscribe(const std::shared_ptr<map_stream>& stream);

  // --- on the strand, for the driver ---
  /// `to_core` is used until `close`.
  void start(writer to_core);
  /// Returns true if `needs_more_memory` has just become true for that map.
  bool publish(const member_map& map);
  void finish_write(std::uint64_t call, std::error_code error) { writing_.complete(call, error); }
  /// The core will not report the writes that it has.
  void abandon_writes() { writing_.complete_all(errc::outcome_unknown); }
  /// Only the first call counts.
  void close(std::error_code why);
  [[nodiscard]] std::error_code closed() const noexcept { return closed_; }

private:
  void pass_on(std::uint64_t call, const map_write& what);

  const net::strand strand_;
  mutable std::mutex mutex_;
  std::map<node_id, member_map> maps_;  // guarded by mutex_

  writer to_core_;
  std::error_code closed_;
  detail::waiting_list<void(std::error_code)> writing_{SIZE_MAX};  // the core and `early_` have the limits
  std::map<std::uint64_t, map_write> early_;                       // writes that wait for the start, by call
  std::size_t early_bytes_ = 0;
  std::vector<std::shared_ptr<map_stream>> streams_;
};

}  // namespace artillery::membership

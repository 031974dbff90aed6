#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/membership/member_map.hpp"
#include "artillery/node_id.hpp"

namespace artillery::membership {

class map_service;

/// Follows the keys with one prefix in the maps of all members, including this node. `shared_state::subscribe` creates
/// it. It reports what exists, and then each difference. It has no queue, so it never overflows: a slow reader receives
/// several writes of an owner as one update. Until then, it keeps that owner's last reported map in memory.
/// `config::maps_bytes_max` does not count that memory.
///
/// A `map_subscription` is move-only. The destructor ends waiting calls with asio::error::operation_aborted. Thread
/// safety: all member functions may be called from any thread until the destructor begins. It may outlive its cluster
/// or node, but not the executor's context.
class map_subscription {
public:
  map_subscription(map_subscription&& other) noexcept = default;
  /// Ends this subscription as the destructor does, and takes over `other`.
  map_subscription& operator=(map_subscription&& other) noexcept;
  /// Ends waiting calls with asio::error::operation_aborted.
  ~map_subscription();

  /// Returns the next update, and waits for one if necessary. Owners take turns. A map is reported:
  /// - when keys with the prefix have changed. Expired keys, and those of a dropped map, are reported as erased;
  /// - when its state, name or generation has changed, if it has such keys;
  /// - when it becomes incomplete, and when that ends.
  ///
  /// Signature: void(std::error_code, map_update).
  /// Errors: the error of `async_run`, after the node has ended and all updates were returned;
  /// asio::error::operation_aborted; errc::would_overflow (1,024 calls are already waiting).
  /// Cancellation: all types. No update is lost.
  template <class Token>
  auto async_next(Token&& token) {
    return detail::initiate<void(std::error_code, map_update)>(
        std::forward<Token>(token), executor_,
        [inner = inner_](detail::completion<void(std::error_code, map_update)> done) {
          start_next(inner, std::move(done));
        });
  }

  /// Waits until the queue has an update, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next`. Signature: void(std::error_code). Errors: those of `async_next`. Cancellation: all types.
  template <class Token>
  auto async_wait(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), executor_, inner_, &start_wait);
  }
  /// Returns the next update without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<map_update> try_next();

  /// Returns the argument of `shared_state::subscribe`.
  [[nodiscard]] const std::string& prefix() const noexcept;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] asio::any_io_executor get_executor() const noexcept { return executor_; }

private:
  friend class shared_state;
  struct inner;
  map_subscription(asio::any_io_executor executor, std::shared_ptr<inner> made)
      : executor_{std::move(executor)}, inner_{std::move(made)} {}
  static void start_wait(const std::shared_ptr<inner>& self, detail::completion<void(std::error_code)> done);
  static void start_next(const std::shared_ptr<inner>& of, detail::completion<void(std::error_code, map_update)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<inner> inner_;
};

/// The maps of all members. Each member writes only its own map, and has a copy of all others. So no call needs another
/// member, and all work during a network partition. docs/embedding/shared-state.md explains the guarantees.
///
///     auto state = cluster.shared_state();
///     co_await state.async_put("status", "away", use_awaitable);
///     for (const member_map& each : state.maps()) show(each.name, each.get("status"));
///
/// A `shared_state` is a handle that is cheap to copy. Thread safety: all member functions may be called from any
/// thread. It may outlive its cluster or node, but not the executor's context. Reads then return the last copies.
class shared_state {
public:
  /// Applies all changes to this node's map as one: no reader sees only some of them. The last change of a key counts.
  /// Writes take effect in the order of the calls. A write that starts before the node runs waits for that.
  /// So a write without changes waits until the saved map is loaded.
  /// Completes: when reads at this node return the changes, not when other members have them. With `config::map_file`,
  /// they are then on disk.
  /// Signature: void(std::error_code).
  /// Errors after which nothing has changed: errc::invalid_argument (a key is empty); errc::too_large (above
  /// `map_key_size_max` or `map_value_size_max`); errc::map_full (above `map_size_max` or `map_keys_max`);
  /// errc::would_overflow (4,096 writes wait for the start or for the disk, or 16 MiB wait for the start);
  /// errc::has_left; errc::not_running (the node has ended).
  /// Errors after which no member sees the write, but a restart may find it in the file: an error of the disk, such as
  /// std::errc::no_space_on_device; errc::outcome_unknown (the node ended or left before the disk had finished).
  /// Cancellation: all types. Before the node runs, the write is dropped. Later, cancellation ends only the wait.
  template <class Token>
  auto async_write(std::vector<map_change> changes, Token&& token) const {
    return initiate_write(std::move(changes), std::nullopt, std::forward<Token>(token));
  }
  /// Like the call above, but the keys that it sets expire `ttl` after this node applies the write. Each member removes
  /// them by its own clock, also if this node has failed. A later write of a key replaces its expiry, or removes it if
  /// that write has no `ttl`.
  /// A reader removes a key later than its owner by about the network's latency, and a member that joins later receives
  /// the remaining time. With `config::map_file`, downtime counts, measured by the owner's wall clock.
  /// Further error: errc::invalid_argument (`ttl` is not from 1 ms to 365 days; see `validate_map_ttl`).
  template <class Token>
  auto async_write(std::vector<map_change> changes, duration ttl, Token&& token) const {
    return initiate_write(std::move(changes), ttl, std::forward<Token>(token));
  }
  /// Sets one key. See `async_write`.
  template <class Token>
  auto async_put(std::string key, bytes value, Token&& token) const {
    return async_write({map_change{std::move(key), std::move(value)}}, std::forward<Token>(token));
  }
  /// Sets one key that expires after `ttl`. See `async_write`.
  template <class Token>
  auto async_put(std::string key, bytes value, duration ttl, Token&& token) const {
    return async_write({map_change{std::move(key), std::move(value)}}, ttl, std::forward<Token>(token));
  }
  /// Erases one key. An absent key is no error. See `async_write`.
  template <class Token>
  auto async_erase(std::string key, Token&& token) const {
    return async_write({map_change{std::move(key)}}, std::forward<Token>(token));
  }

  /// Returns a value from this node's copy of a map. Use `map_of` to read several keys of one version, or to check
  /// whether the owner is alive and the copy is complete.
  [[nodiscard]] std::optional<bytes> get(const node_id& owner, std::string_view key) const;
  /// Returns nothing if that member has never written, its map has not arrived yet, or it is forgotten. The map in
  /// `config::map_file` appears when the node runs.
  [[nodiscard]] std::optional<member_map> map_of(const node_id& owner) const;
  /// Returns all maps in ascending order of their owners' ids, including those of this node and of failed and left
  /// members.
  [[nodiscard]] std::vector<member_map> maps() const;

  /// Follows the keys that begin with `prefix`. The empty prefix selects all keys.
  [[nodiscard]] map_subscription subscribe(std::string prefix = {}) const;

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] asio::any_io_executor get_executor() const noexcept { return executor_; }

private:
  friend class cluster;
  friend struct embedding;
  shared_state(asio::any_io_executor executor, std::shared_ptr<map_service> service)
      : executor_{std::move(executor)}, service_{std::move(service)} {}
  template <class Token>
  auto initiate_write(std::vector<map_change> changes, std::optional<duration> ttl, Token&& token) const {
    return detail::initiate<void(std::error_code)>(std::forward<Token>(token), executor_,
                                                   [service = service_, changes = std::move(changes),
                                                    ttl](detail::completion<void(std::error_code)> done) mutable {
                                                     start_write(service, std::move(changes), ttl, std::move(done));
                                                   });
  }
  static void start_write(const std::shared_ptr<map_service>& service, std::vector<map_change> changes,
                          std::optional<duration> ttl, detail::completion<void(std::error_code)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<map_service> service_;
};

}  // namespace artillery::membership

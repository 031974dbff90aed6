#pragma once

#include <asio/any_io_executor.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <type_traits>
#include <utility>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/replication/client_session.hpp"
#include "artillery/replication/command.hpp"
#include "artillery/replication/held_lock.hpp"
#include "artillery/replication/large_values.hpp"
#include "artillery/replication/lock_loss.hpp"
#include "artillery/replication/lock_options.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/queries.hpp"
#include "artillery/replication/transaction.hpp"
#include "artillery/replication/types.hpp"
#include "artillery/replication/watch.hpp"

namespace artillery::replication {

class chain_access;

/// The functions that start the calls of `object_operations`. Each is defined with its operation. Do not use them
/// directly.
namespace object_call_detail {

using access = const std::shared_ptr<chain_access>&;
template <class Result>
using completion_with = detail::completion<void(std::error_code, Result)>;

void start_write(access chain, write&& what, const write_options& options, completion_with<write_result> when_over);
void start_transact(access chain, const transaction& what, const write_options& options,
                    completion_with<transaction_result> when_over);
/// The first puts as one request, or why the first one is refused.
struct encoded_puts {
  bytes plan;
  std::error_code error;
};
[[nodiscard]] encoded_puts encode_puts(access chain, std::span<const key_value> puts);
void start_put_some(access chain, encoded_puts puts, const write_options& options,
                    completion_with<std::size_t> when_over);
void start_erase_range(access chain, key_range range, const write_options& options,
                       completion_with<erase_result> when_over);
void start_execute(access chain, std::string name, bytes argument, const write_options& options,
                   completion_with<command_result> when_over);
void start_read_keys(access chain, std::vector<bytes> keys, consistency level, const read_options& options,
                     completion_with<objects_result> when_over);
void start_scan(access chain, key_range range, consistency level, const scan_options& page, const read_options& options,
                completion_with<objects_result> when_over);
void start_count(access chain, key_range range, consistency level, const read_options& options,
                 completion_with<count_result> when_over);
void start_watch(access chain, key_range range, const read_options& options, completion_with<watch> when_over);
void start_open_session(access chain, const session_options& options, completion_with<client_session> when_over);
void start_acquire_lock(access chain, bytes key, bytes value, const lock_options& options,
                        completion_with<held_lock> when_over);
void start_lock(access chain, bytes key, bytes value, std::shared_ptr<session_binding> holder,
                completion_with<version> when_over);
void start_wait_lock_lost(access chain, bytes key, const version& fence, std::shared_ptr<session_binding> holder,
                          duration grace, completion_with<lock_loss> when_over);
void start_put_stream(access chain, bytes key, std::optional<std::uint64_t> size, const write_options& options,
                      completion_with<upload> when_over);
void start_get_stream(access chain, bytes key, const read_options& options, completion_with<download> when_over);
[[nodiscard]] watch make_watch(access chain, key_range range, const version& after, const routing& where);

}  // namespace object_call_detail

/// The calls for writes, transactions, scans, watches, sessions, locks, commands and large values. `artillery::node`,
/// `client`, `chains::client` and `object_handle` all have them. Code that works with any of these takes an
/// `object_operations&`. docs/embedding/key-value.md explains the calls. `call_options` convert to their options.
///
/// Timeouts, errors and cancellation are those of the reads and writes of the class that has these calls. The comments
/// name further errors. After these, nothing has changed. All calls fail with `errc::unsupported_version` if they
/// depend on a replica of a release that lacks them. At a node, `routing::any()` means `node_config::reads`.
///
/// When a node stops, writes that it has sent fail with `errc::outcome_unknown`. Other calls fail with
/// `errc::not_running`, or with `operation_aborted` if the node is destroyed. An upload can also time out.
class object_operations {
public:
  /// @{
  /// Signature of the completion handler of the call with this result.
  using objects_signature = void(std::error_code, objects_result);
  using count_signature = void(std::error_code, count_result);
  using erase_signature = void(std::error_code, erase_result);
  using command_signature = void(std::error_code, command_result);
  using watch_signature = void(std::error_code, replication::watch);
  using session_signature = void(std::error_code, client_session);
  using lock_signature = void(std::error_code, version);
  using lock_loss_signature = void(std::error_code, lock_loss);
  using upload_signature = void(std::error_code, upload);
  using download_signature = void(std::error_code, download);
  /// @}

  /// @name Writes
  /// @{

  /// Writes or erases an object if `what.when` holds. Otherwise `write_result::applied` is false, without an error.
  /// The next four calls are short forms of this one.
  /// Completes: when every replica holds the write, unless `write_options::ack` says otherwise.
  /// Signature: void(std::error_code, write_result).
  template <class Token>
  auto async_write(write what, const write_options& options, Token&& token) {
    return begin<void(std::error_code, write_result)>(std::forward<Token>(token), object_call_detail::start_write,
                                                      std::move(what), options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_write(write what, Token&& token) {
    return async_write(std::move(what), write_options{}, std::forward<Token>(token));
  }

  /// Writes an object.
  /// Signature: void(std::error_code, write_result).
  template <class Token>
  auto async_put(bytes key, bytes value, const write_options& options, Token&& token) {
    return async_write(write::put(std::move(key), std::move(value)), options, std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_put(bytes key, bytes value, Token&& token) {
    return async_put(std::move(key), std::move(value), write_options{}, std::forward<Token>(token));
  }

  /// Writes `value` only if the object is absent.
  /// Signature: void(std::error_code, write_result).
  template <class Token>
  auto async_put_if_absent(bytes key, bytes value, const write_options& options, Token&& token) {
    return async_write(write::put(std::move(key), std::move(value), condition::absent()), options,
                       std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_put_if_absent(bytes key, bytes value, Token&& token) {
    return async_put_if_absent(std::move(key), std::move(value), write_options{}, std::forward<Token>(token));
  }

  /// Writes `value` only if `expected` is the object's newest version, or is none and the object is absent.
  /// Signature: void(std::error_code, write_result).
  template <class Token>
  auto async_compare_and_swap(bytes key, version expected, bytes value, const write_options& options, Token&& token) {
    return async_write(write::put(std::move(key), std::move(value), condition::is(expected)), options,
                       std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_compare_and_swap(bytes key, version expected, bytes value, Token&& token) {
    return async_compare_and_swap(std::move(key), expected, std::move(value), write_options{},
                                  std::forward<Token>(token));
  }

  /// Erases an object. Erasing an absent object succeeds.
  /// Signature: void(std::error_code, write_result).
  template <class Token>
  auto async_erase(bytes key, const write_options& options, Token&& token) {
    return async_write(write::erase(std::move(key)), options, std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_erase(bytes key, Token&& token) {
    return async_erase(std::move(key), write_options{}, std::forward<Token>(token));
  }

  /// Applies a transaction. A condition that does not hold is no error.
  /// Signature: void(std::error_code, transaction_result).
  /// Errors, which `transaction_result::problem` explains: `errc::invalid_argument` (a key or a lifetime),
  /// `errc::duplicate_key`, `errc::too_large` (a value, or the transaction), `errc::not_a_number`,
  /// `errc::number_overflow`, `errc::session_ended`.
  template <class Token>
  auto async_transact(transaction what, const write_options& options, Token&& token) {
    return begin<transaction_signature>(std::forward<Token>(token), object_call_detail::start_transact, std::move(what),
                                        options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_transact(transaction what, Token&& token) {
    return async_transact(std::move(what), write_options{}, std::forward<Token>(token));
  }

  // The next three calls are transactions of one operation.

  /// Writes an object that the chain erases by itself: see `expires_after` and `ends_with`.
  template <std::same_as<lifetime> Lifetime, class Token>
  auto async_put(bytes key, bytes value, const Lifetime& lasts, const write_options& options, Token&& token) {
    return async_transact(std::move(transaction{}.put(std::move(key), std::move(value), lasts)), options,
                          std::forward<Token>(token));
  }
  /// Overload with default options.
  template <std::same_as<lifetime> Lifetime, class Token>
  auto async_put(bytes key, bytes value, const Lifetime& lasts, Token&& token) {
    return async_put(std::move(key), std::move(value), lasts, write_options{}, std::forward<Token>(token));
  }
  /// Adds to a counter. `numbers[0]` of the result is the sum.
  template <class Token>
  auto async_add(bytes key, std::int64_t amount, const write_options& options, Token&& token) {
    return async_transact(std::move(transaction{}.add(std::move(key), amount)), options, std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_add(bytes key, std::int64_t amount, Token&& token) {
    return async_add(std::move(key), amount, write_options{}, std::forward<Token>(token));
  }
  /// Appends to a value. `numbers[0]` of the result is the new size.
  template <class Token>
  auto async_append(bytes key, bytes value, const write_options& options, Token&& token) {
    return async_transact(std::move(transaction{}.append(std::move(key), std::move(value))), options,
                          std::forward<Token>(token));
  }
  /// Overload with default options.
  template <class Token>
  auto async_append(bytes key, bytes value, Token&& token) {
    return async_append(std::move(key), std::move(value), write_options{}, std::forward<Token>(token));
  }

  /// Writes the first of these puts, one after another, with one request. That is faster than a call for each, and
  /// keeps their order, also if a key repeats. Each put is a write with a version of its own. The bytes are copied
  /// before the call returns.
  /// Signature: void(std::error_code, std::size_t).
  ///
  /// Without an error, the result is the number of puts that were written: at least one. The others were not, so call
  /// again for them. A call ends after 1,024 puts or 256 KiB, before a key of another chain, and before a put that the
  /// chain refuses. An error concerns the first put. After `errc::outcome_unknown`, any number of the first puts may
  /// have happened. `errc::invalid_argument` also means that there is no put.
  template <class Token>
  auto async_put_some(std::span<const key_value> puts, const write_options& options, Token&& token) {
    return begin<void(std::error_code, std::size_t)>(std::forward<Token>(token), object_call_detail::start_put_some,
                                                     object_call_detail::encode_puts(access_, puts), options);
  }
  /// Likewise, with the default options.
  template <class Token>
  auto async_put_some(std::span<const key_value> puts, Token&& token) {
    return async_put_some(puts, write_options{}, std::forward<Token>(token));
  }

  /// Erases all objects of a range, in ascending order. Each batch of up to 256 objects is one write, with its own
  /// timeout.
  /// Signature: void(std::error_code, erase_result).
  /// Errors: `errc::invalid_range`.
  template <class Token>
  auto async_erase_range(key_range range, const write_options& options, Token&& token) {
    return begin<erase_signature>(std::forward<Token>(token), object_call_detail::start_erase_range, std::move(range),
                                  options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_erase_range(key_range range, Token&& token) {
    return async_erase_range(std::move(range), write_options{}, std::forward<Token>(token));
  }

  /// Runs a command of `replica_config::commands` at the head.
  /// Signature: void(std::error_code, command_result).
  /// Errors, which `command_result::problem` explains: `errc::unknown_command`, `errc::command_failed`,
  /// `errc::budget_exceeded`, and those of a transaction.
  template <class Token>
  auto async_execute(std::string name, bytes argument, const write_options& options, Token&& token) {
    return begin<command_signature>(std::forward<Token>(token), object_call_detail::start_execute, std::move(name),
                                    std::move(argument), options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_execute(std::string name, bytes argument, Token&& token) {
    return async_execute(std::move(name), std::move(argument), write_options{}, std::forward<Token>(token));
  }
  /// @}

  /// @name Reads
  /// @{

  /// Reads several objects at one moment. The result has an entry for each key, in the same order.
  /// Signature: void(std::error_code, objects_result).
  /// Errors: `errc::too_large` (more than `keys_per_read_max` keys, or several objects that together exceed
  /// `replica_config::answer_bytes_max`).
  template <class Keys, class Token>
    requires std::same_as<std::remove_cvref_t<Keys>, std::vector<bytes>>
  auto async_read(Keys&& keys, consistency level, const read_options& options, Token&& token) {
    return begin<objects_signature>(std::forward<Token>(token), object_call_detail::start_read_keys,
                                    std::vector<bytes>(std::forward<Keys>(keys)), level, options);
  }
  /// Overload with default options.
  template <class Keys, class Token>
    requires std::same_as<std::remove_cvref_t<Keys>, std::vector<bytes>>
  auto async_read(Keys&& keys, consistency level, Token&& token) {
    return async_read(std::forward<Keys>(keys), level, read_options{}, std::forward<Token>(token));
  }

  /// Reads one page of the objects of a range, in the order of their keys. The page shows one moment. The next page may
  /// show a later one.
  /// Signature: void(std::error_code, objects_result).
  /// Errors: `errc::invalid_range`, `errc::invalid_cursor`, `errc::invalid_argument` (the limit).
  template <class Token>
  auto async_scan(key_range range, consistency level, scan_options page, const read_options& options, Token&& token) {
    return begin<objects_signature>(std::forward<Token>(token), object_call_detail::start_scan, std::move(range), level,
                                    std::move(page), options);
  }
  /// Overload with default `read_options`.
  template <class Token>
  auto async_scan(key_range range, consistency level, scan_options page, Token&& token) {
    return async_scan(std::move(range), level, std::move(page), read_options{}, std::forward<Token>(token));
  }
  /// Overload for the first page of up to 1,000 objects, with default options.
  template <class Token>
  auto async_scan(key_range range, consistency level, Token&& token) {
    return async_scan(std::move(range), level, scan_options{}, std::forward<Token>(token));
  }

  /// Counts the objects of a range. Each `scan_options::limit_max` objects take one read, with its own timeout.
  /// Signature: void(std::error_code, count_result).
  /// Errors: `errc::invalid_range`.
  template <class Token>
  auto async_count(key_range range, consistency level, const read_options& options, Token&& token) {
    return begin<count_signature>(std::forward<Token>(token), object_call_detail::start_count, std::move(range), level,
                                  options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_count(key_range range, consistency level, Token&& token) {
    return async_count(std::move(range), level, read_options{}, std::forward<Token>(token));
  }
  /// @}

  /// @name Watches
  /// @{

  /// Returns a watch that begins now. It reports every write that starts after this call has completed.
  /// The timeout applies only to this call. `options.where()` also selects the replica that reports the changes.
  /// Signature: void(std::error_code, watch).
  /// Errors: `errc::invalid_range`.
  template <class Token>
  auto async_watch(key_range range, const read_options& options, Token&& token) {
    return begin<watch_signature>(std::forward<Token>(token), object_call_detail::start_watch, std::move(range),
                                  options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_watch(key_range range, Token&& token) {
    return async_watch(std::move(range), read_options{}, std::forward<Token>(token));
  }
  /// Returns a watch for the changes after a position: the `as_of` of a read, the version of a write, or the position
  /// of an earlier watch. A version of none is the beginning of the chain's log. With an epoch of 0, the replicas
  /// cannot check whether the position belongs to this chain's log. `where` selects the replica.
  [[nodiscard]] replication::watch watch(key_range range, const version& after, const routing& where = {}) const {
    return object_call_detail::make_watch(access_, std::move(range), after, where);
  }
  /// @}

  /// @name Sessions and locks
  /// @{

  /// Opens a session, with which objects can end.
  /// Signature: void(std::error_code, client_session).
  /// Errors: `errc::invalid_argument` (the time to live).
  template <class Token>
  auto async_open_session(const session_options& options, Token&& token) {
    return begin<session_signature>(std::forward<Token>(token), object_call_detail::start_open_session, options);
  }
  /// Overload for a time to live of 10 s.
  template <class Token>
  auto async_open_session(Token&& token) {
    return async_open_session(session_options{}, std::forward<Token>(token));
  }

  /// Acquires a lock with a session of its own: waits until the object `key` is absent, and writes it with `value`.
  /// Callers get the lock in the order of their arrival. The call retries through failovers. If an outage ends its
  /// session, it opens a new one, and waits at the end of the queue. With many chains, it uses the chain of `key`.
  /// A waiter that does not take the free lock, as after a crash, is skipped after about 3 s. A transaction, or a
  /// caller at the end of its `wait`, takes a free lock ahead of the queue. If `history_bytes_max` is 0, a handover
  /// takes up to a second.
  /// A put on `key` changes its version, so the holder loses the lock. It also replaces the lifetime, unless you pass
  /// `lifetime::unchanged()`.
  /// Completes: with the lock. If another session still holds it after `lock_options::wait`, the result converts to
  /// false, and there is no error. A call that does not acquire the lock closes its session.
  /// Signature: void(std::error_code, held_lock).
  /// Errors: `errc::timed_out`, `errc::outcome_unknown` (the chain did not confirm the write in time, so the object may
  /// exist until the session has ended). Errors that `held_lock::problem` explains: `errc::invalid_argument` (the key
  /// or an option), `errc::too_large`, `errc::store_full`.
  /// Cancellation: all types. After `asio::error::operation_aborted`, the caller neither waits nor holds the lock.
  template <class Token>
  auto async_acquire_lock(bytes key, bytes value, const lock_options& options, Token&& token) {
    return begin<void(std::error_code, held_lock)>(std::forward<Token>(token), object_call_detail::start_acquire_lock,
                                                   std::move(key), std::move(value), options);
  }
  /// Overload that waits without a time limit, for a lock with a time to live of 10 s.
  template <class Token>
  auto async_acquire_lock(bytes key, bytes value, Token&& token) {
    return async_acquire_lock(std::move(key), std::move(value), lock_options{}, std::forward<Token>(token));
  }

  /// Takes a lock for an existing session, which may hold several. Otherwise prefer `async_acquire_lock`.
  /// Waits until the object `key` is absent, and then writes it with `value` for the session. The session holds the
  /// lock until it ends, or the object is erased. If it already holds the lock, the call completes at once. Waiting
  /// callers get the lock in the order of their arrival, as with `async_acquire_lock`.
  /// The call waits without a time limit, also through failovers. While the chain cannot be reached, it waits even if
  /// the session is no longer open: cancel it when `client_session::async_wait_ended` completes.
  /// To release one lock of the session, erase its object with its version as a condition.
  /// Completes: with the object's version, which is a fencing token: each later holder gets a higher one.
  /// Signature: void(std::error_code, version).
  /// Errors: `errc::session_ended`, `errc::invalid_argument` (the key), `errc::too_large`, `errc::store_full`.
  /// Cancellation: all types. The caller leaves the queue. If the call has taken the lock meanwhile, it is released
  /// in the background. A lock that the session held before stays held.
  template <class Token>
  auto async_lock(bytes key, bytes value, const client_session& holder, Token&& token) {
    return begin<lock_signature>(std::forward<Token>(token), object_call_detail::start_lock, std::move(key),
                                 std::move(value), holder.binding_);
  }

  /// Waits until the holder of a lock must stop its work: the session has ended, or the object no longer has the
  /// version `fence` that `async_lock` returned. The call continues through failovers and restarts of the chain. If
  /// `holder` is not the lock's session, it ends at once with `lock_loss::reason::object_changed`.
  /// `grace` is the time that the work needs to stop, from 0 to half of the session's time to live. If the session
  /// cannot be renewed, the call completes that long before the lock can expire. Keep the session until the work has
  /// stopped, since closing it releases the lock. With a grace, the session is renewed twice as often.
  /// Signature: void(std::error_code, lock_loss).
  /// Errors: `errc::invalid_argument` (the key or the grace).
  /// Cancellation: all types. The session keeps the lock.
  template <class Token>
  auto async_wait_lock_lost(bytes key, const version& fence, const client_session& holder, duration grace,
                            Token&& token) {
    return begin<lock_loss_signature>(std::forward<Token>(token), object_call_detail::start_wait_lock_lost,
                                      std::move(key), fence, holder.binding_, grace);
  }
  /// @}

  /// @name Large values
  /// @{

  /// Begins to write a value of up to `replica_config::large_value_size_max` bytes. Pass its `size` if it is known.
  /// Signature: void(std::error_code, upload).
  /// Errors, which `upload::problem` explains: `errc::too_large`, `errc::invalid_argument` (the key).
  template <class Token>
  auto async_put_stream(bytes key, std::optional<std::uint64_t> size, const write_options& options, Token&& token) {
    return begin<upload_signature>(std::forward<Token>(token), object_call_detail::start_put_stream, std::move(key),
                                   size, options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_put_stream(bytes key, std::optional<std::uint64_t> size, Token&& token) {
    return async_put_stream(std::move(key), size, write_options{}, std::forward<Token>(token));
  }

  /// Begins to read a value of any size, with strong consistency. An absent object is a valid result, not an error.
  /// The timeout applies to each piece.
  /// Signature: void(std::error_code, download).
  template <class Token>
  auto async_get_stream(bytes key, const read_options& options, Token&& token) {
    return begin<download_signature>(std::forward<Token>(token), object_call_detail::start_get_stream, std::move(key),
                                     options);
  }
  /// Overload with default options.
  template <class Token>
  auto async_get_stream(bytes key, Token&& token) {
    return async_get_stream(std::move(key), read_options{}, std::forward<Token>(token));
  }
  /// @}

protected:
  object_operations() noexcept = default;
  object_operations(object_operations&& other) noexcept = default;
  object_operations& operator=(object_operations&& other) noexcept = default;
  ~object_operations() = default;

  /// Set by the constructor of the derived class.
  std::shared_ptr<chain_access> access_;

private:
  template <class Signature, class Token, class Start, class... Arguments>
  auto begin(Token&& token, Start start, Arguments... arguments) {
    return detail::initiate<Signature>(std::forward<Token>(token), access_executor(),
                                       [chain = access_, start, ... arguments = std::move(arguments)](
                                           detail::completion<Signature> when_over) mutable {
                                         start(chain, std::move(arguments)..., std::move(when_over));
                                       });
  }
  [[nodiscard]] const asio::any_io_executor& access_executor() const noexcept;
};

}  // namespace artillery::replication

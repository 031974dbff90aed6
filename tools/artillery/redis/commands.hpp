#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "artillery/replication/types.hpp"
#include "redis/evaluation.hpp"
#include "redis/get_run.hpp"
#include "redis/request_reader.hpp"
#include "redis/slot_set.hpp"
#include "redis/words.hpp"

namespace tool::redis {

class conversation;
class service;

/// A command of Redis that the agent supports, as COMMAND describes it.
struct command {
  std::string_view name;   ///< in small letters
  int arity;               ///< number of words with the name; negative: at least so many
  std::string_view flags;  ///< separated by spaces
  int first_key;           ///< place of the first key; 0: the command has no keys
  int last_key;            ///< negative: counted from the end
  std::string_view group;
  std::string_view since;  ///< version of Redis
  std::string_view summary;
  /// Handles a request outside of a transaction. If null, the step is performed. Both may throw `command_error`.
  void (*handle)(conversation& in, const arguments& request);
  /// Null if the command is not allowed between MULTI and EXEC.
  step (*to_step)(const arguments& request) = nullptr;

  /// Whether the command takes effect at once, even after MULTI.
  [[nodiscard]] bool is_never_queued() const noexcept;
  /// Whether a connection with subscriptions may use the command in RESP2.
  [[nodiscard]] bool is_for_listeners() const noexcept;
  /// Whether the command reads or writes objects.
  [[nodiscard]] bool uses_objects() const noexcept;
  /// Whether the command takes keys of several slots, outside of a transaction. It is then not atomic.
  [[nodiscard]] bool is_split_by_slot() const noexcept;
  /// Distance between two keys of a request; 0: the command has no keys.
  [[nodiscard]] int key_step() const noexcept { return first_key == 0 ? 0 : name.starts_with("mset") ? 2 : 1; }
  /// Adds the keys of a request that the command `takes`.
  void add_keys(const arguments& request, slot_set& to) const noexcept;
  [[nodiscard]] bool takes(std::size_t words) const noexcept {
    return arity < 0 ? words >= static_cast<std::size_t>(-arity) : words == static_cast<std::size_t>(arity);
  }
};

/// Returns null if there is none. Capitals do not matter. The group "cluster" exists only with many chains.
[[nodiscard]] const command* find_command(const service& at, std::string_view name) noexcept;
/// The text of the error for a command that does not exist here.
[[nodiscard]] std::string unknown_command(const service& at, std::string_view name);

// object_commands.cpp
void get(conversation& in, const arguments& request);
/// Carries out these GETs. Needs valid keys, and `conversation::can_read_now`.
void get_each(conversation& in, const get_run& run);
void set(conversation& in, const arguments& request);
/// Carries out a SET without options.
void set_object(conversation& in, const artillery::replication::key_value& object);
void set_if_absent(conversation& in, const arguments& request);
void erase(conversation& in, const arguments& request);
void exists(conversation& in, const arguments& request);
void get_many(conversation& in, const arguments& request);
void size_of(conversation& in, const arguments& request);
void type_of(conversation& in, const arguments& request);

// object_steps.cpp. A step that serves several commands tells them apart by the first word.
[[nodiscard]] step get_step(const arguments& request);
[[nodiscard]] step get_many_step(const arguments& request);
[[nodiscard]] step exists_step(const arguments& request);
[[nodiscard]] step size_step(const arguments& request);
[[nodiscard]] step type_step(const arguments& request);
/// TTL and PTTL. They return -1 for a key that is bound to a session of the library.
[[nodiscard]] step time_to_live_step(const arguments& request);
[[nodiscard]] step set_step(const arguments& request);
[[nodiscard]] step set_expiring_step(const arguments& request);
[[nodiscard]] step get_and_set_step(const arguments& request);
[[nodiscard]] step set_many_step(const arguments& request);
[[nodiscard]] step set_if_absent_step(const arguments& request);
[[nodiscard]] step erase_step(const arguments& request);
[[nodiscard]] step get_and_erase_step(const arguments& request);
[[nodiscard]] step get_and_expire_step(const arguments& request);
[[nodiscard]] step add_step(const arguments& request);
[[nodiscard]] step add_float_step(const arguments& request);
[[nodiscard]] step append_step(const arguments& request);
/// EXPIRE and its variants. A TTL is capped at 100 years. A Unix time becomes a TTL, so LT cannot compare it exactly: a
/// time up to 500 ms (EXPIREAT) or 100 ms (PEXPIREAT) before the key's expiry counts as equal.
[[nodiscard]] step expire_step(const arguments& request);
[[nodiscard]] step persist_step(const arguments& request);

// keyspace_commands.cpp
void list_keys(conversation& in, const arguments& request);
/// SCAN. COUNT is capped at 9,999, and MATCH examines only the keys with the pattern's literal prefix.
void scan_keys(conversation& in, const arguments& request);
void count_keys(conversation& in, const arguments& request);
void flush_keys(conversation& in, const arguments& request);

// transaction_commands.cpp
void multi(conversation& in, const arguments& request);
void exec(conversation& in, const arguments& request);
void discard(conversation& in, const arguments& request);
/// If WATCH fails, the next EXEC fails, too.
void watch_keys(conversation& in, const arguments& request);
void unwatch(conversation& in, const arguments& request);
/// Handles a request after MULTI.
void enqueue(conversation& in, const command& what, const arguments& request);

// subscription_commands.cpp
void subscribe(conversation& in, const arguments& request);
void unsubscribe(conversation& in, const arguments& request);

// cluster_commands.cpp
/// CLUSTER SLOTS, SHARDS, NODES, INFO, MYID, KEYSLOT and REPLICAS. They show this agent as the only node. Its id is the
/// node id with eight zeros appended. READONLY, READWRITE and ASKING have no effect: reads stay linearizable.
void describe_cluster(conversation& in, const arguments& request);

// connection_commands.cpp
void ping(conversation& in, const arguments& request);
void echo(conversation& in, const arguments& request);
/// Of PING and ECHO.
[[nodiscard]] step echo_step(const arguments& request);
void hello(conversation& in, const arguments& request);
/// After a SELECT of a database other than 0, the connection refuses commands on keys until SELECT 0 or RESET. So
/// `redis-cli -n 1 flushdb` deletes nothing. Such a SELECT after MULTI makes EXEC fail.
void select(conversation& in, const arguments& request);
/// Replies with OK, and has no effect.
[[nodiscard]] step ok_step(const arguments& request);
void authenticate(conversation& in, const arguments& request);
/// CLIENT LIST shows only this agent's connections, and has no filters.
void client(conversation& in, const arguments& request);
void quit(conversation& in, const arguments& request);
void reset(conversation& in, const arguments& request);
/// WAIT ignores its arguments, and waits for the connection's earlier requests. It returns `service::further_copies`.
/// After an unconfirmed write it returns 0, until a write after that WAIT succeeds.
void wait_for_replicas(conversation& in, const arguments& request);
void info(conversation& in, const arguments& request);
void config(conversation& in, const arguments& request);
/// Describes the commands.
void describe(conversation& in, const arguments& request);

}  // namespace tool::redis

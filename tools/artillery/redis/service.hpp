#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/queries.hpp"
#include "artillery/replication/transaction.hpp"
#include "artillery/replication/types.hpp"
#include "redis/client_table.hpp"
#include "redis/cursor_table.hpp"
#include "redis/key_turns.hpp"
#include "redis/notifier.hpp"

namespace tool::redis {

/// What the conversations of all threads of an agent share.
struct shared_state {
  client_table clients;
  cursor_table cursors;
  std::atomic<event_classes> notified{};  ///< the setting notify-keyspace-events
  // These two are set before the first conversation begins.
  std::size_t chains = 1;
  std::string node_id;
};

/// What conversations need of the agent. Everything happens on one thread. All reads have strong consistency.
class service {
public:
  template <class Result>
  using handler = std::function<void(std::error_code, const Result&)>;
  using read_done = handler<artillery::replication::read_result>;
  using write_done = handler<artillery::replication::write_result>;
  using objects_done = handler<artillery::replication::objects_result>;
  using transaction_done = handler<artillery::replication::transaction_result>;

  explicit service(shared_state& of_agent) : shared_{of_agent}, commands_{of_agent.clients.add_thread()} {}
  service(const service&) = delete;
  service& operator=(const service&) = delete;
  virtual ~service() = default;

  /// Reads from this process alone, if that is possible now.
  [[nodiscard]] virtual artillery::replication::local_read try_read(std::string_view key) const = 0;
  /// Likewise for several keys, which is faster. `into` has a place for each.
  virtual void try_read_each(std::span<const std::string_view> keys,
                             std::span<artillery::replication::local_read> into) const = 0;
  virtual void read(artillery::bytes key, read_done done) = 0;
  virtual void write(artillery::replication::write what, write_done done) = 0;

  // A chain with replicas of an older release answers the following calls with `errc::unsupported_version`.
  // With many chains, the keys of the next three calls must be in one slot. The others cover all chains.

  /// See `object_operations::async_put_some`.
  virtual void put_some(std::span<const artillery::replication::key_value> puts, handler<std::size_t> done) = 0;
  /// Reads the objects at one moment.
  virtual void read_together(std::vector<artillery::bytes> keys, objects_done done) = 0;
  virtual void transact(artillery::replication::transaction what, transaction_done done) = 0;
  virtual void scan(artillery::replication::key_range range, artillery::replication::scan_options page,
                    objects_done done) = 0;
  virtual void count_objects(handler<artillery::replication::count_result> done) = 0;
  virtual void erase_objects(handler<artillery::replication::erase_result> done) = 0;
  /// Watches all keys. Calls `changed` without changes when the watch has begun, and then for each batch, until an
  /// error or `end_watch`. There is at most one watch at a time. Each batch waits for `notifier::when_idle`.
  virtual void begin_watch(handler<artillery::replication::change_batch> changed) = 0;
  virtual void end_watch() = 0;
  /// Calls `then` after `delay`. With 0, other work of this thread still runs first.
  virtual void after(artillery::duration delay, std::function<void()> then) = 0;

  /// Number of replicas that hold each acknowledged write, besides the first. The shard with the fewest counts.
  [[nodiscard]] virtual std::size_t further_copies() const = 0;
  /// The state of the agent, in the format of the command INFO. The section Keyspace is not part of it. `used_memory`
  /// is the agent's resident memory. With sharding, `chains` and `chain_epoch_sum` replace `chain_role` and
  /// `chain_epoch`, and `used_memory_dataset` is absent. The sum changes with the view of any shard.
  [[nodiscard]] virtual std::string info() const = 0;
  /// Passes on the lines of the section Keyspace. If the chain does not answer within 1 s, it uses the previous count.
  /// A count of over 1,000 keys is cached for 20 times as long as it took. `expires` includes large values and keys of
  /// sessions. It is 0 with sharding, and on an agent without a replica.
  virtual void keyspace_info(std::function<void(const std::string&)> done) = 0;

  [[nodiscard]] shared_state& shared() const noexcept { return shared_; }
  [[nodiscard]] command_count& commands() const noexcept { return commands_; }
  [[nodiscard]] bool has_many_chains() const noexcept { return shared_.chains > 1; }
  [[nodiscard]] key_turns& turns() noexcept { return turns_; }
  [[nodiscard]] notifier& notifications() noexcept { return notifier_; }

private:
  shared_state& shared_;
  command_count& commands_;
  key_turns turns_;
  notifier notifier_{*this};
};

}  // namespace tool::redis

#pragma once

#include <asio/cancellation_signal.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chains/io/chains_folder.hpp"
#include "chains/io/client_pool.hpp"
#include "chains/io/replica_port.hpp"
#include "chains/io/replica_seat.hpp"
#include "chains/io/strand_poster.hpp"
#include "node/io/strand_handlers.hpp"

namespace artillery::chains {

/// The replicas of a node with their port, stores and folders. Use it on the node's strand. It keeps references to the
/// arguments of its constructor.
class hosted_replicas {
public:
  struct hooks {
    /// See `core::ask`.
    std::function<void(replica_question, std::uint64_t stored_epoch)> ask;
    std::function<void()> changed;  ///< the facts are other ones
    std::function<void(const replication::event&)> report;
    std::function<void(std::error_code)> failed;  ///< the port cannot be opened
    std::function<void(log_level, const std::string&)> log;
  };

  /// Opens the port.
  hosted_replicas(const node_config& node, const config& chains, const chains_folder& folder,
                  const detail::strand_handlers& on_strand, strand_poster post, client_pool& clients, hooks notify);
  hosted_replicas(const hosted_replicas&) = delete;
  hosted_replicas& operator=(const hosted_replicas&) = delete;
  ~hosted_replicas();

  void start(const action::start_replica& what);
  void erase(const action::erase_replica& what);
  void answer(const action::answer_replica& what);
  /// Does what is due: opens the stores again that could not be opened, and measures them and their disk.
  void tend_stores(time_point now);
  /// Ends all replicas, and starts no more. `done` follows when they have ended.
  void stop(std::function<void()> done);

  /// Returns null unless the replica runs.
  [[nodiscard]] replication::replica* find(std::size_t chain) const;
  void for_each(const std::function<void(replication::replica&)>& visit) const;
  void describe(facts& into, bool counts_objects) const;

private:
  struct opened_store {
    std::shared_ptr<replication::store> objects;
    std::string failure = "`open_store` has returned no store";
  };
  struct entry {
    std::shared_ptr<replication::replica> replica{};  // also owns its store and its seat; null unless it runs
    std::shared_ptr<asio::cancellation_signal> cancellation = std::make_shared<asio::cancellation_signal>();
    std::optional<std::uint64_t> stored_epoch{};
    std::string failure{};
    std::uint64_t engine_bytes = 0;
    std::optional<action::start_replica> unopened{};  // its store is tried again
    bool is_released = false;                         // the replica has ended, and is destroyed
    bool had_damaged_log = false;
    std::shared_ptr<opened_store> opening{};  // not in a posted function, which a stopped executor would keep
  };

  void open_store(const action::start_replica& what);
  void run(const action::start_replica& what, std::shared_ptr<replication::store> objects);
  void pull_events(std::size_t chain);
  void ask(replica_question next, replica_seat::answer_handler done);
  void on_ended(std::size_t chain, std::error_code why);
  void erase_folder(std::size_t chain, const std::shared_ptr<std::shared_ptr<replication::store>>& objects);

  const node_config& node_;
  const config& chains_;
  const chains_folder& folder_;
  const detail::strand_handlers& on_strand_;
  const strand_poster post_;
  client_pool& clients_;
  const hooks notify_;
  const std::shared_ptr<replica_port> port_;
  std::map<std::size_t, entry> replicas_;
  std::map<std::size_t, action::erase_replica> erased_;  // until their folders are gone
  std::map<call_id, replica_seat::answer_handler> questions_;
  call_id last_question_ = 0;
  std::size_t running_ = 0;
  std::optional<std::uint64_t> free_bytes_;
  time_point tends_at_{};  // `max` while it measures
  bool is_stopping_ = false;
  std::vector<std::function<void()>> on_stopped_;
};

}  // namespace artillery::chains

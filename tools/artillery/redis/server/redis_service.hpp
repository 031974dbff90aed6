#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/http/latency.hpp"
#include "artillery/chains/watch_all.hpp"
#include "artillery/node.hpp"
#include "redis/chain_outages.hpp"
#include "redis/server/client_turns.hpp"
#include "redis/service.hpp"

namespace tool::agent {

/// Lets the clients of Redis that one thread serves use the chains of this node.
class redis_service final : public redis::service {
public:
  /// What INFO shows of the agent's start.
  struct agent_facts {
    std::uint16_t port;
    std::size_t clients_max;
    std::size_t memory_max;  ///< 0: no limit
    artillery::time_point started;
    artillery::admin::http::latencies* latencies;  ///< receives the times of requests
  };

  /// `clients`: the number of clients of all threads.
  redis_service(artillery::node& node, asio::any_io_executor executor, const agent_facts& facts,
                std::atomic<std::size_t>& clients, redis::shared_state& of_agent)
      : service{of_agent}, node_{node}, executor_{std::move(executor)}, facts_{facts}, clients_{clients} {}

  [[nodiscard]] artillery::replication::local_read try_read(std::string_view key) const override;
  void try_read_each(std::span<const std::string_view> keys,
                     std::span<artillery::replication::local_read> into) const override;
  void read(artillery::bytes key, read_done done) override;
  void write(artillery::replication::write what, write_done done) override;
  void put_some(std::span<const artillery::replication::key_value> puts, handler<std::size_t> done) override;
  void read_together(std::vector<artillery::bytes> keys, objects_done done) override;
  void transact(artillery::replication::transaction what, transaction_done done) override;
  void scan(artillery::replication::key_range range, artillery::replication::scan_options page,
            objects_done done) override;
  void count_objects(handler<artillery::replication::count_result> done) override;
  void erase_objects(handler<artillery::replication::erase_result> done) override;
  void begin_watch(handler<artillery::replication::change_batch> changed) override;
  void end_watch() override;
  void after(artillery::duration delay, std::function<void()> then) override;
  [[nodiscard]] std::size_t further_copies() const override;
  [[nodiscard]] std::string info() const override;
  void keyspace_info(std::function<void(const std::string&)> done) override;

  [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return executor_; }
  void client_ended() noexcept { --clients_; }
  [[nodiscard]] client_turns& connections() noexcept { return connections_; }

private:
  struct running_watch {
    handler<artillery::replication::change_batch> changed;
    artillery::replication::watch changes{};  ///< with one chain
    artillery::chains::watch_all of_all{};    ///< with many
  };

  using access = redis::chain_outages::access;

  /// Returns whether to make a call. If so, `done` now also reports a timeout to `outages_`. Otherwise it fails soon.
  template <class Keys, class Result>
  [[nodiscard]] bool admit(const Keys& keys, access how, handler<Result>& done);
  void probe(std::size_t chain, access how, std::function<void(std::error_code)> done);
  void await_changes(const std::weak_ptr<running_watch>& of);
  void report(const std::weak_ptr<running_watch>& of, std::error_code error,
              const artillery::replication::change_batch& batch);
  [[nodiscard]] std::string chain_lines(const artillery::node_status& status) const;
  [[nodiscard]] std::string keyspace_line() const;

  artillery::node& node_;
  asio::any_io_executor executor_;
  agent_facts facts_;
  mutable artillery::admin::http::latency_sampler sampler_{*facts_.latencies};
  std::atomic<std::size_t>& clients_;
  std::shared_ptr<running_watch> watch_;  ///< null: there is none
  std::uint64_t keys_ = 0;                ///< as last counted
  artillery::time_point next_count_at_{};
  client_turns connections_{executor_};
  redis::chain_outages outages_{
      {std::bind_front(&redis_service::probe, this), std::bind_front(&redis_service::after, this)}};
};

}  // namespace tool::agent

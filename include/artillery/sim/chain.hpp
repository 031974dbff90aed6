#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <system_error>
#include <vector>

#include "artillery/replication/options.hpp"
#include "artillery/replication/transaction.hpp"
#include "artillery/replication/types.hpp"
#include "artillery/sim/parts.hpp"

/// @file
/// A chain of replicas and its clients in a simulated world. They run the same protocol code as `replication::replica`
/// and `replication::client`, whose header describes the calls and their errors. Link `artillery::sim_protocols`.

namespace artillery::sim {

class trial;

/// Options of a `simulated_chain`.
struct chain_options {
  std::size_t replicas = 3;  ///< from 1 to 32
  /// Endpoint of the first replica. The others have the same address and the following ports.
  endpoint first_at = endpoint::v4(10, 200, 0, 1, 7100);
  /// True if the replicas keep their data on disks, which survive crashes. Otherwise a replica restarts empty, and the
  /// chain is lost for good when no replica of its view runs.
  bool is_durable = true;
  duration lease = std::chrono::seconds{1};  ///< length of a replica's lease
  replication::replica_config replica = {};  ///< for all replicas; `self` and `replicas_wanted` are set for you
};

/// Adds the replicas of one chain to a world, each on a host of its own. The chain drops a replica that fails, and
/// takes it back when it has restarted. Views are decided by an ideal authority that every replica always reaches, not
/// by voters. The replicas' disks lose unsynced writes in a crash, but `disk_faults` do not apply to them.
///
/// Do not run the world after this object is destroyed. Thread safety: none.
class simulated_chain {
public:
  /// Throws `std::logic_error` if the options are invalid, or if an endpoint is in use.
  explicit simulated_chain(world& in, const chain_options& options = {});
  /// Also lets the trial's drawn faults crash and restart the replicas.
  explicit simulated_chain(trial& in, const chain_options& options = {});
  /// Do not run the world afterwards.
  ~simulated_chain();
  simulated_chain(const simulated_chain&) = delete;
  simulated_chain& operator=(const simulated_chain&) = delete;

  /// Returns the hosts of the replicas, in the order of the first view.
  [[nodiscard]] const std::vector<host>& hosts() const noexcept;
  /// Starts the replica again after `world::crash` or `power_off`. Throws `std::logic_error` if the host is up, or is
  /// not one of `hosts()`.
  void restart(host which);
  /// Returns the newest view that was decided. Replicas may not know it yet.
  [[nodiscard]] const replication::view& view() const noexcept;
  /// Returns nothing while the host is down. Throws `std::logic_error` if it is not one of `hosts()`.
  [[nodiscard]] std::optional<replication::replica_status> status(host which) const;
  /// Returns a configuration with which a `chain_client` finds this chain.
  [[nodiscard]] replication::client_config client_config() const;

private:
  struct inside;
  std::unique_ptr<inside> inside_;
};

/// A client of a chain. Each call ends with one call of its handler, by default after at most 5 s. A write that ends
/// with `errc::outcome_unknown` may or may not take effect. After any other error, nothing has changed.
/// It has no scans, watches, sessions, locks, commands or large values.
class chain_client final : public part {
public:
  /// With an error, ignore the result. A handler may be empty.
  template <class Result>
  using handler = std::function<void(std::error_code, const Result&, time_point now, network_effects& out)>;

  /// `seed` determines the client's random numbers. Throws `std::logic_error` if the configuration is invalid.
  chain_client(const replication::client_config& config, std::uint64_t seed);
  /// Open calls end without a call of their handlers.
  ~chain_client() override;

  /// Reads an object, like `replication::client::async_read`.
  void read(const bytes& key, time_point now, network_effects& out, handler<replication::read_result> done,
            const replication::consistency& level = replication::strong, const replication::read_options& options = {});
  /// For example `write(replication::write::put(key, value, replication::condition::is(version)), …)`.
  void write(const replication::write& what, time_point now, network_effects& out,
             handler<replication::write_result> done, duration timeout = replication::default_timeout);
  /// Applies a transaction, like `replication::object_operations::async_transact`.
  void execute(const replication::transaction& what, time_point now, network_effects& out,
               handler<replication::transaction_result> done, duration timeout = replication::default_timeout);

  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void link(const connection& which, link_state state, time_point now, network_effects& out) override;
  void transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override;

private:
  struct inside;
  std::unique_ptr<inside> inside_;
};

}  // namespace artillery::sim

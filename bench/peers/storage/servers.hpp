#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agents.hpp"
#include "artillery/clock.hpp"
#include "child.hpp"
#include "place.hpp"
#include "writer.hpp"

namespace peers::storage {

/// How long servers may take until they serve.
inline constexpr artillery::duration start_limit = std::chrono::seconds{60};

/// The servers of one product, each with a directory of its own.
class servers {
public:
  servers() = default;
  servers(const servers&) = delete;
  servers& operator=(const servers&) = delete;
  virtual ~servers() = default;

  /// Returns a function that makes clients. Call it again for each load, since it looks where the writes go at present.
  [[nodiscard]] virtual writer_maker clients() const = 0;
  [[nodiscard]] virtual std::vector<pid_t> processes() const = 0;
  [[nodiscard]] virtual std::vector<std::string> directories() const = 0;
};

/// Servers that load their data again when they are restarted.
class restartable_servers : public servers {
public:
  /// Kills the servers, starts them again, and returns the time until they serve.
  [[nodiscard]] virtual artillery::duration restart() = 0;
  /// Waits until no server rewrites its log.
  virtual void wait_until_at_rest() const = 0;
};

/// A chain of agents that keep their data on disk.
class artillery_servers final : public restartable_servers {
public:
  artillery_servers(const place& at, const program& build, std::size_t count, const payload& what);
  [[nodiscard]] writer_maker clients() const override;
  [[nodiscard]] std::vector<pid_t> processes() const override;
  [[nodiscard]] std::vector<std::string> directories() const override;
  [[nodiscard]] artillery::duration restart() override;
  void wait_until_at_rest() const override;
  /// Whether a replica is copying its objects to its log.
  [[nodiscard]] bool is_copying() const;

private:
  void wait_for_chain(artillery::time_point since);

  int interrupt_;
  std::string cluster_;
  std::string directory_;
  payload what_;
  mutable demo::agents agents_;
};

/// A master and its replicas, of Valkey or Redis. If they are durable, each of them syncs each write.
class redis_servers final : public restartable_servers {
public:
  redis_servers(const place& at, std::size_t count, const payload& what, bool is_durable = true);
  [[nodiscard]] writer_maker clients() const override;
  [[nodiscard]] std::vector<pid_t> processes() const override;
  [[nodiscard]] std::vector<std::string> directories() const override;
  [[nodiscard]] artillery::duration restart() override;
  void wait_until_at_rest() const override;
  /// The port of the master. Those of the replicas follow it.
  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

private:
  void start();
  void wait_until_loaded() const;

  std::uint16_t port_;
  int interrupt_;
  std::string remarks_;
  std::vector<std::string> directories_;
  payload what_;
  std::vector<std::vector<std::string>> words_;
  std::vector<std::unique_ptr<demo::child>> processes_;
};

/// Members of a cluster of etcd. Clients connect to the leader.
class etcd_servers final : public servers {
public:
  etcd_servers(const place& at, std::size_t count, const payload& what, bool is_durable = true);
  /// Like `clients`, but each of their requests is a linearizable read.
  [[nodiscard]] writer_maker readers() const;
  [[nodiscard]] writer_maker clients() const override;
  [[nodiscard]] std::vector<pid_t> processes() const override;
  [[nodiscard]] std::vector<std::string> directories() const override;
  /// Returns the leader's port for clients, once all members serve.
  [[nodiscard]] std::uint16_t leader() const;
  /// Returns each member's port for clients.
  [[nodiscard]] std::vector<std::uint16_t> ports() const;

private:
  int interrupt_;
  std::string program_;
  std::string remarks_;
  std::vector<std::string> directories_;
  payload what_;
  std::vector<std::unique_ptr<demo::child>> processes_;
};

}  // namespace peers::storage

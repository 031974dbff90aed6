#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "artillery/replication/types.hpp"
#include "child.hpp"

/// Checks of the data model with real processes.
namespace endurance::model {

inline constexpr const char* cluster_name = "model";

/// The commands of all replicas. `move` takes the first object of `k/` away, returns its value, and leaves its argument
/// under `moved`.
[[nodiscard]] artillery::replication::command_map commands();

/// Runs a node in this process until it is killed. `words`: its directory, the size of the chain, and its seeds.
[[nodiscard]] int run_replica(const std::vector<std::string>& words);

/// What a node has last reported.
struct replica_report {
  std::string membership{};
  std::string replication{};
  std::uint64_t epoch = 0;
  std::size_t replicas = 0;  ///< in its view
  std::size_t place = 0;     ///< in its view, from 1 for the head; 0 if it is no replica
  std::size_t watches = 0;
};

/// A child process that runs `run_replica`. The destructor ends it with SIGKILL.
class replica_process {
public:
  replica_process(const std::string& directory, std::size_t expect, const std::vector<std::string>& seeds);

  /// Throws std::runtime_error if the process has ended.
  [[nodiscard]] const replica_report& report();
  /// The most resident memory that the process has had so far.
  [[nodiscard]] double peak_mebibytes() const;

private:
  std::string log_;
  demo::child process_;
  replica_report report_;
};

[[nodiscard]] artillery::replication::client_config client_of(const std::vector<std::string>& replicas);

/// Runs `io` until `is_reached` returns true. Throws std::runtime_error with `what` if that takes a minute.
void run_until(asio::io_context& io, const std::string& what, const std::function<bool()>& is_reached);

/// Throws std::system_error with `what` if there is an error.
void require_success(std::error_code error, const char* what);

}  // namespace endurance::model

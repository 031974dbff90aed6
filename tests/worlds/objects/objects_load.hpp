#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/protocols/chain_client.hpp"
#include "worlds/objects/objects_calls.hpp"
#include "worlds/objects/objects_watchers.hpp"

namespace artillery::sim {

/// Clients that send drawn calls, each with a pipeline, and the history of these calls and of the watches. Calls are
/// numbered in blocks, as in `chain_load`.
class objects_load {
public:
  objects_load(world& in, const chain_swarm& swarm, const objects_mix& mix, const run_options& options,
               std::uint64_t first_block, std::uint64_t seed);

  void begin(const std::vector<host>& clients);
  [[nodiscard]] std::unique_ptr<client_program> client(std::uint64_t seed, client_program::ended on_end);
  void client_crashed(std::size_t index);
  /// Sends one more call from the first client, after the others have ended.
  void send_last(drawn_call what);

  /// Whether all calls were sent and answered.
  [[nodiscard]] bool ended() const;
  /// A call that was answered twice, or with an error that no user of this run can cause.
  [[nodiscard]] const std::optional<std::string>& fault() const noexcept { return fault_ ? fault_ : watchers_.fault(); }
  [[nodiscard]] std::uint64_t blocks() const noexcept;
  [[nodiscard]] objects_history& seen() noexcept { return seen_; }
  [[nodiscard]] const objects_history& seen() const noexcept { return seen_; }
  [[nodiscard]] objects_watchers& watchers() noexcept { return watchers_; }
  [[nodiscard]] const objects_watchers& watchers() const noexcept { return watchers_; }

private:
  struct user {
    detail::random pace{0};
    std::uint64_t seed = 0;
    host at = 0;
    std::uint32_t issued = 0;
    std::uint32_t open = 0;  // issued, and not answered yet
    std::uint32_t lives = 1;
    bool waits = false;  // for an answer, before it issues more
  };
  struct open_call {
    std::size_t user = 0;
    std::optional<replication::write_plan> plan{};
  };

  void tick(std::size_t index);
  void issue(std::size_t index, std::optional<drawn_call> given);
  void send(std::size_t index, drawn_call what, detail::random& random, client_program& client, time_point now,
            network_effects& out);
  void send_read(objects_call& read, std::optional<time_point> deadline, detail::random& random, client_program& client,
                 time_point now, network_effects& out);
  /// Returns the call if it has a result.
  objects_call* complete(replication::request_id request, std::error_code error);
  void query_answered(replication::request_id request, std::error_code error, const replication::query_result& result);
  void write_answered(replication::request_id request, std::error_code error, const replication::write_result& result);
  void plan_answered(replication::request_id request, const replication::write_result& result, const bytes& encoded);
  [[nodiscard]] std::uint32_t operations() const noexcept;

  world& world_;
  const chain_swarm& swarm_;
  bool has_full_disks_;
  const run_options& options_;
  std::uint64_t first_block_;
  std::vector<user> users_;
  objects_history seen_;
  call_drawer drawer_;
  objects_watchers watchers_;
  std::map<replication::request_id, open_call> open_;  // by the call's place in the history
  std::optional<std::string> fault_;
};

}  // namespace artillery::sim

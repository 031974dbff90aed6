#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <system_error>

#include "base/assert.hpp"
#include "replication/core.hpp"

namespace artillery::sim {

/// Checks that a replica's flush has skipped only work that would have had no effect (see `upkeep_flags`).
class upkeep_check final : public replication::core_effects {
public:
  /// Call it after a flush, with the same time and stores.
  static void run(replication::core& replica, const replication::step_context& flushed) {
    if (!replica.skips_upkeep()) return;
    const std::optional<time_point> deadline = replica.next_deadline();
    upkeep_check effects;
    replica.force_upkeep({flushed.now, flushed.objects, effects, flushed.for_new_writes, flushed.direct});
    ARTILLERY_INVARIANT(replica.skips_upkeep());
    ARTILLERY_INVARIANT(replica.next_deadline() == deadline);
  }

private:
  [[noreturn]] static void fail() { detail::break_invariant("skipped upkeep has no effect", __FILE__, __LINE__); }

  using network_effects::send;
  void send(const connection& /*to*/, bytes_view /*header*/, std::span<const bytes> /*body*/) override { fail(); }
  void open(std::uint64_t /*number*/, const endpoint& /*to*/) override { fail(); }
  void close(std::uint64_t /*number*/) override { fail(); }
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override { fail(); }
  void deliver(replication::event /*what*/) override { fail(); }
  void answer(replication::request_id /*request*/, std::error_code /*error*/,
              const replication::read_result& /*result*/) override {
    fail();
  }
  void changed(replication::request_id /*request*/, std::error_code /*error*/) override { fail(); }
  void ask(const replication::authority_question& /*question*/) override { fail(); }
  void keep(const replication::kept_item& /*what*/) override { fail(); }
  void measure_disk() override { fail(); }
  void copy(const replication::copy_request& /*what*/) override { fail(); }
  void warn(const std::string& /*text*/) override { fail(); }
  time_point sample_clock() override { fail(); }
};

}  // namespace artillery::sim

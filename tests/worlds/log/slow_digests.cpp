#include "worlds/log/slow_digests.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "worlds/nodes/simulated_modules.hpp"

namespace artillery::sim {

slow_digests::slow_digests(const world& where, simulated_modules& modules, const machine& on, log_checks& checks,
                           std::function<void(const log_input&)> deliver)
    : world_{where}, modules_{modules}, on_{on}, checks_{checks}, deliver_{std::move(deliver)} {}

void slow_digests::on_job(logs::machine_job::kind what) {
  using kind = logs::machine_job::kind;
  const bool must_wait = what == kind::digest || what == kind::load_snapshot || what == kind::recover;
  if (is_running() && (must_wait || !on_.log.resumes_digests))
    checks_.fail(on_, "makes a call that must wait for the running digest");
  if (what != kind::digest) return;
  began_at_ = world_.now();
  is_cancelled_ = false;
}

void slow_digests::finish(const logs::machine_result& result) {
  constexpr duration progress_interval = std::chrono::milliseconds{100};
  const duration took = world_.now() - began_at_.value_or(world_.now());
  const bool reports = on_.log.digest_reports_progress && !on_.ailments.hangs;
  const bool throws = (reports && is_cancelled_) || (on_.log.resumes_digests && on_.ailments.throws);
  if (on_.ailments.hangs || (took < on_.log.digest_takes && !throws)) {
    if (reports)
      deliver_([&](logs::log_core& core, const logs::log_context& at) { core.machine_progressed(result.of, at.now); });
    return modules_.schedule(world_.now() + progress_interval, [this, result] { finish(result); });
  }
  began_at_.reset();
  total_ += took;
  longest_ = std::max(longest_, took);
  const logs::machine_result failure{result.of, errc::machine_failed, "digest threw an exception: simulated fault"};
  deliver_([&](logs::log_core& core, const logs::log_context& at) { core.finished(throws ? failure : result, at); });
}

}  // namespace artillery::sim

#include "worlds/log/digest_trial.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace artillery::sim {

void digest_trial::draw_settings() const {
  detail::random random{world_.seed_for("digests")};
  if (!random.chance(1, 3)) return;
  const bool do_all_resume = random.chance(2, 3);
  for (machine* each : machines_) {
    each->log.resumes_digests = do_all_resume || random.chance(1, 2);
    each->log.digest_reports_progress = random.chance(1, 2);
    each->log.digest_takes = std::chrono::milliseconds{random.between(200, do_all_resume ? 900 : 1300)};
  }
}

bool digest_trial::applies() const {
  const auto is_fit = [this](const machine* each) {
    const log_settings& has = each->log;
    return has.kind != log_kind::alone && has.has_digest && has.resumes_digests &&
           has.digest_version == machines_.front()->log.digest_version && log_status_at(each).others.size() >= 2 &&
           log_at(*each)->workers().state().flaw == 0;
  };
  return std::ranges::all_of(machines_, is_fit) && cost() <= std::chrono::milliseconds{1100};  // none has hung
}

duration digest_trial::cost() const {
  duration most{};
  for (const machine* each : machines_)
    most = std::max({most, each->log.digest_takes, log_at(*each)->workers().digests().longest()});
  return most;
}

void digest_trial::load() {
  const machine& writer = *machines_.front();
  // Groups seldom end at a multiple, where an idle node would join the digest of another one.
  constexpr int groups = 3;
  for (int group = 0; group < groups; ++group) {
    for (std::uint64_t i = 0; i <= 2 * writer.log.config.digest_interval / groups; ++i) users_.submit(writer, 0);
    world_.run_for(cost() / groups);
  }
}

void digest_trial::run() {
  constexpr int rounds = 16;
  machine& last = *machines_.back();
  const slow_digests& digests = log_at(last)->workers().digests();
  const duration before = digests.total();
  for (int round = 0; round < rounds; ++round) load();
  if (digests.total() - before > 5 * digests.longest()) checks_.fail(last, "hashes most of the time");
  last.ailments.diverges = true;
  const auto serves = [&] { return log_status_at(&last).state != replication::machine_state::failed; };
  // Two nodes may choose levels that differ by one.
  for (int round = 0; round < 4 * rounds && serves(); ++round) load();
  if (serves()) checks_.fail(last, "has diverged, but is not outvoted under load");
}

}  // namespace artillery::sim

#include "worlds/log/transfer_trial.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "worlds/log/follower_checks.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

void draw_transfers(std::uint64_t seed, std::vector<log_settings>& all) {
  detail::random random = detail::random{seed}.fork("transfers");
  if (!random.chance(1, 3)) return;
  for (log_settings& each : all) {
    each.snapshot_padding = 3 * each.config.memory_bytes;
    if (random.chance(2, 3)) each.config.snapshot_bytes_per_second = random.between(2, 8) * each.config.memory_bytes;
  }
}

bool transfer_trial::run_by_seed() {
  detail::random random{world_.seed_for("transfer")};
  const auto fits = [](const machine* each) {
    return each->log.kind != log_kind::alone && each->has_directory() &&
           (is_follower(each) || each->config.store_objects);
  };
  const std::size_t copies = machines_.size() - static_cast<std::size_t>(std::ranges::count_if(machines_, is_follower));
  if (copies < 3 || !std::ranges::all_of(machines_, fits) || !random.chance(2, 3)) return false;
  machine& receiver = *machines_[static_cast<std::size_t>(random.below(machines_.size()))];
  if (log_status_at(&receiver).others.size() < 2) return false;
  run(receiver, static_cast<transfer_fault>(random.below(transfer_faults)));
  return true;
}

void transfer_trial::run(machine& receiver, transfer_fault fault) {
  log_checks& checks = cluster_.checks_of_log();
  for (machine* each : machines_) {
    if (fault == transfer_fault::slow_writer) each->ailments = {.snapshot_takes = 12s, .snapshot_progresses = true};
  }
  if (!prepare(receiver)) {
    for (machine* each : machines_) each->ailments = {};
    return;
  }
  cluster_.note("transfers_disturbed", receiver);
  world_.note("kind of transfer fault", static_cast<std::uint64_t>(fault));
  cluster_.kill(receiver, false);
  receiver.directory.entries = {.is_damaged = true};
  receiver.log.adopts = false;
  sent_before_ = checks.transfers().sent();
  const std::uint64_t written_before = written_on_disks();
  if (fault == transfer_fault::full_receiver)
    receiver.directory.entries.files.set_capacity(receiver.log.snapshot_padding / 2);
  cluster_.start(receiver);
  if (fault == transfer_fault::full_receiver) {
    await([&] { return log_status_at(&receiver).problem.find("cannot be stored") != std::string::npos; });
    world_.run_for(1s);
    sent_before_ = checks.transfers().sent();
    world_.run_for(35s);
    if (checks.transfers().sent() != sent_before_) checks.fail(receiver, "asks for snapshots that it cannot store");
    receiver.directory.entries.files.set_capacity(std::nullopt);
  }
  if (!await_most(receiver)) return checks.fail(receiver, "gets no snapshot: " + log_status_at(&receiver).problem);
  if (fault == transfer_fault::slow_writer &&
      world_.run_until([&] { return written_on_disks() > written_before + 1; }, 12s))
    checks.fail(receiver, "has made several nodes write a snapshot");
  for (machine* each : machines_) each->ailments = {};
  interrupt(receiver, cluster_.machines().at(checks.transfers().last_donor()), fault);
  if (!await([&] { return log_status_at(&receiver).snapshots_loaded != 0; }))
    return checks.fail(receiver, "does not resume its transfer: " + log_status_at(&receiver).problem);
  const std::uint64_t sent = checks.transfers().sent() - sent_before_;
  const std::uint64_t size = checks.transfers().last_size();
  if (sent > size + size / 4)
    checks.fail(receiver, "was sent " + std::to_string(sent) + " bytes for a snapshot of " + std::to_string(size));
}

/// Returns whether a new node now needs a large snapshot.
bool transfer_trial::prepare(const machine& writer) {
  for (machine* each : machines_) each->log.snapshot_padding = 16 * each->log.config.memory_bytes;
  const log_users::outcome entry = users_.submit(writer);
  world_.run_for(2s);
  if (!*entry || (*entry)->error) return false;
  std::vector<log_users::outcome> calls;
  for (const machine* each : machines_) calls.push_back(users_.snapshot(*each));
  if (writer.ailments.snapshot_progresses) world_.run_for(writer.ailments.snapshot_takes - 1s);
  if (log_status_at(&writer).problem.find("snapshot_timeout") != std::string::npos)
    cluster_.checks_of_log().fail(writer, "reports a snapshot as stuck that makes progress");
  if (!await([&] { return std::ranges::all_of(calls, [](const auto& each) { return *each && !(*each)->error; }); }))
    cluster_.checks_of_log().fail(writer, "or of another node writes no snapshot on request");
  world_.run_for(writer.log.config.snapshot_timeout + 1s);  // those of state machines on disk expire
  // L8: a flaw may have shown only now. Nodes that dispute their states supply no snapshot.
  return std::ranges::all_of(machines_, [](const machine* each) {
    const auto status = log_status_at(each);
    return status.first > 1 && status.diverged_at == 0;
  });
}

bool transfer_trial::await_most(const machine& receiver) {
  const transfer_checks& counts = cluster_.checks_of_log().transfers();
  return await([&] { return counts.sent() - sent_before_ > receiver.log.snapshot_padding * 2 / 3; });
}

void transfer_trial::interrupt(machine& receiver, machine& donor, transfer_fault fault) {
  constexpr duration outage = 12s;
  switch (fault) {
    case transfer_fault::slow_writer:
    case transfer_fault::full_receiver: return;
    case transfer_fault::broken_link:
      cluster_.partition({receiver.index});
      world_.run_for(outage);
      return cluster_.heal();
    case transfer_fault::restarted_receiver:
    case transfer_fault::restarted_donor: {
      machine& ended = fault == transfer_fault::restarted_donor ? donor : receiver;
      cluster_.kill(ended, true);
      world_.run_for(outage / 2);
      users_.submit(&ended == &donor ? receiver : donor);
      world_.run_for(outage / 2);
      const bool moves = &ended == &donor && draws_new_address(receiver);
      if (moves) donor.address = static_cast<std::uint8_t>((donor.address + 1) % machine::addresses);
      cluster_.start(ended);
      if (&ended == &receiver) return;
      // A streamed snapshot ends with its process, so nothing can be resumed.
      if (donor.log.is_database && donor.log.streams) sent_before_ = cluster_.checks_of_log().transfers().sent();
      if (moves) return;
      // A newer snapshot is requested before the receiver makes contact.
      receiver.process->modules().pause();
      world_.run_for(3s);
      users_.snapshot(donor);
      world_.run_for(1s);
      return receiver.process->modules().resume();
    }
    case transfer_fault::paused_receiver:
    case transfer_fault::newer_snapshot:
      receiver.process->modules().pause();
      world_.run_for(outage / 2);
      users_.submit(donor);
      world_.run_for(outage / 4);
      if (fault == transfer_fault::newer_snapshot) users_.snapshot(donor);
      world_.run_for(outage / 4);
      return receiver.process->modules().resume();
  }
}

/// Spares hear only from replicas. So a receiver without a replica may never learn the new address of its donor.
bool transfer_trial::draws_new_address(const machine& receiver) const {
  const auto is_receiver = [&](const replication::member& each) { return each.id.node == receiver.directory.id; };
  return std::ranges::any_of(cluster_.checks().newest_view().replicas, is_receiver) &&
         detail::random{world_.seed_for("address of the donor")}.chance(1, 2);
}

bool transfer_trial::await(const std::function<bool()>& done) {
  for (const time_point end = world_.now() + 90s; world_.now() < end && !done();) world_.run_for(5ms);
  return done();
}

std::uint64_t transfer_trial::written_on_disks() const {
  std::uint64_t sum = 0;
  for (const machine* each : machines_) {
    if (each->log.kind == log_kind::on_disk) sum += log_status_at(each).snapshots_written;
  }
  return sum;
}

}  // namespace artillery::sim

#include "replication/chain/space_policy.hpp"

#include <algorithm>
#include <bit>
#include <chrono>

#include "replication/model/reserved.hpp"
#include "replication/views/checkpoint.hpp"
#include "replication/views/next_view.hpp"
#include "replication/views/repair.hpp"

namespace artillery::replication {

namespace {

constexpr duration measuring_interval = std::chrono::seconds{1};

bool adds_data(const object_effect& effect) noexcept {
  return effect.what == object_effect::kind::put && is_data(effect.key.text());
}

/// Whether so many replicas have ample space that the chain can go on without the full ones.
bool can_spare_full(const space_report& all, const replica_step& step) noexcept {
  const std::size_t replicas = step.place.view().replicas.size();
  return step.place.follows_views() && replicas > all.tight && are_enough_copies(replicas - all.tight, step.config);
}

}  // namespace

void space_policy::begin_epoch(const placement& place) noexcept {
  drops_at_.reset();
  if (!place.is_replica()) return;
  demand_ = {};
  has_overflowed_ = false;
}

space_report space_policy::report(const persistence& own, const placement& place) noexcept {
  if (!own.disk().on_disk()) return {.tight = place.waits_for_disks() ? 1U : 0U};
  return {.room = std::bit_floor(std::min(own.space().room(), space_report::plenty)),
          .tight = own.space().is_tight() ? 1U : 0U,
          .full = own.space().is_full() ? place.self().node : node_id{}};
}

bool space_policy::lacks_space(const persistence& own, const placement& place,
                               const replica_config& config) const noexcept {
  // Only the next copy ends an overflow, and a complete chain sends none to a spare node.
  const view& chain = place.view();
  const bool is_spare =
      config.replicas_wanted != 0 && chain.replicas.size() >= config.replicas_wanted && chain.learners.empty();
  return own.space().is_full() ||
         (place.wants_feed() && ((has_overflowed_ && !is_spare) || !may_join(own, place, config)));
}

void space_policy::poll(const persistence& own, const replica_step& step) {
  if (!own.space().is_tight() && !lacks_space(own, step.place, step.config)) return measures_at_.reset();
  if (measures_at_ && step.now < *measures_at_) return;
  if (measures_at_) step.out.measure_disk();
  measures_at_ = step.now + measuring_interval;
}

reply_status space_policy::admit(const record& next, std::size_t in_flight, const rear_report& chain,
                                 const persistence& own, const replica_step& step) noexcept {
  if (std::none_of(next.effects.begin(), next.effects.end(), adds_data)) return reply_status::ok;
  if (!chain.space.full.is_none())
    return can_spare_full(chain.space, step) ? reply_status::busy : reply_status::disk_full;
  // The reports count only committed records. Each byte needs two, and the head's own report may be one batch old.
  if (4 * in_flight >= chain.space.room) return reply_status::busy;
  if (in_flight + next.weight() <= own.space().usage().free) return reply_status::ok;
  return in_flight != 0 || own.is_copying() ? reply_status::busy : reply_status::disk_full;
}

std::optional<view> space_policy::next_step(const rear_report& chain, const replica_step& step) {
  const bool have_all_reported = chain.effects_max != 0;
  if (chain.space.full.is_none() || !have_all_reported || !can_spare_full(chain.space, step)) {
    drops_at_.reset();
    return std::nullopt;
  }
  // Other disks may have become full at the same time. Wait for their reports.
  if (!drops_at_) drops_at_ = step.now + step.config.failed_after / 10;
  if (step.now < *drops_at_ || step.place.is_new_chain()) return std::nullopt;
  for (const member& each : step.place.view().replicas) {
    if (each.id.node == chain.space.full) return without(step.place.view(), {&each.id, 1}, step.place.tail_opened());
  }
  return std::nullopt;
}

std::optional<space_demand> space_policy::demand(const persistence& own, const ledger& data, const replica_step& step) {
  if (!(own.disk().on_disk() ? own.space().is_measured() : step.place.waits_for_disks())) return std::nullopt;
  const std::uint64_t in_engine = own.space().usage().engine.objects;
  const auto counted = in_engine != 0 ? in_engine : persistence::count(data, step).committed;
  return space_demand{counted ? std::max({*counted, own.space().data_bytes(), std::uint64_t{1}}) : 0,
                      own.space().is_tight()};
}

/// A node that is short of space joins only if the chain would keep it. Otherwise it would be dropped again and again.
bool space_policy::may_join(const persistence& own, const placement& place,
                            const replica_config& config) const noexcept {
  if (own.is_saving_engine()) return false;
  if (own.space().suits(data_to_hold(own))) return true;
  const bool is_needed = demand_.is_tight || place.view().replicas.size() < config.replicas_min;
  return is_needed && own.space().bears(data_to_hold(own));
}

void space_policy::begin_learning(std::uint64_t stream, const persistence& own, const replica_step& step) {
  if (!needs_checkpoint(own)) return;
  has_overflowed_ = false;
  // No tail has this position. The log stays until the checkpoint begins, as at any learner (R2, R15).
  constexpr version nowhere{0, std::uint64_t{1} << 62U};
  step.send(stream, learner_position{.last = nowhere});
}

bool space_policy::takes(std::size_t size, const persistence& own, const replica_step& step) noexcept {
  const disk_usage& usage = own.space().usage();
  if (own.disk().unwritten() + size > usage.free + usage.reserve / 2) has_overflowed_ = true;
  return !needs_checkpoint(own) && may_join(own, step.place, step.config);
}

void space_policy::hash(detail::state_hash& into, time_point now) const {
  into.add(measures_at_, now).add(drops_at_, now).add(demand_.data_bytes).add(demand_.is_tight).add(has_overflowed_);
}

std::uint64_t space_policy::data_to_hold(const persistence& own) const noexcept {
  const std::uint64_t in_engine = own.space().usage().engine.objects;
  const bool is_known = demand_.data_bytes != 0 && (!own.disk().has_engine() || in_engine != 0);
  return is_known ? std::min(demand_.data_bytes, disk_usage::unlimited / 4) : own.space().data_bytes() + in_engine;
}

bool space_policy::needs_checkpoint(const persistence& own) const noexcept {
  return has_overflowed_ || (own.space().is_full() && own.space().suits(data_to_hold(own)));
}

}  // namespace artillery::replication

#include "replication/chain/space_policy.hpp"

#include <algorithm>
#include <bit>
#include <chrono>

#include "artillery/replication/slots.hpp"
#include "replication/model/reserved.hpp"
#include "replication/views/eviction.hpp"

namespace artillery::replication {

namespace {

constexpr duration measuring_interval = std::chrono::seconds{1};

bool adds_data(const object_effect& effect) noexcept {
  return effect.what == object_effect::kind::put && is_data(effect.key.text());
}

/// Whether so many replicas have ample space that the chain can go on without the full ones.
bool can_spare_full(const space_report& all, const replica_step& step) noexcept {
  return step.place.follows_views() &&
         can_spare(eviction_reason::disk_full, space_policy::roomy_replicas(all, step.place), step.config);
}

}  // namespace

void space_policy::begin_epoch(const placement& place) noexcept {
  if (!place.is_replica()) return;
  demand_ = {};
  was_spared_ = false;
  had_copy_.reset();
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
  if (!chain.space.full.is_none()) {
    if (can_spare_full(chain.space, step)) return reply_status::busy;
    // No shard fails over without a write to the root. Its rows are few and small, so it uses the margin as deletes do.
    return step.config.chain == root_chain ? reply_status::ok : reply_status::disk_full;
  }
  // The reports count only committed records. Each byte needs two, and the head's own report may be one batch old.
  if (4 * in_flight >= chain.space.room) return reply_status::busy;
  return admit_to_margin(next, in_flight, own);
}

reply_status space_policy::admit_to_margin(const record& next, std::size_t in_flight, const persistence& own) noexcept {
  if (in_flight + next.weight() <= own.space().usage().free) return reply_status::ok;
  return in_flight != 0 || own.is_copying() ? reply_status::busy : reply_status::disk_full;
}

std::size_t space_policy::roomy_replicas(const space_report& all, const placement& place) noexcept {
  const std::size_t replicas = place.view().replicas.size();
  return replicas - std::min<std::size_t>(replicas, all.tight);
}

std::optional<space_demand> space_policy::demand(const hello& of, const persistence& own, const ledger& data,
                                                 const replica_step& step) {
  if (!(own.disk().on_disk() ? own.space().is_measured() : step.place.waits_for_disks())) return std::nullopt;
  const std::uint64_t in_engine = own.space().usage().engine.objects;
  const auto counted = in_engine != 0 ? in_engine : persistence::count(data, step).committed;
  const bool is_only_tight = !own.space().is_full() && of.speaks >= stream_version_with_tight_disks;
  const disk_level if_short = is_only_tight ? disk_level::tight : disk_level::full;
  return space_demand{counted ? std::max({*counted, own.space().data_bytes(), std::uint64_t{1}}) : 0,
                      own.space().is_tight() ? if_short : disk_level::ample};
}

void space_policy::note_demand(const welcome& of_tail) noexcept {
  demand_ = of_tail.space.value_or(space_demand{});
  if (of_tail.space && demand_.level == disk_level::ample && !mutant(mutation::readmits_full_disk)) was_spared_ = true;
}

/// A node that is short of space joins only if the chain would keep it. Otherwise it would be dropped again and again.
bool space_policy::may_join(const persistence& own, const placement& place,
                            const replica_config& config) const noexcept {
  if (own.is_saving_engine()) return false;
  if (is_guest(own)) return own.space().suits_new_copy(data_to_hold(own));
  if (own.space().suits(data_to_hold(own))) return true;
  // This disk is fuller than the others. It would stop the writes for which they still have room.
  if (was_spared_ && own.space().is_full() &&
      can_spare(eviction_reason::disk_full, place.view().replicas.size(), config))
    return false;
  if (!own.space().bears(data_to_hold(own))) return false;
  // The chain takes no writes anyway.
  if (demand_.level == disk_level::full || place.view().replicas.size() < config.replicas_min) return true;
  // A new copy must not stop the writes for which the others still have room.
  return demand_.level == disk_level::tight &&
         (had_copy(own) || own.space().takes_writes_with(data_to_hold(own)) || mutant(mutation::copies_ignore_room));
}

std::uint64_t space_policy::expected_data(const persistence& own, const replica_step& step) const noexcept {
  const bool shares_disk = own.space().usage().others.count != 0;
  return shares_disk && step.place.is_learner() && may_join(own, step.place, step.config) ? data_to_hold(own) : 0;
}

bool space_policy::begin_learning(const persistence& own) noexcept {
  const bool starts_over = needs_checkpoint(own);
  had_copy_ = had_copy(own);
  has_overflowed_ = false;
  return starts_over;
}

bool space_policy::takes(std::size_t size, const persistence& own, const replica_step& step) noexcept {
  const disk_usage& usage = own.space().usage();
  if (own.disk().unwritten() + size > usage.free + usage.reserve / 2) has_overflowed_ = true;
  return !needs_checkpoint(own) && may_join(own, step.place, step.config);
}

bool space_policy::abandons_copy(std::size_t size, const persistence& own) noexcept {
  // If the tail cannot tell the size of its data, only the copy shows that it does not fit.
  const std::uint64_t received = own.space().usage().log + own.disk().unwritten() + size;
  if (!is_guest(own) || own.space().suits_new_copy(demand_.data_bytes == 0 ? received : data_to_hold(own)))
    return false;
  has_overflowed_ = true;
  return true;
}

void space_policy::hash(detail::state_hash& into, time_point now) const {
  into.add(measures_at_, now).add(was_spared_).add(demand_.data_bytes).add(demand_.level).add(has_overflowed_);
  into.add(had_copy_.has_value()).add(had_copy_.value_or(false));
}

std::uint64_t space_policy::data_to_hold(const persistence& own) const noexcept {
  const std::uint64_t in_engine = own.space().usage().engine.objects;
  const bool is_known = demand_.data_bytes != 0 && (!own.disk().has_engine() || in_engine != 0);
  return is_known ? std::min(demand_.data_bytes, disk_usage::unlimited / 4) : own.space().data_bytes() + in_engine;
}

/// The state before the first feed counts: a checkpoint erases a copy, and a new one grows until it looks like an old
/// one.
bool space_policy::had_copy(const persistence& own) const noexcept {
  return had_copy_.value_or(own.space().holds_most_of(data_to_hold(own)));
}

/// Whether this is a new copy beside other chains. It must not stop their writes, however much its own chain needs it.
bool space_policy::is_guest(const persistence& own) const noexcept {
  return own.space().is_shared() && !had_copy(own) && !mutant(mutation::copies_ignore_room);
}

bool space_policy::needs_checkpoint(const persistence& own) const noexcept {
  return has_overflowed_ || (own.space().is_full() && own.space().suits(data_to_hold(own)));
}

}  // namespace artillery::replication

#include "membership/swim/local_member.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// Number of pings without an answer after which the other process counts as ended.
constexpr std::uint32_t rival_pings = 3;
/// Interval between pings to the other process while both run. Each answer is reported as a `conflict`.
constexpr duration rival_interval = std::chrono::seconds{5};

}  // namespace

void local_member::start(const config& settings, const endpoint& address) {
  ARTILLERY_INVARIANT(is_idle() && !address.is_none());
  facts_ = std::make_shared<const facts>(facts{.name = settings.name.empty() ? to_short_string(id_) : settings.name,
                                               .at = address,
                                               .tags = settings.tags,
                                               .version_newest = version_});
  enter(phase::running);
}

void local_member::begin_leave() {
  if (leave_reason_ && !leave_reason_->empty()) edit_facts().reason = *leave_reason_;
  enter(phase::leaving);
}

std::error_code local_member::require_running() const noexcept {
  if (is_running() && !leave_reason_) return {};
  return is_idle() ? errc::not_running : errc::has_left;
}

// ---- what it publishes ----

standing local_member::own_standing() const noexcept {
  const bool going = phase_ == phase::leaving || phase_ == phase::left;
  return {boot_, incarnation_, going ? member_state::left : member_state::alive};
}

standing local_member::known_standing() const noexcept {
  if (rival_ && rival_->runs) return {rival_->boot, rival_->incarnation, member_state::alive};
  return {boot_, incarnation_, member_state::alive};
}

claim local_member::own_claim() const {
  return {.about = id_,
          .boot = boot_,
          .incarnation = incarnation_,
          .state = own_standing().state,
          .accuser = {},
          .facts = facts_,
          .reason = facts_->reason};
}

member local_member::snapshot() const {
  member me{.id = id_,
            .name = {},
            .at = {},
            .boot = boot_,
            .incarnation = incarnation_,
            .state = own_standing().state,
            .tags = {}};
  if (facts_ == nullptr) return me;
  me.name = facts_->name;
  me.at = facts_->at;
  me.tags = facts_->tags;
  return me;
}

/// Replaces the facts by a copy, since claims share them.
facts& local_member::edit_facts() {
  const auto next = std::make_shared<facts>(*facts_);
  facts_ = next;
  return *next;
}

self_action local_member::set_tags(tag_map tags) {
  edit_facts().tags = std::move(tags);
  return next_incarnation();
}

self_action local_member::move_to(const endpoint& to) {
  edit_facts().at = to;
  return next_incarnation();
}

void local_member::renew_facts(std::uint64_t events_sent) {
  edit_facts().events_sent = events_sent;
  ++revision_;
}

// ---- refutation ----

bool local_member::is_forged(const claim& heard, std::uint64_t known_boot) const noexcept {
  if (mutant(mutation::believes_forgeries)) return false;
  const std::uint64_t known = std::max(known_boot, boot_);
  const bool far = heard.boot > known && heard.boot - known > boot_jump_max;
  return far || heard.boot == ~std::uint64_t{0} || heard.incarnation > incarnation_max;
}

local_member::reaction local_member::on_claim(const claim& heard, const config& settings, time_point now,
                                              counters& counted) {
  if (heard.boot < boot_) return {};  // about an earlier process
  if (is_forged(heard, boot_)) {
    ++counted.refused_forged;
    return {};
  }
  if (heard.boot > boot_) {
    ++counted.id_conflicts;
    return {.action = on_later_boot(heard, settings, now)};
  }
  const bool overrules =
      heard.incarnation > incarnation_ || (heard.incarnation == incarnation_ && heard.state != member_state::alive);
  if (!overrules) return {};
  if (is_leaving() && heard.incarnation == incarnation_) return {};  // `left` wins at the same incarnation
  if (mutant(mutation::no_refutation)) return {};
  ++counted.refutations;
  return {.action = overrule(heard.incarnation), .is_refutation = true};
}

/// Raises the own claim above `incarnation`.
self_action local_member::overrule(std::uint64_t incarnation) noexcept {
  if (incarnation >= incarnation_max) return continue_as(boot_ + 1, 0);
  incarnation_ = mutant(mutation::weak_refutation) ? incarnation : incarnation + 1;
  return self_action::publish;
}

self_action local_member::continue_as(std::uint64_t next_boot, std::uint64_t incarnation) noexcept {
  boot_ = next_boot;
  incarnation_ = incarnation;
  return self_action::publish_new_boot;
}

// ---- the rival ----

/// Another process was started later under the same id, or the claim is outdated or forged. A process at another
/// address stays the member if it answers. Otherwise its claim is overruled.
self_action local_member::on_later_boot(const claim& heard, const config& settings, time_point now) {
  if (!is_running()) return self_action::none;
  const bool is_alive = heard.state < member_state::failed;
  const bool is_elsewhere = heard.facts != nullptr && heard.facts->at != address();
  if (is_alive && rival_ && rival_->boot >= heard.boot) {
    if (is_elsewhere && rival_->boot == heard.boot) {
      rival_->incarnation = std::max(rival_->incarnation, heard.incarnation);
    }
    return self_action::none;
  }
  if (is_alive && is_elsewhere) {
    rival_ = rival{.boot = heard.boot, .incarnation = heard.incarnation, .address = heard.facts->at, .next_at = now};
    return expire(settings, now);
  }
  // Answer at most once per probe interval, so that others cannot cause claims without pause.
  if (!overruling_.try_start(now, settings.probe_interval)) return self_action::none;
  return overrule_process(heard.boot, heard.incarnation);
}

self_action local_member::expire(const config& settings, time_point now) noexcept {
  if (!rival_ || rival_->next_at > now) return self_action::none;
  if (!is_running()) {
    rival_.reset();
    return self_action::none;
  }
  if (rival_->unanswered >= rival_pings) return overrule_process(rival_->boot, rival_->incarnation);
  ++rival_->unanswered;
  rival_->next_at = now + settings.probe_timeout;
  return self_action::ping_rival;
}

void local_member::on_twin_ack(std::uint64_t twin_boot, time_point now) noexcept {
  if (!rival_ || rival_->boot != twin_boot) return;
  rival_->runs = true;
  rival_->unanswered = 0;
  rival_->next_at = now + rival_interval;
}

/// Raises the own claim above that of another process with this node's id.
self_action local_member::overrule_process(std::uint64_t other_boot, std::uint64_t incarnation) noexcept {
  rival_.reset();
  // All members must accept the claim, even those that did not receive the other one.
  const bool last = other_boot - boot_ == boot_jump_max && incarnation < incarnation_max;
  return last ? continue_as(other_boot, incarnation + 1) : continue_as(other_boot + 1, 0);
}

void local_member::hash(detail::state_hash& into, time_point now) const {
  into.add(phase_).add(boot_).add(incarnation_);
  if (facts_ != nullptr) into.add(std::string_view{facts_->name}).add(facts_->at).add(facts_->events_sent);
  overruling_.hash(into, now);
  into.add(has_rival());
  if (!rival_) return;
  into.add(rival_->boot).add(rival_->incarnation).add(rival_->address).add(rival_->next_at, now);
  into.add(rival_->unanswered).add(rival_->runs);
}

}  // namespace artillery::membership

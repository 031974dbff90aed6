// The settings of a chain's replicas: sent to neighbours and clients, compared, and applied where another replica has a
// smaller limit. See "Settings that differ" in docs/internals/replication.md.
#include <algorithm>

#include "base/assert.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

/// Number of differences that are remembered, so that each is reported once.
constexpr std::size_t differences_max = 64;
/// Number of links in a row that must end with the same record in flight before its size is taken for the reason.
constexpr std::uint32_t refusals_max = 5;

std::size_t largest_value(const record& of) noexcept {
  std::size_t most = 0;
  for (const object_effect& effect : of.effects) most = std::max(most, effect.value.size());
  return most;
}

}  // namespace

// --- sending settings ---

/// The smallest limit of this replica and all replicas behind it. The tail includes its learners, since it may append
/// them.
value_limit core::takes() const noexcept {
  value_limit smallest{config_.value_size_max, config_.self};
  if (has_successor()) return smaller_of(smallest, behind_.takes);
  for (const learner_feed& feed : feeds_) smallest = smaller_of(smallest, feed.takes);
  return smallest;
}

/// A replica takes every record that the chain has, whatever its own limit is. Refusing one would stop all writes.
std::size_t core::value_size_in_log_max() const noexcept {
  return mutant(mutation::refuses_larger_records) ? config_.value_size_max : value_size_limit;
}

void core::tell_settings(std::uint64_t stream, const step_context& at) {
  std::vector<std::uint64_t> tags;
  for (const auto& [name, value] : config_.tags) {
    if (tags.size() < settings_tags_max) tags.push_back(routing::tagged(name, value).tag());
  }
  encode(scratch_, epoch(),
         peer_settings{.value_size_max = config_.value_size_max,
                       .takes = takes(),
                       .results_per_session_max = config_.results_per_session_max,
                       .replicas_wanted = config_.replicas_wanted,
                       .replicas_min = config_.replicas_min,
                       .disks = disks_from_here(),
                       .effects_max = effects_taken(),
                       .tags = std::move(tags)});
  send(stream, at);
}

/// Sends the settings after a handshake. Links for queries to the tail are left out: their two ends may not be
/// neighbours, so there is nothing to compare.
void core::begin_settings(std::uint64_t stream, link_role role, std::uint8_t version, const step_context& at) {
  if (version >= stream_version_with_settings && role != link_role::reader) tell_settings(stream, at);
}

/// If what this replica reports has changed, sends it to the predecessor and the clients.
void core::spread_report(const step_context& at) {
  const rear_report now{takes(), disks_from_here(), effects_taken()};
  if (now == spread_) return;
  const bool concerns_clients = now.takes != spread_.takes || now.disks != spread_.disks;
  spread_ = now;
  for (const accepted_link& link : accepted_) {
    const bool has_use = link.key == predecessor_ || (link.role == link_role::client && concerns_clients);
    if (has_use && link.version >= stream_version_with_settings) tell_settings(link.key, at);
  }
}

void core::set_tags(std::map<std::string, std::string> tags, const step_context& at) {
  config_.tags = std::move(tags);
  for (const accepted_link& link : accepted_) {
    if (link.role == link_role::client && link.version >= stream_version_with_plans) tell_settings(link.key, at);
  }
}

// --- receiving settings ---

void core::handle_settings(const connection& from, const bytes& frame, const step_context& at) {
  const auto told = decode_settings(frame);
  if (!told) return malformed(from, at);
  if (from.outgoing()) {
    const bool is_successor = has_successor() && from.number == successor_.number();
    if (is_successor) behind_ = {told->takes, told->disks, told->effects_max};
    return compare(*told, is_successor ? view_.replicas[position_ + 1].id : view_.replicas.back().id, at);
  }
  const accepted_link* const peer = accepted_.find(from.number);
  if (peer == nullptr || peer->role == link_role::client) return;
  if (learner_feed* const feed = feed_of(peer->from); feed != nullptr && peer->role == link_role::learner) {
    feed->takes = told->takes;
  }
  compare(*told, peer->from, at);
}

void core::compare(const peer_settings& theirs, const replica_id& who, const step_context& at) {
  note_difference({"value_size_max", config_.value_size_max, theirs.value_size_max}, who, at);
  note_difference({"replicas_wanted", config_.replicas_wanted, theirs.replicas_wanted}, who, at);
  note_difference({"replicas_min", config_.replicas_min, theirs.replicas_min}, who, at);
}

/// Reports each difference only once, although links are opened again and views change.
void core::note_difference(const settings_difference& what, const replica_id& who, const step_context& at) {
  const auto known = std::find_if(differences_.begin(), differences_.end(), [&](const known_difference& each) {
    return each.who == who.node && each.what.setting == what.setting;
  });
  const bool is_known = known != differences_.end() && known->what == what;
  if (is_known) return;
  if (known != differences_.end()) differences_.erase(known);
  if (what.own == what.others || what.others == 0) return;
  if (differences_.size() == differences_max) differences_.erase(differences_.begin());
  differences_.push_back({what, who.node});
  at.out.deliver({.what = event::kind::settings_differ,
                  .epoch = epoch(),
                  .other = who,
                  .setting = what.setting,
                  .own = what.own,
                  .others = what.others});
}

/// A peer that opened a stream to a replica of another cluster has a wrong address or name. This answer reveals that.
void core::answer_other_cluster(const connection& from, const bytes& frame, const step_context& at) {
  note_difference({"cluster", cluster_, cluster_of(frame)}, {}, at);
  encode(scratch_, cluster_,
         welcome{.status = reply_status::not_serving,
                 .chain = config_.chain,
                 .epoch = 0,
                 .from = config_.self,
                 .last = {},
                 .commit = 0});
  add_cluster_name(scratch_, config_.cluster);
  send(from.number, at);
}

/// Releases before `settings` store nothing on disk.
void core::note_release(const replica_id& who, std::uint8_t speaks) {
  std::erase_if(without_storage_, [&](const replica_id& each) { return each.node == who.node; });
  if (speaks >= stream_version_with_settings) return;
  if (without_storage_.size() == view_replicas_max) without_storage_.erase(without_storage_.begin());
  without_storage_.push_back(who);
}

/// Whether this node cannot become a replica, since the chain waits for the disk of each.
bool core::cannot_store(const node_id& who) const noexcept {
  return waits_for_disks() && std::any_of(without_storage_.begin(), without_storage_.end(),
                                          [&](const replica_id& each) { return each.node == who; });
}

// --- values that a peer of an older release refuses ---

/// Such a peer ends the stream when it receives a value above its own limit. The first record that it lacks is then
/// sent alone, so that all records before it get through. If link after link ends with that record in flight, its size
/// is the reason.
void core::note_refusal(const welcome& peer, const step_context& at) {
  const bool was_sent = sent_ > peer.last.seq && peer.speaks < stream_version_with_settings;
  const bool stands_still = was_sent && refusal_.by == peer.from && refusal_.last == peer.last;
  refusal_ = {peer.from, peer.last, stands_still ? refusal_.times + 1 : 0};
  if (refusal_.times < refusals_max) return;
  if (follows_views()) note_failed(peer.from.node);
  if (refusal_.times > refusals_max) return;
  at.out.deliver({.what = event::kind::value_refused,
                  .epoch = epoch(),
                  .other = peer.from,
                  .own = largest_value(log_.at(peer.last.seq + 1).record)});
}

std::size_t core::records_at_once() const noexcept {
  return refusal_.times > 0 ? 1 : append_records_max;
}

/// Likewise for a learner. Synchronising it would fail again and again, so it is expelled and kept out, longer each
/// time.
void core::lose_learner(learner_feed& feed, std::uint8_t version, time_point now) {
  const bool was_fed = feed.parts_sent > feed.parts_taken || feed.sent > feed.position;
  const bool gets_on = feed.is_fed() && feed.position > feed.stood;
  const bool refuses = version < stream_version_with_settings && was_fed && !gets_on;
  feed.refusals = refuses ? feed.refusals + 1 : 0;
  feed.stood = feed.position;
  feed.lost(now);
  if (feed.refusals < refusals_max || feed.lags) return;
  feed.lags = true;
  ++counters_.learners_expelled;
}

void core::tell_refusals(const step_context& at) {
  for (learner_feed& feed : feeds_) {
    if (feed.refusals < refusals_max) continue;
    feed.refusals = 0;
    at.out.deliver({.what = event::kind::value_refused, .epoch = epoch(), .other = feed.id});
  }
}

}  // namespace artillery::replication

#include "replication/chain/settings_exchange.hpp"

#include <algorithm>
#include <utility>

#include "replication/mutant.hpp"
#include "replication/views/learner_feed.hpp"
#include "replication/wire/record_limits.hpp"

namespace artillery::replication {

namespace {

/// Number of differences that are remembered, so that each is reported once.
constexpr std::size_t differences_max = 64;

/// Returns the bits of the first `count` replicas of a view.
constexpr std::uint64_t first_replicas(std::size_t count) noexcept {
  static_assert(view_replicas_max <= 64);
  return count == 0 ? 0 : ~std::uint64_t{0} >> (64 - count);
}

}  // namespace

std::size_t value_size_in_log_max(const replica_config& config) noexcept {
  return mutant(mutation::refuses_larger_records) ? config.value_size_max : value_size_limit;
}

settings_exchange::settings_exchange(const replica_config& config, storage where)
    : value_size_max_{config.value_size_max},
      configured_replicas_{config.replicas_wanted},
      own_disk_{where == storage::memory ? disks_in_chain::none : disks_in_chain::some},
      disks_{where != storage::memory},
      spread_{{config.value_size_max, config.self}, own_disk_, effects_max} {}

void settings_exchange::begin_epoch() noexcept {
  behind_.disks = disks_in_chain::unknown;
  behind_.effects_max = 0;
  // Until the next report, assume that no replica has more space.
  behind_.space = {.room = behind_.space.room, .lacks_memory = behind_.space.lacks_memory};
  marks_above_ = {};
  marks_below_ = {};
  if (size_.serial != 0) has_sent_other_ = true;  // a new replica has not sent it to its clients yet
}

defect_marks settings_exchange::marks(const placement& place) const noexcept {
  if (!place.is_replica()) return {};
  return {marks_above_.damaged | (own_marks_.damaged << place.position()) | marks_below_.damaged,
          marks_above_.unfit | (own_marks_.unfit << place.position()) | marks_below_.unfit,
          marks_above_.backlogged | (own_marks_.backlogged << place.position()) | marks_below_.backlogged};
}

void settings_exchange::update_marks(defect_marks& known, const defect_marks& reported) noexcept {
  if (std::exchange(known, reported) != reported) has_new_marks_ = true;
}

rear_report settings_exchange::limits(const learner_feeds& feeds, const placement& place) const noexcept {
  rear_report least{{value_size_max_, place.self()}, disks_from_here(place), effects_max, own_space_};
  const auto include = [&least](const value_limit& takes, std::uint64_t effects, const node_id& who) {
    if (effects != 0 && effects < least.effects_max) least.older = who;
    least.takes = smaller_of(least.takes, takes);
    least.effects_max = std::min<std::uint64_t>(least.effects_max, effects);
  };
  if (place.has_successor()) {
    // An older release names no node.
    include(behind_.takes, behind_.effects_max, behind_.older.is_none() ? place.successor().id.node : behind_.older);
    least.space.include(behind_.space);
  } else {
    for (const learner_feed& feed : feeds) include(feed.takes, effects_of_version(feed.version), feed.id.node);
  }
  return least;
}

storage_mode settings_exchange::next_storage(const placement& place) const noexcept {
  const disks_in_chain all = place.is_head() ? disks_from_here(place) : disks_in_chain::unknown;
  if (all == disks_in_chain::unknown) return place.view().storage;
  if (all == disks_in_chain::none) return storage_mode::memory;
  const bool are_synced = place.is_new_chain() || (place.view().storage != storage_mode::memory && place.tail_opened());
  return are_synced ? storage_mode::disk : storage_mode::syncing;
}

bool settings_exchange::note_size(const chain_size& committed) {
  if (committed == size_) return false;
  size_ = committed;
  is_resized_ = has_sent_other_ = true;
  return true;
}

void settings_exchange::set_replicas_wanted(std::size_t count) noexcept {
  if (std::exchange(configured_replicas_, count) != count) is_resized_ = true;
}

std::size_t settings_exchange::replicas_wanted(const placement& place) const noexcept {
  return size_.serial != 0 && (place.is_replica() || place.is_passive()) ? size_.replicas : configured_replicas_;
}

bool settings_exchange::is_trimming(const placement& place) const noexcept {
  return size_.serial != 0 && !size_.is_trimmed && place.view().replicas.size() >= size_.replicas;
}

void settings_exchange::send_to(std::uint64_t stream, std::uint8_t speaks, const learner_feeds& feeds,
                                const replica_step& step) {
  if (speaks < stream_version_with_settings) return;
  const rear_report least = limits(feeds, step.place);
  if (least != spread_) has_sent_other_ = true;
  std::vector<std::uint64_t> tags;
  for (const auto& [name, value] : step.config.tags) {
    if (tags.size() < settings_tags_max) tags.push_back(routing::tagged(name, value).tag());
  }
  step.send(stream, peer_settings{.value_size_max = step.config.value_size_max,
                                  .takes = least.takes,
                                  .results_per_session_max = step.config.results_per_session_max,
                                  .replicas_wanted = is_resized_ ? 0 : step.config.replicas_wanted,
                                  .replicas_min = step.config.replicas_min,
                                  .disks = least.disks,
                                  .effects_max = least.effects_max,
                                  .tags = std::move(tags),
                                  .space = speaks >= stream_version_with_space ? least.space : space_report{},
                                  .older = speaks >= stream_version_with_log ? least.older : node_id{},
                                  .with_disk = disks_.bits(step.place),
                                  .marks = marks(step.place),
                                  .size = step.place.is_replica() ? size_ : chain_size{}});
}

void settings_exchange::spread(const link_table& links, const learner_feeds& feeds, const replica_step& step) {
  const rear_report now = limits(feeds, step.place);
  const bool has_new_marks = std::exchange(has_new_marks_, false);
  if (has_new_marks && step.place.has_successor() && links.successor().open())
    send_to(links.successor().number(), links.successor_speaks(), feeds, step);
  const bool has_sent_other = std::exchange(has_sent_other_, false);
  if (now == spread_ && !has_sent_other && !has_new_marks) return;
  const bool concerns_clients = has_sent_other || now.takes != spread_.takes || now.disks != spread_.disks;
  spread_ = now;
  for (const accepted_link& link : links.accepted()) {
    const bool has_use = link.key == links.predecessor() || (link.role == link_role::client && concerns_clients);
    if (has_use) send_to(link.key, link.version, feeds, step);
  }
}

void settings_exchange::spread_tags(const link_table& links, const learner_feeds& feeds, const replica_step& step) {
  for (const accepted_link& link : links.accepted()) {
    if (link.role == link_role::client && link.version >= stream_version_with_plans)
      send_to(link.key, link.version, feeds, step);
  }
}

void settings_exchange::receive(const connection& from, const peer_settings& answer, const link_table& links,
                                learner_feeds& feeds, const replica_step& step) {
  if (from.outgoing()) {
    const bool is_successor = step.place.has_successor() && from.number == links.successor().number();
    if (is_successor) {
      behind_ = {answer.takes, answer.disks, answer.effects_max, answer.space, answer.older};
      update_marks(marks_below_, answer.marks.only(~first_replicas(step.place.position() + 1)));
    }
    // A tail of an older release reports its disk only in `disks`.
    const bool tail_has_disk = step.place.is_learner() && answer.disks == disks_in_chain::some;
    const std::uint64_t of_tail = tail_has_disk ? std::uint64_t{1} << (step.place.view().replicas.size() - 1) : 0;
    disks_.add(answer.with_disk | of_tail, step.place);
    return compare(answer, is_successor ? step.place.successor().id : step.place.tail().id, step);
  }
  const accepted_link* const peer = links.find(from.number);
  if (peer == nullptr || peer->role == link_role::client) return;
  if (learner_feed* const feed = feeds.find(peer->from); feed != nullptr && peer->role == link_role::learner) {
    feed->takes = answer.takes;
  }
  if (peer->key == links.predecessor()) disks_.add(answer.with_disk, step.place);
  if (peer->key == links.predecessor() && step.place.is_replica())
    update_marks(marks_above_, answer.marks.only(first_replicas(step.place.position())));
  compare(answer, peer->from, step);
}

void settings_exchange::successor_welcomed(std::uint8_t speaks) noexcept {
  if (speaks < stream_version_with_settings) behind_ = {.takes = {}, .effects_max = effects_of_older_max};
}

void settings_exchange::note_difference(const settings_difference& what, const replica_id& who,
                                        const replica_step& step) {
  const auto known = std::find_if(differences_.begin(), differences_.end(), [&](const known_difference& each) {
    return each.who == who.node && each.what.setting == what.setting;
  });
  const bool is_known = known != differences_.end() && known->what == what;
  if (is_known) return;
  if (known != differences_.end()) differences_.erase(known);
  if (what.own == what.others || what.others == 0) return;
  if (differences_.size() == differences_max) differences_.erase(differences_.begin());
  differences_.push_back({what, who.node});
  step.out.deliver({.what = event::kind::settings_differ,
                    .epoch = step.place.epoch(),
                    .other = who,
                    .setting = what.setting,
                    .own = what.own,
                    .others = what.others});
}

void settings_exchange::answer_other_cluster(const connection& from, const bytes& frame, const replica_step& step) {
  note_difference({"cluster", step.cluster, cluster_of(frame)}, {}, step);
  encode(step.scratch, step.cluster,
         welcome{.status = reply_status::not_serving,
                 .chain = step.config.chain,
                 .epoch = 0,
                 .from = step.place.self(),
                 .last = {},
                 .commit = 0});
  add_cluster_name(step.scratch, step.config.cluster);
  step.send_encoded(from.number);
}

void settings_exchange::note_release(const replica_id& who, std::uint8_t speaks) {
  std::erase_if(without_storage_, [&](const replica_id& each) { return each.node == who.node; });
  if (speaks >= stream_version_with_settings) return;
  if (without_storage_.size() == view_replicas_max) without_storage_.erase(without_storage_.begin());
  without_storage_.push_back(who);
}

bool settings_exchange::cannot_store(const node_id& who, const placement& place) const noexcept {
  return place.waits_for_disks() && std::any_of(without_storage_.begin(), without_storage_.end(),
                                                [&](const replica_id& each) { return each.node == who; });
}

/// Whether this replica and all replicas behind it can keep the data on disks.
disks_in_chain settings_exchange::disks_from_here(const placement& place) const noexcept {
  if (!place.has_successor()) return own_disk_;
  return behind_.disks == disks_in_chain::unknown ? disks_in_chain::unknown : std::max(own_disk_, behind_.disks);
}

void settings_exchange::compare(const peer_settings& theirs, const replica_id& who, const replica_step& step) {
  note_difference({"value_size_max", step.config.value_size_max, theirs.value_size_max}, who, step);
  if (!is_resized_)
    note_difference({"replicas_wanted", step.config.replicas_wanted, theirs.replicas_wanted}, who, step);
  note_difference({"replicas_min", step.config.replicas_min, theirs.replicas_min}, who, step);
}

}  // namespace artillery::replication

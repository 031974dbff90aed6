#include "replication/core.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/codec/wire.hpp"
#include "replication/mutant.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {
namespace {

constexpr std::size_t cluster_name_max = 255;

std::string engine_alarm(const version& committed) {
  return "the engine of this replica holds committed data up to version " + std::to_string(committed.epoch) + "." +
         std::to_string(committed.seq) +
         " that the chain does not have. Nothing was erased, and the replica does not join. Stop the node, back up or "
         "move the engine's directory and the node's directory, then start it with empty ones";
}

}  // namespace

std::error_code core::check(const replica_config& config) noexcept {
  const bool sound =
      !config.cluster.empty() && config.cluster.size() <= cluster_name_max && !config.self.node.is_none() &&
      config.value_size_max > 0 && config.value_size_max <= value_size_limit && config.results_per_session_max > 0 &&
      config.sessions_max > 0 && config.waiting_reads_max > 0 && config.link_bytes_max > 0 &&
      config.answer_bytes_max > 0 && config.clients_max > 0 && config.silence_max > duration{0} &&
      config.client_silence_max > duration{0} && config.reconnect_min > duration{0} &&
      config.reconnect_max >= config.reconnect_min && config.stopped_after > duration{0} &&
      config.failed_after > duration{0} && config.authority_timeout > duration{0} && config.freeze_max > duration{0} &&
      config.readmit_min > duration{0} && config.readmit_max >= config.readmit_min && config.backlog_bytes_max > 0 &&
      config.watches_max > 0 && config.command_steps_max > 0;
  return sound ? std::error_code{} : make_error_code(errc::invalid_configuration);
}

core::core(const replica_config& config, detail::random random, storage where)
    : config_{config},
      cluster_{detail::cluster_tag(config.cluster)},
      random_{random},
      sessions_{random_.next(), config.sessions_max, config.results_per_session_max},
      dirty_{random_.next()},
      queries_{config.waiting_reads_max},
      lifetimes_{detail::random{random_}.next()},
      propose_pause_{detail::backoff_limits{config.reconnect_min, config.reconnect_max}},
      repair_{config.replicas_wanted, config.readmit_min, config.readmit_max},
      disk_{where},
      accepted_{random_.next()} {
  config_.silence_max = silence_allowed(config_.silence_max, config_.value_size_max);
  spread_ = {takes(), disks_from_here(), effects_taken()};
}

// --- positions ---

bool core::same_replica(const replica_id& a, const replica_id& b) const noexcept {
  if (mutant(mutation::no_fence)) return a.node == b.node;
  return a == b;
}

role core::role() const noexcept {
  if (position_ == nowhere) return is_learner() ? role::learner : role::none;
  if (view_.replicas.size() == 1) return role::single;
  if (is_head()) return role::head;
  return is_tail() ? role::tail : role::middle;
}

serving_state core::serving() const noexcept {
  return {.epoch = may_answer() ? view_.epoch : 0,
          .commit = commit_,
          .lease_until = lease_.until(),
          .drift_ppm = view_.drift_ppm,
          .strong_here = view_.reads == read_mode::apportioned || is_tail()};
}

tail_state core::tail() const noexcept {
  if (!is_tail()) return tail_state::none;
  if (opening_.is_frozen()) return tail_state::frozen;
  return opening_.is_open() ? tail_state::open : tail_state::waiting_for_leases;
}

replica_status core::status() const {
  replica_status now = {.chain = config_.chain,
                        .self = config_.self,
                        .epoch = epoch(),
                        .role = role(),
                        .last = log_.last_seq(),
                        .commit = commit_,
                        .dirty_objects = dirty_.size(),
                        .window_bytes = log_.weight(),
                        .sessions = sessions_.size(),
                        .stopped = stopped_,
                        .short_of_replicas = is_short_of_replicas(),
                        .successor_up = is_tail() || (has_successor() && successor_.open()),
                        .lease_until = lease_.until(),
                        .view = view_,
                        .tail = tail(),
                        .opens_at = opening_.opens_at(),
                        .learners = {},
                        .candidates = {},
                        .value_size_max = static_cast<std::size_t>(takes().size),
                        .value_size_set_by = takes().set_by,
                        .readmissions = repair_.readmissions(),
                        .restored = view_.epoch == 0 && is_epoch_of_restored(kept_epoch_) ? kept_epoch_ + 1 : 0};
  for (const learner_feed& feed : feeds_) {
    const std::uint64_t lag = feed.is_fed() ? log_.last_seq() - feed.position : 0;
    const bool is_reached = std::count(unreachable_.begin(), unreachable_.end(), feed.id.node) == 0;
    now.learners.push_back({feed.id, feed.stream != 0, feed.is_fed(), lag, feed.copied(), is_reached});
  }
  for (const candidate& each : candidates_) now.candidates.push_back(each.who);
  if (!is_whole_) now.objects_received = objects_received_;
  now.without_storage = without_storage_;
  now.watches = watches_.size();
  now.history_bytes = history_.weight();
  now.expiring_objects = lifetimes_.objects();
  now.client_sessions = lifetimes_.sessions();
  now.stored_epoch = kept_epoch_;
  now.last_epoch = log_.last().epoch;
  now.is_passive = passive_;
  now.authority_went_back = authority_went_back_;
  now.has_copy = is_whole_ && log_.last_seq() != 0 && read_back_ <= log_.last_seq();
  if (withholds_) now.alarms.push_back(engine_alarm(known_committed()));
  return now;
}

// --- frames ---

void core::receive(const connection& from, const bytes& frame, const step_context& at) {
  if (from.outgoing()) {
    outgoing_link* link = opened(from.number);
    if (link == nullptr) return;  // closed by this side: ignore frames that were still in flight
    link->heard(at.now);
    if (!link->open()) return welcomed(*link, from.certified, frame, at);
  } else if (accepted_link* peer = accepted_.find(from.number)) {
    peer->heard = true;
  } else {
    return greet(from, frame, at);
  }
  if (from.number == predecessor_) predecessor_heard_ = at.now;
  const auto header = decode_header(frame);
  if (!header) return malformed(from, at);
  dispatch_in_order(*header, from, frame, at);
}

void core::dispatch(const frame_header& header, const connection& from, const bytes& frame, const step_context& at) {
  switch (header.kind) {
    case frame_kind::read:
    case frame_kind::query: return handle_read(from, header, frame, at);
    case frame_kind::write: return handle_write(from, header, frame, at);
    case frame_kind::view_request: encode_view(scratch_, view_.epoch, view_); return send(from.number, at);
    case frame_kind::ping: encode_bare(scratch_, frame_kind::pong, epoch()); return send(from.number, at);
    case frame_kind::pong: return note_pong(from, at);
    case frame_kind::settings: return handle_settings(from, frame, at);
    default: break;
  }
  // R3. A link lives in one epoch only. So this peer breaks the protocol, or the frame is damaged.
  if (header.epoch != epoch() && !mutant(mutation::takes_other_epochs)) {
    ++counters_.refused_epoch;
    return drop(from, at);
  }
  switch (header.kind) {
    case frame_kind::append: return handle_append(from, frame, at);
    case frame_kind::ack: return handle_ack(from, frame, at);
    case frame_kind::watermark_query: return handle_watermark_query(from, frame, at);
    case frame_kind::watermark_reply: return handle_watermark_reply(from, frame, at);
    case frame_kind::checkpoint: return handle_checkpoint(from, frame, at);
    case frame_kind::position: return handle_position(from, frame, at);
    case frame_kind::committed: return handle_committed(from, frame, at);
    case frame_kind::lapsed: return handle_lapsed(from, at);
    case frame_kind::durable: return handle_durable(from, frame, at);
    case frame_kind::write_reply: return handle_forwarded_reply(from, frame, at);
    default: return malformed(from, at);  // a frame that only clients receive
  }
}

/// An answer to a probe proves that the link works in both directions.
void core::note_pong(const connection& from, const step_context& at) {
  if (const accepted_link* const accepted = accepted_.find(from.number)) {
    if (accepted->role != link_role::client) note_answer_of(accepted->from.node, at.now);
  } else if (has_successor()) {
    const member& which = from.number == successor_.number() ? view_.replicas[position_ + 1] : view_.replicas.back();
    note_answer_of(which.id.node, at.now);
  }
  if (seeks_live_peer_since_ && position_ != nowhere && has_live_peer(at)) {
    seeks_live_peer_since_.reset();
    at.out.deliver({event::kind::replaced, view_.epoch, {}});
  }
}

/// Handles a process that knows this view, is not in it, and asks for a copy.
void core::meet_newcomer(const hello& peer, const step_context& at) {
  if (!managed_) return;
  const bool is_earlier = peer.former != 0 && former_ == 0;
  if (peer.from.node == config_.self.node && peer.from.incarnation > config_.self.incarnation && !is_earlier) {
    // Another process has this node's id. The later one stays, unless the data would be lost with the earlier one.
    if (position_ == nowhere || has_live_peer(at) || mutant(mutation::last_copy_gives_way)) {
      at.out.deliver({event::kind::replaced, view_.epoch, {}});
    } else if (!std::exchange(told_contested_, true)) {
      at.out.deliver({event::kind::node_id_contested, view_.epoch, peer.from});
    }
    return;
  }
  if (position_ == nowhere) return;
  note_newcomer(peer, at.now);
  if (peer.epoch != view_.epoch) return;
  if (is_tail()) return note_candidate(peer, at.now);
  // The view lists the node of the peer under the name of an earlier process, which has ended.
  const auto is_former = [&](const member& m) {
    return m.id.node == peer.from.node && m.id.incarnation < peer.from.incarnation && peer.former == 0;
  };
  const bool is_listed = std::any_of(view_.replicas.begin(), view_.replicas.end(), is_former);
  if (is_listed && follows_views()) note_failed(peer.from.node);
}

/// Returns why a peer's hello is refused, if it is.
std::optional<reply_status> core::objection_to(const hello& peer, const step_context& at) {
  if (peer.chain == config_.chain && peer.role == link_role::restarted && passive_ && !removed_) {
    heard_of(peer.epoch, at);
    election_.greeted(peer);
    if (election_.is_urgent()) to_tail_.hurry(at.now);
    return reply_status::unsettled;
  }
  // A node that is in no view can still send clients the view in force.
  const bool knows_a_view = position_ != nowhere || (managed_ && view_.epoch != 0);
  if (peer.chain != config_.chain || !knows_a_view) return reply_status::not_serving;
  if (peer.role == link_role::client) {
    if (clients_ >= config_.clients_max && !mutant(mutation::no_client_limit)) return reply_status::busy;
    return std::nullopt;
  }
  if (peer.epoch > view_.epoch) heard_of(peer.epoch, at);
  if (peer.role == link_role::restarted) {
    const bool is_known = replication::is_replica(view_, peer.from) || replication::is_learner(view_, peer.from);
    if (is_known && position_ != nowhere && follows_views()) note_failed(peer.from.node);
    return reply_status::not_serving;
  }
  note_former_name(peer, at);
  const bool other_epoch = peer.epoch != view_.epoch && !mutant(mutation::takes_other_epochs);
  // A peer that knows this view and is not in it was in none before under this name: dropped names are not reused.
  const bool is_stranger = peer.role == link_role::learner && !replication::is_learner(view_, peer.from);
  const bool wants_in = is_stranger && !peer.at.is_none();
  if (peer.from.node != config_.self.node) note_answer_of(peer.from.node, at.now);
  if (wants_in) meet_newcomer(peer, at);
  if (other_epoch) return peer.epoch < view_.epoch ? reply_status::stale_epoch : reply_status::not_serving;
  const auto is_peer = [&](const replication::member& m) { return same_replica(m.id, peer.from); };
  bool expected = false;
  switch (peer.role) {
    case link_role::predecessor: expected = has_predecessor() && is_peer(view_.replicas[position_ - 1]); break;
    case link_role::reader:
      expected = !passive_ && std::any_of(view_.replicas.begin(), view_.replicas.end(), is_peer);
      break;
    case link_role::learner: {
      const learner_feed* const feed = feed_of(peer.from);
      expected = feed != nullptr && !feed->lags;
      break;
    }
    case link_role::restarted:
    case link_role::client: break;
  }
  return expected ? std::nullopt : std::optional{reply_status::not_serving};
}

void core::take_as_predecessor(const connection& from, const step_context& at) {
  // Only one stream may carry records. The older one belongs to an earlier process or link of the predecessor.
  if (predecessor_ != 0 && !mutant(mutation::no_seq_check)) drop(connection::stream(predecessor_), at);
  predecessor_ = from.number;
  predecessor_heard_ = at.now;
  predecessor_since_ = at.now;
  predecessor_gone_since_.reset();
  acked_ = commit_;
  told_opened_ = false;
}

/// Keeps one link for queries per member. An older link has ended, even if this replica did not notice that.
void core::replace_reader(const replica_id& from, const step_context& at) {
  const auto older = std::find_if(accepted_.begin(), accepted_.end(), [&](const accepted_link& link) {
    return link.role == link_role::reader && link.from == from;
  });
  if (older != accepted_.end() && !mutant(mutation::keeps_older_reader)) drop(connection::stream(older->key), at);
}

void core::greet(const connection& from, const bytes& frame, const step_context& at) {
  std::error_code error;
  const auto peer = decode_hello(frame, cluster_, error);
  if (error == errc::wrong_cluster) answer_other_cluster(from, frame, at);
  if (!peer) return malformed(from, at);
  note_difference({"chain", config_.chain, peer->chain}, peer->from, at);
  if (peer->role != link_role::client) note_release(peer->from, peer->speaks);
  if (!allows(from.certified, *peer)) {
    note_difference({"certificate", 0, static_cast<std::uint64_t>(from.certified.role)}, peer->from, at);
    return refuse(from, reply_status::not_serving, *peer, at);
  }
  if (const auto objection = objection_to(*peer, at)) return refuse(from, *objection, *peer, at);
  switch (peer->role) {
    case link_role::predecessor: take_as_predecessor(from, at); break;
    case link_role::reader:
      replace_reader(peer->from, at);
      if (same_replica(peer->from, view_.replicas.front().id)) head_ = from.number;
      break;
    case link_role::learner: {
      learner_feed& feed = *feed_of(peer->from);
      if (feed.stream != 0) drop(connection::stream(feed.stream), at);
      feed.stream = from.number;
      feed.since = at.now;
      feed.version = peer->speaks;
      break;
    }
    case link_role::restarted: break;
    case link_role::client:
      if (++clients_ == 1) clients_asked_at_ = at.now + config_.client_silence_max;
      break;
  }
  std::erase_if(ungreeted_, [&](const ungreeted_link& l) { return l.number == from.number; });
  accepted_.insert(
      {.key = from.number, .role = peer->role, .from = peer->from, .version = peer->speaks, .told = commit_});
  encode(scratch_, cluster_,
         welcome{.status = reply_status::ok,
                 .chain = config_.chain,
                 .epoch = view_.epoch,
                 .from = config_.self,
                 .last = log_.last(),
                 .commit = commit_,
                 .branches = branches_for(*peer)});
  send(from.number, at);
  begin_settings(from.number, peer->role, peer->speaks, at);
  if (peer->role == link_role::learner) reach_learners(at);
}

void core::refuse(const connection& from, reply_status status, const hello& peer, const step_context& at) {
  ++counters_.refused_epoch;
  const bool is_trusted = peer.chain == config_.chain && allows(from.certified, peer);
  auto branches = is_trusted ? branches_for(peer) : std::nullopt;
  const bool compares = is_trusted && peer.role == link_role::restarted && (passive_ || position_ != nowhere);
  const bool tells_log = compares || branches;
  encode(scratch_, cluster_,
         welcome{.status = status,
                 .chain = config_.chain,
                 .epoch = view_.epoch,
                 .from = config_.self,
                 .last = tells_log ? log_.last() : version{},
                 .commit = tells_log ? known_committed().seq : 0,
                 .branches = std::move(branches)});
  send(from.number, at);
  drop(from, at);
}

void core::send(std::uint64_t stream, const step_context& at) {
  at.out.send(connection::stream(stream), scratch_.header, scratch_.body);
}

// --- links ---

outgoing_link* core::opened(std::uint64_t number) noexcept {
  if (number == 0) return nullptr;
  if (has_successor() && successor_.number() == number) return &successor_;
  for (learner_feed& feed : feeds_) {
    if (feed.path.number() == number) return &feed.path;
  }
  return has_tail_link() && to_tail_.number() == number ? &to_tail_ : nullptr;
}

void core::malformed(const connection& from, const step_context& at) {
  ++counters_.malformed;
  drop(from, at);
}

void core::drop(const connection& which, const step_context& at) {
  if (outgoing_link* link = opened(which.number)) return drop_opened(*link, at);
  at.out.close(which.number);
  forget_accepted(which.number, at);
}

void core::drop_opened(outgoing_link& link, const step_context& at) {
  ++counters_.links_lost;
  note_unanswered(link, at);
  if (&link == &successor_) forget_successor_writes();
  link.close(at.now, random_, at.out);
  if (&link == &to_tail_) queries_.lost();
}

void core::forget_accepted(std::uint64_t number, const step_context& at) {
  std::erase_if(ungreeted_, [number](const ungreeted_link& l) { return l.number == number; });
  const accepted_link* known = accepted_.find(number);
  if (known == nullptr) return;
  if (known->role == link_role::client) --clients_;
  if (known->role == link_role::learner) {
    learner_feed* const feed = feed_of(known->from);
    if (feed != nullptr && feed->stream == number) lose_learner(*feed, known->version, at.now);
  }
  accepted_.erase(number);
  if (predecessor_ == number) {
    predecessor_ = 0;
    predecessor_gone_since_ = at.now;
    give_up_forwarded(at);
  }
  queries_.forget(number);
  held_back_.forget(number);
  stills_.forget(number);
  watches_.forget(number);
  forwarded_.forget(number);
  if (is_head()) log_.forget(number);
}

void core::link(const connection& which, link_state state, const step_context& at) {
  outgoing_link* link = which.outgoing() ? opened(which.number) : nullptr;
  if (link == nullptr) {
    if (state == link_state::up && !which.outgoing()) ungreeted_.push_back({which.number, at.now});
    if (state == link_state::down) forget_accepted(which.number, at);
    if (accepted_link* const peer = accepted_.find(which.number)) peer->is_congested = state == link_state::congested;
    for (learner_feed& feed : feeds_) {
      if (feed.stream != which.number || feed.stream == 0) continue;
      if (state == link_state::congested) feed.congested = true;
      if (state == link_state::writable) feed.congested = false;
    }
    return;
  }
  switch (state) {
    case link_state::up:
      link->connected(at.now);
      encode(scratch_, cluster_,
             hello{.role = link == &successor_ ? link_role::predecessor
                           : passive_          ? link_role::restarted
                           : wants_feed()      ? link_role::learner
                                               : link_role::reader,
                   .chain = config_.chain,
                   .epoch = view_.epoch,
                   .from = config_.self,
                   .at = listens_at_,
                   .former = former_});
      return send(which.number, at);
    case link_state::down:
      ++counters_.links_lost;
      note_unanswered(*link, at);
      if (link == &successor_) forget_successor_writes();
      link->lost(at.now, random_);
      if (link == &to_tail_) queries_.lost();
      return;
    case link_state::congested: return link->set_congested(true);
    case link_state::writable: return link->set_congested(false);
  }
}

void core::not_opened(const connection& which, const step_context& at) {
  short_at_ = at.now;
  link(which, link_state::down, at);
}

void core::tend(outgoing_link& link, const step_context& at) {
  switch (link.due(at.now, true)) {
    case outgoing_link::action::none: return;
    case outgoing_link::action::connect:
      ++counters_.links_opened;
      if (&link == &to_tail_ && wants_feed()) redirect_feed();
      if (&link == &to_tail_ && asks_to_be_dropped()) link.redirect(election_.ask_next());
      link.connect(next_stream_, at.now, at.out);
      next_stream_ += 2;
      return;
    case outgoing_link::action::probe:
      link.probed(at.now);
      encode_bare(scratch_, frame_kind::ping, epoch());
      return send(link.number(), at);
    case outgoing_link::action::close: return drop_opened(link, at);
  }
}

/// Chooses where a node that asks to join connects next. If it cannot reach the tail, it tries the other replicas in
/// turn. They learn that the node can be reached, and that the tail may have failed.
void core::redirect_feed() {
  if (rival_at_) {
    ++feed_attempts_;
    return to_tail_.redirect(*rival_at_);
  }
  if (const member* const next = asked_restart() == nullptr ? nullptr : still_to_ask())
    return to_tail_.redirect(next->at);
  const std::size_t others = view_.replicas.size() - 1;
  const std::uint32_t attempt = feed_attempts_++;
  const bool asks_tail = others == 0 || attempt % 2 == 0;
  to_tail_.redirect((asks_tail ? view_.replicas.back() : view_.replicas[attempt / 2 % others]).at);
}

/// A client may be idle for any length of time. Only a ping distinguishes it from a client whose machine has failed.
void core::ask_silent_clients(const step_context& at) {
  if (clients_ == 0 || at.now < clients_asked_at_) return;
  clients_asked_at_ = at.now + config_.client_silence_max;
  std::vector<std::uint64_t> gone;
  for (accepted_link& link : accepted_) {
    if (link.role != link_role::client) continue;
    const bool silent = !std::exchange(link.heard, false);
    if (silent && link.asked) gone.push_back(link.key);
    if (silent && !link.asked) {
      encode_bare(scratch_, frame_kind::ping, epoch());
      send(link.key, at);
    }
    link.asked = silent;
  }
  for (const std::uint64_t number : gone) drop(connection::stream(number), at);
}

const replica_counters& core::counters() const noexcept {
  return counters_;
}

std::uint64_t core::hash(time_point now, detail::state_hash into) const {
  into.add(view_.epoch).add(position_).add(commit_).add(sent_).add(predecessor_).add(acked_).add(stopped_).add(fenced_);
  log_.hash(into, now);
  sessions_.hash(into);
  dirty_.hash(into, now);
  queries_.hash(into, now);
  held_back_.hash(into, now);
  into.add_name(next_stream_).add(predecessor_gone_since_, now);
  // In hashes that leave out names: distinguish the streams that this replica opened.
  if (into.is_coarse() && has_successor()) into.add(successor_.number() < to_tail_.number());
  lease_.hash(into, now);
  hash_views(into, now);
  if (predecessor_ != 0) into.add(predecessor_heard_, now);
  forwarded_.hash(into);
  if (!log_.empty()) into.add(progress_at_, now);
  if (has_successor()) successor_.hash(into, now);
  if (has_tail_link()) to_tail_.hash(into, now);
  into.add(accepted_.size()).add(ungreeted_.size());
  for (const accepted_link& link : accepted_) {
    into.add(link.key).add(link.role).add(link.from.node).add(link.from.incarnation).add(link.heard).add(link.asked);
    into.add(link.told);
  }
  for (const ungreeted_link& link : ungreeted_) into.add(link.number).add(link.since, now);
  if (clients_ > 0) into.add(clients_asked_at_, now);
  return into.value();
}

}  // namespace artillery::replication

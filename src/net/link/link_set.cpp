#include "net/link/link_set.hpp"

#include <algorithm>

#include "base/deadline.hpp"

namespace artillery::net {

/// Anybody can claim an id, so the certificates must agree, too.
bool link_set::entry::leads_to(std::uint64_t id, const connection& stream) const noexcept {
  return peer == id && certified.role == stream.certified.role && certified.node == stream.certified.node;
}

// --- for streams ---

std::optional<channel_id> link_set::open(const connection& stream, time_point now) {
  if (addresses_.size() >= addresses_max && !addresses_.contains(stream.peer)) return std::nullopt;
  address& to = addresses_[stream.peer];
  if (to.link == 0 && now >= to.dials_at) {
    to.link = std::exchange(next_number_, next_number_ + 2);
    to.dials_at = now + to.pause;
    add(to.link, now);
    to_dial_.push_back(connection::stream(to.link, stream.peer));
    needs_flush_ = true;
  }
  if (to.link == 0) return std::nullopt;
  const std::optional<std::uint64_t> peer = links_.at(to.link).peer;
  if (!peer) return std::nullopt;
  auto oldest = links_.end();
  for (auto each = links_.begin(); each != links_.end(); ++each) {
    if (each->second.leads_to(*peer, stream) && (oldest == links_.end() || each->second.rank < oldest->second.rank))
      oldest = each;
  }
  if (oldest == links_.end()) return std::nullopt;
  const auto number = oldest->second.core.open();
  if (!number) return std::nullopt;
  needs_flush_ = true;
  return channel_id{oldest->first, *number};
}

channel_offer link_set::offer_of(const channel_id& own) const {
  return {id_, links_.at(own.link).rank, own.number};
}

std::optional<channel_id> link_set::claim(const connection& stream, const channel_offer& offer) {
  for (auto& [number, each] : links_) {
    if (!each.leads_to(offer.from, stream) || each.rank != offer.rank || !each.core.claim(offer.number)) continue;
    needs_flush_ = true;
    return channel_id{number, offer.number};
  }
  return std::nullopt;
}

// --- for the driver ---

void link_set::add(std::uint64_t number, time_point now) {
  if (links_.empty()) keeps_alive_at_ = now + keep_alive_interval;
  links_.emplace(number,
                 entry{.core = link_core{number % 2 == 1}, .rank = ++last_rank_, .gives_up_at = now + answer_timeout});
}

void link_set::link(const connection& which, link_state state, time_point now, network_effects& out) {
  if (state == link_state::up && !which.outgoing()) add(which.number, now);
  const auto found = links_.find(which.number);
  if (found == links_.end()) return;
  if (state == link_state::down) end(which.number);
  if (state != link_state::up) return;
  found->second.certified = which.certified;
  scratch_.clear();
  detail::writer{scratch_}.put_raw(prefix_).put(id_).put(found->second.rank);
  out.send(which, scratch_);
}

/// Later releases may append fields.
bool link_set::take_greeting(entry& from, bytes_view frame) const {
  detail::reader in{frame};
  const bool has_prefix = as_text(in.take_raw(prefix_.size())) == prefix_.text();
  const auto peer = in.take<std::uint64_t>();
  const auto rank = in.take<std::uint64_t>();
  const bool is_allowed = from.certified.role == certified_role::any || from.certified.role == certified_role::replica;
  if (!has_prefix || in.failed() || peer == id_ || !is_allowed) return false;
  from.peer = peer;
  if (peer < id_) from.rank = rank;
  return true;
}

void link_set::receive(const connection& from, const bytes& frame, time_point now, network_effects& out) {
  const auto found = links_.find(from.number);
  if (found == links_.end() || found->second.core.has_ended()) return;
  entry& own = found->second;
  if (!(own.peer ? own.core.receive(frame, now, changed_numbers_) : take_greeting(own, frame))) {
    out.close(from.number);
    return end(from.number);
  }
  note_changes(from.number);
  own.gives_up_at = own.core.awaits_answer() ? std::optional{now + answer_timeout} : std::nullopt;
  needs_flush_ |= own.core.has_batch();
}

void link_set::flush(time_point now, network_effects& out) {
  needs_flush_ = false;
  for (const connection& each : std::exchange(to_dial_, {})) out.open(each.number, each.peer);
  for (auto& [number, each] : links_) {
    if (!each.core.has_batch()) continue;
    each.core.take_batch(scratch_, now);
    if (!each.gives_up_at && each.core.awaits_answer()) each.gives_up_at = now + answer_timeout;
    out.send(connection::stream(number), scratch_);
  }
}

void link_set::expire(time_point now, network_effects& out) {
  for (auto& [number, each] : links_) {
    if (each.gives_up_at && *each.gives_up_at <= now) give_up(number, now, out);
    each.core.expire(now, changed_numbers_);
    note_changes(number);
  }
  if (now < keeps_alive_at_) return flush(now, out);
  keeps_alive_at_ = now + keep_alive_interval;
  std::erase_if(links_,
                [](const auto& each) { return each.second.core.has_ended() && each.second.core.channels() == 0; });
  std::erase_if(addresses_, [now](const auto& each) {
    return each.second.link == 0 && each.second.dials_at + dial_pause_max < now;
  });
  for (auto& [number, each] : links_) {
    if (each.peer) each.core.keep_alive();
  }
  flush(now, out);
}

/// Ends all links to this peer. If the path loses large packets, the next link would fail, too.
void link_set::give_up(std::uint64_t number, time_point now, network_effects& out) {
  const std::optional<std::uint64_t> peer = links_.at(number).peer;
  const auto is_affected = [&](std::uint64_t other) {
    return other == number || (peer && links_.at(other).peer == peer);
  };
  for (auto& [at, each] : addresses_) {
    if (each.link == 0 || !is_affected(each.link)) continue;
    if (each.dials_at + dial_pause_max < now) each.pause = dial_pause_min;
    each.dials_at = now + each.pause;
    each.pause = std::min(2 * each.pause, dial_pause_max);
  }
  for (const auto& [other, each] : links_) {
    if (!is_affected(other)) continue;
    out.close(other);
    end(other);
  }
}

std::optional<time_point> link_set::next_deadline() const {
  if (links_.empty()) return std::nullopt;
  std::optional<time_point> next = keeps_alive_at_;
  for (const auto& [number, each] : links_)
    next = detail::earlier_of(next, each.gives_up_at, each.core.next_deadline());
  return next;
}

void link_set::stop() {
  for (const auto& [number, each] : links_) end(number);
}

void link_set::end(std::uint64_t number) {
  entry& own = links_.at(number);
  own.peer.reset();
  own.gives_up_at.reset();
  own.core.end(changed_numbers_);
  note_changes(number);
  std::erase_if(to_dial_, [number](const connection& each) { return each.number == number; });
  for (auto& [at, each] : addresses_) {
    if (each.link == number) each.link = 0;
  }
}

void link_set::note_changes(std::uint64_t number) {
  for (const std::uint64_t each : changed_numbers_) changed_.push_back({number, each});
  changed_numbers_.clear();
}

void link_set::take_changed(std::vector<channel_id>& into) {
  into.clear();
  into.swap(changed_);
}

}  // namespace artillery::net

#include "membership/maps/map_exchange.hpp"

#include <algorithm>
#include <utility>

#include "membership/maps/map_expiry.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

namespace {

/// Later turns take no new requests. So an exchange with a busy owner ends, and makes room for comparisons.
constexpr std::uint32_t map_turns_with_news_max = 16;

/// The answers to the first requests, up to the size of a turn.
std::vector<map_delta> answer_map_requests(const std::vector<map_head>& requests, const map_store& store) {
  std::vector<map_delta> deltas;
  std::size_t size = 0;
  for (const map_head& theirs : requests) {
    const versioned_map* const held = store.find(theirs.owner);
    if (held == nullptr || held->head().stamp <= theirs.stamp) continue;
    const map_head base = mutant(map_mutation::repairs_whole_maps) ? map_head{} : theirs;
    size += encoded_size_max(deltas.emplace_back(held->delta_for(base).value()));
    if (size >= map_turn_size) break;
  }
  return deltas;
}

/// A member that drops connections must not occupy one of the few streams for long.
duration map_open_timeout(const config& settings) noexcept {
  return std::min(settings.stream_timeout, 4 * settings.probe_timeout);
}

// Most streams are left to probes, views and messages.
std::size_t own_map_streams_max(const config& settings) noexcept {
  return std::clamp<std::size_t>(settings.streams_max / 8, 1, 8);
}
std::size_t served_map_streams_max(const config& settings) noexcept {
  return std::max<std::size_t>(settings.streams_max / 4, 1);
}

}  // namespace

void map_exchange::compare_with(const node_id& peer) {
  constexpr std::size_t due_max = 256;  // pings find the others
  if (due_.size() < due_max && std::ranges::count(due_, peer) == 0) due_.push_back(peer);
}

bool map_exchange::on_offer(const offer& offered, map_store& store, const step_context& step) {
  const member_row* const owner = store.owner_to_ask(offered.head, step);
  // Each frame to the owner has the refusal.
  if (owner != nullptr && !(store.refuses(offered.head) && talks_to(owner->key))) compare_with(owner->key);
  if (!store.wants(offered.head, step)) return false;
  offer& known = wanted_.try_emplace(offered.head.owner, offered).first->second;
  const bool is_news = known.is_news || offered.is_news;
  if (known.head.stamp <= offered.head.stamp) known = offered;
  known.is_news = is_news;
  return true;
}

void map_exchange::on_delta(const map_delta& delta, const offer& from, parts with, const step_context& step) {
  const map_head before = with.store.timed_base_of(delta.head.owner);
  const map_store::outcome outcome = with.store.apply(delta, step);
  if (outcome == map_store::outcome::lacks_base) on_offer(from, with.store, step);
  if (with.store.refuses(delta.head)) on_offer({delta.head, from.source}, with.store, step);
  if (outcome == map_store::outcome::taken && from.is_news) with.gossip.add(before);
}

void map_exchange::on_frame(stream& by, const member_row& sender, const map_message& message, parts with,
                            const step_context& step) {
  if (!sessions_.contains(by.number) && !serves(message, step)) return with.streams.close(by.number, step);
  session& in = sessions_.try_emplace(by.number, session{sender.key, false, !message.sums.empty()}).first->second;
  if (in.peer != sender.key) return with.streams.close(by.number, step);  // another process has that address now
  by.deadline = step.now + step.settings.stream_timeout;
  in.arrival.reset();
  in.is_moving = message.is_receipt;
  if (message.is_receipt) return;
  if (message.empty()) return end(by.number, with, step);
  take_answers(in, message, with, step);
  map_message reply{.deltas = answer_map_requests(message.requests, with.store)};
  if (!message.sums.empty()) {
    reply.offers = with.store.differing(message.sums);
    std::uint32_t digest = 0;
    for (const std::uint32_t sum : message.sums) digest ^= sum;
    in.fruitless = digest;
    in.revision = with.store.revision();
  }
  take_offers(in, sender, message, with, step);
  if (++in.turns <= map_turns_with_news_max) choose_requests(in, with, step);
  send(by, std::move(reply), with, step);
}

/// The sender cannot see progress while its system buffers the frame. Receipts keep it from closing the stream.
void map_exchange::on_arriving(std::uint64_t number, stream_table& streams, const step_context& step) {
  const auto found = sessions_.find(number);
  stream* const by = streams.find(number);
  if (found == sessions_.end() || by == nullptr) return;
  session& in = found->second;
  in.is_moving = true;
  if (!in.arrival) in.arrival = step.now;
  if (step.now < in.confirmed_at + step.settings.stream_timeout / 8 || mutant(map_mutation::sends_no_receipts)) return;
  in.confirmed_at = step.now;
  if (shares_expiry_with(step.members.find(in.peer), step))
    streams.send(*by, map_message{.sender = step.self.name().value, .is_receipt = true}, step);
}

std::optional<time_point> map_exchange::arrival_on(std::uint64_t number) const noexcept {
  const auto found = sessions_.find(number);
  return found == sessions_.end() || mutant(map_mutation::ignores_transfer_time) ? std::nullopt : found->second.arrival;
}

/// Whether this node takes part in an exchange that begins with this frame.
bool map_exchange::serves(const map_message& first, const step_context& step) const noexcept {
  // A node that leaves takes no copy, so it must not confirm the hand-over of another one.
  if (step.self.is_leaving() && !first.sums.empty()) return false;
  if (sessions_.size() - own_sessions() < served_map_streams_max(step.settings)) return true;
  ++step.counted.dropped_over_limit;
  return false;
}

/// Requests for which the turn had no room stay first in line, so that a busy owner does not displace them.
void map_exchange::take_answers(session& in, const map_message& message, parts with, const step_context& step) {
  const std::vector<offer> asked = std::exchange(in.asked, {});
  auto next = asked.begin();
  for (const map_delta& delta : message.deltas) {
    next = std::find_if(next, asked.end(), [&](const offer& each) { return each.head.owner == delta.head.owner; });
    if (next == asked.end()) return;
    on_delta(delta, *next++, with, step);
  }
  if (!message.deltas.empty()) in.asked.assign(next, asked.end());
}

/// The sender's own map does not wait for another stream if the sender leaves, or if that stream may never open.
void map_exchange::take_offers(session& in, const member_row& sender, const map_message& message, parts with,
                               const step_context& step) {
  for (const map_head& each : message.offers) {
    const offer offered{each, in.peer, each.owner == message.sender};
    if (each.owner == message.sender) with.store.confirm(each, step);
    if (!on_offer(offered, with.store, step)) continue;
    in.fruitless.reset();
    if (!offered.is_news || in.asked.size() == map_requests_max) continue;
    const stream* const other = stream_for(each.owner, with.streams, step);
    if (other == nullptr || !other->up || !sender.present()) in.asked.push_back(offered);
  }
}

/// The maps of present owners come first.
void map_exchange::choose_requests(session& in, parts with, const step_context& step) {
  for (const bool takes_absent : {false, true}) {
    std::erase_if(wanted_, [&](const auto& each) {
      if (each.second.source != in.peer || in.asked.size() == map_requests_max) return false;
      const member_row* const owner = step.members.find(short_name{each.first});
      if (!takes_absent && (owner == nullptr || !owner->present())) return false;
      if (stream_for(each.first, with.streams, step) != nullptr) return false;
      in.asked.push_back(each.second);
      return true;
    });
  }
}

/// While this stream was opening, another one may have requested the same maps.
void map_exchange::send_first(stream& by, parts with, const step_context& step) {
  session& in = sessions_.at(by.number);
  for (const offer& each : std::exchange(in.asked, {})) {
    const stream* const other = stream_for(each.head.owner, with.streams, step);
    if (other != nullptr && other->spoken) {
      on_offer(each, with.store, step);
    } else {
      in.asked.push_back(each);
    }
  }
  send(by, {}, with, step);
}

/// Adds the sums and the requests of this node.
void map_exchange::send(stream& by, map_message message, parts with, const step_context& step) {
  session& in = sessions_.at(by.number);
  message.sender = step.self.name().value;
  if (std::exchange(in.compares, false)) {
    message.sums.assign(with.store.sums().begin(), with.store.sums().end());
    if (step.self.is_leaving()) in.own = with.store.base_of(message.sender).stamp;
  }
  std::erase_if(in.asked, [&](const offer& each) { return !with.store.wants(each.head, step); });
  const member_row* const peer = step.members.find(in.peer);
  message.has_expiries = shares_expiry_with(peer, step);
  if (message.has_expiries) message.refused = with.store.refused_generation(*peer);
  for (const offer& each : in.asked) {
    const std::uint64_t owner = each.head.owner;
    message.requests.push_back(message.has_expiries ? with.store.timed_base_of(owner) : with.store.base_of(owner));
  }
  in.confirmed_at = step.now;
  export_expiries(message, step);
  with.store.add_absences(message, step);
  const bool is_last = message.empty();
  with.streams.send(by, std::move(message), step);
  if (is_last) end(by.number, with, step);
}

void map_exchange::end(std::uint64_t number, parts with, const step_context& step) {
  const session ended = std::move(sessions_.extract(number).mapped());
  if (ended.fruitless && ended.revision == with.store.revision())
    with.repair.note_fruitless(*ended.fruitless, with.store, step);
  compared_ = std::max(compared_, ended.own);
  with.streams.close(number, step);
}

void map_exchange::poll(parts with, const step_context& step) {
  // Pings find what a broken stream has not brought.
  std::erase_if(sessions_, [&](const auto& each) {
    const bool is_broken = with.streams.find(each.first) == nullptr;
    if (is_broken && each.second.turns > 0) ++step.counted.map_exchanges_broken;
    return is_broken;
  });
  const auto is_new = [](const stream& each) {
    return each.purpose == stream_purpose::maps && each.up && !each.spoken;
  };
  while (stream* const by = with.streams.find_if(is_new)) send_first(*by, with, step);

  const auto has_room = [&] { return own_sessions() < own_map_streams_max(step.settings); };
  std::erase_if(due_, [&](const node_id& peer) {
    if (!has_room() || talks_to(peer)) return false;
    if (open(peer, true, with, step)) ++step.counted.map_comparisons;
    return true;
  });
  for (auto next = wanted_.begin(); next != wanted_.end() && has_room();) {
    const offer each = next++->second;
    if (talks_to(each.source) || stream_for(each.head.owner, with.streams, step) != nullptr) continue;
    if (!with.store.wants(each.head, step) || !open(each.source, false, with, step)) wanted_.erase(each.head.owner);
    next = wanted_.upper_bound(each.head.owner);
  }
}

bool map_exchange::open(const node_id& peer, bool compares, parts with, const step_context& step) {
  const member_row* const row = step.members.find(peer);
  stream* const by = row == nullptr ? nullptr : with.streams.open(stream_purpose::maps, row->at(), step);
  if (by == nullptr) return false;
  by->who = peer;
  by->deadline = step.now + map_open_timeout(step.settings);
  by->joining = by->introduces = false;
  choose_requests(sessions_[by->number] = {peer, true, compares}, with, step);
  return true;
}

bool map_exchange::is_transferring() const noexcept {
  return std::ranges::any_of(sessions_, [](const auto& each) { return each.second.turns > 0; });
}

bool map_exchange::talks_to(const node_id& peer) const noexcept {
  return std::ranges::any_of(sessions_, [&](const auto& each) { return each.second.peer == peer; });
}

std::size_t map_exchange::own_sessions() const noexcept {
  return static_cast<std::size_t>(
      std::ranges::count_if(sessions_, [](const auto& each) { return each.second.is_own; }));
}

/// Returns the stream that brings this map, or null (M11). An overdue answer does not count, unless a long frame is in
/// transit: it may fill the link, so that another request would only add load.
const stream* map_exchange::stream_for(std::uint64_t owner, stream_table& streams, const step_context& step) const {
  const auto is_meant = [owner](const offer& one) { return one.head.owner == owner; };
  const auto is_moving = [](const auto& one) { return one.second.is_moving; };
  const stream* opening = nullptr;
  for (const auto& [number, each] : sessions_) {
    const stream* const by = std::ranges::any_of(each.asked, is_meant) ? streams.find(number) : nullptr;
    if (by == nullptr) continue;
    const config& settings = step.settings;
    const time_point active_at = by->deadline - (by->up ? settings.stream_timeout : map_open_timeout(settings));
    const bool is_recent = step.now < active_at + settings.probe_timeout;
    if (!by->spoken || mutant(map_mutation::duplicates_transfers)) {
      if (is_recent) opening = by;
    } else if (step.now < active_at + map_open_timeout(settings) || std::ranges::any_of(sessions_, is_moving)) {
      return by;
    }
  }
  return opening;
}

void map_exchange::hash(detail::state_hash& into, time_point now) const {
  for (const auto& [number, each] : sessions_) {
    into.add(number).add(each.peer).add(each.compares).add(each.asked.size()).add(each.fruitless.has_value());
    into.add(each.turns).add(each.revision).add(each.arrival, now).add(each.is_moving);
  }
  for (const node_id& each : due_) into.add(each);
  for (const auto& [owner, each] : wanted_)
    into.add(owner).add(each.head.stamp.version).add(each.source).add(each.is_news);
  into.add(compared_.version);
}

}  // namespace artillery::membership

#include "replication/client/peer_table.hpp"

#include <algorithm>
#include <utility>

#include "replication/interface/epochs.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {
namespace {

outgoing_link link_to(const endpoint& at, const client_config& config) {
  return {at, {config.reconnect_min, config.reconnect_max}, silence_allowed(config.silence_max, config.value_size_max)};
}

/// Where this client reaches a replica of the view.
const endpoint& client_address_of(const member& replica, const client_config& config) noexcept {
  return replica.id.node == config.local_node && !config.local_at.is_none() ? config.local_at : replica.at;
}

}  // namespace

peer_table::peer_table(const client_config& config) {
  for (const endpoint& at : config.replicas) peers_.push_back({{}, link_to(at, config), {}});
}

client_peer* peer_table::find(std::uint64_t stream) noexcept {
  for (client_peer& each : peers_) {
    if (stream != 0 && each.link.number() == stream) return &each;
  }
  return nullptr;
}

const client_peer* peer_table::find(const endpoint& address) const noexcept {
  const auto found = std::find_if(begin(), end(), [&](const client_peer& each) { return each.link.to() == address; });
  return found == end() ? nullptr : &*found;
}

/// An address that is not in the view is needed only while the head cannot be reached.
bool peer_table::is_idle_contact(const client_peer& which) const noexcept {
  return view_.epoch != 0 && which.node.is_none() && which.link.state() == outgoing_link::phase::idle &&
         (view_.leases == lease_mode::endless || peers_.front().link.open());
}

/// The client goes on connecting, so this ends when one of its own replicas answers.
bool peer_table::finds_only_other_clusters() const noexcept {
  return view_.epoch == 0 && std::all_of(peers_.begin(), peers_.end(),
                                         [](const client_peer& each) { return each.stream.is_of_other_cluster; });
}

void peer_table::connect(client_peer& to, time_point now, network_effects& out) {
  to.link.connect(take_stream_number(), now, out);
  to.stream = {};
}

void peer_table::greet(const client_peer& to, std::uint32_t cluster, const hello& message, network_effects& out) {
  encode(scratch_, cluster, message);
  out.send(to.link.connection(), scratch_.header, scratch_.body);
}

void peer_table::send(const client_peer& to, frame_kind kind, network_effects& out, std::size_t padding) {
  encode_padded(scratch_, kind, view_.epoch, padding);
  out.send(to.link.connection(), scratch_.header, scratch_.body);
}

// --- view ---

void peer_table::ask_view(client_peer& which, network_effects& out) {
  if (which.link.open() && !std::exchange(which.stream.owes_view, true)) send(which, frame_kind::view_request, out);
}

void peer_table::doubt_view(duration pause, time_point now, network_effects& out) {
  if (!view_may_change()) return;
  doubts_view_ = true;
  if (views_asked_at_ != time_point::min() && now < views_asked_at_ + pause) return;
  views_asked_at_ = now;
  for (client_peer& each : peers_) ask_view(each, out);
}

bool peer_table::is_of_other_chain(std::uint64_t epoch) const noexcept {
  if (!chain_epoch_ || (*chain_epoch_ == 0 && view_.epoch == 0)) return false;
  return !are_of_one_chain(epoch, *chain_epoch_) && !are_of_one_chain(epoch, view_.epoch);
}

/// Another replica answers at a member's address, under an epoch that is not newer.
bool peer_table::shows_new_chain(const welcome& message, const endpoint& at, const client_config& config) const {
  const bool is_listed = std::any_of(view_.replicas.begin(), view_.replicas.end(), [&](const member& m) {
    return client_address_of(m, config) == at && m.id == message.from;
  });
  // A lone node that has lost the end of its log keeps its name, and may draw a lower epoch.
  const bool went_back = view_.replicas.size() == 1 && is_timed_epoch(message.epoch) && message.epoch < view_.epoch;
  const bool is_only_voter = view_.voters.size() == 1 && client_address_of(view_.replicas.front(), config) == at;
  if (went_back && is_only_voter && !chain_epoch_ && !are_of_one_chain(message.epoch, view_.epoch)) return true;
  return view_.leases == lease_mode::endless && message.epoch <= view_.epoch && (!is_listed || went_back);
}

void peer_table::forget_view() {
  view_ = {};
  doubts_view_ = false;
}

std::vector<client_peer> peer_table::adopt(replication::view chosen, const client_config& config) {
  view_ = std::move(chosen);
  doubts_view_ = false;
  std::vector<client_peer> next;
  for (const member& replica : view_.replicas) {
    const endpoint& at = client_address_of(replica, config);
    const client_peer* const known = find(at);
    const bool same = known != nullptr && (!known->link.open() || known->greeted == replica.id);
    next.push_back({replica.id.node, same ? known->link : link_to(at, config), replica.id});
    if (same) next.back().stream = known->stream;
  }
  add_contacts(next, config);
  return std::exchange(peers_, std::move(next));
}

std::vector<client_peer> peer_table::update_contacts(const client_config& config) {
  const std::span<const client_peer> kept = replicas();
  std::vector<client_peer> next{kept.begin(), kept.end()};
  add_contacts(next, config);
  return std::exchange(peers_, std::move(next));
}

std::vector<client_peer> peer_table::keep_only_contacts(const client_config& config) {
  std::vector<client_peer> next;
  for (const endpoint& at : config.replicas) {
    const client_peer* const known = find(at);
    next.push_back({{}, known == nullptr ? link_to(at, config) : known->link, {}});
    if (known == nullptr) continue;
    next.back().greeted = known->greeted;
    next.back().stream = known->stream;
  }
  return std::exchange(peers_, std::move(next));
}

/// Adds the configured addresses that `next` lacks, with the links that exist.
void peer_table::add_contacts(std::vector<client_peer>& next, const client_config& config) const {
  for (const endpoint& contact : config.replicas) {
    const auto at_contact = [&](const client_peer& p) { return p.link.to() == contact; };
    if (std::any_of(next.begin(), next.end(), at_contact)) continue;
    const client_peer* const known = find(contact);
    next.push_back({{}, known == nullptr ? link_to(contact, config) : known->link, {}});
    if (known != nullptr) next.back().stream = known->stream;
  }
}

void peer_table::hash(detail::state_hash& into, time_point now) const {
  into.add(view_.epoch).add(next_stream_).add(doubts_view_);
  into.add(peers_.size());
  for (const client_peer& each : peers_) {
    into.add(each.node).add(each.greeted.node).add(each.greeted.incarnation);
    each.link.hash(into, now);
    if (each.stream.listens_for != 0) into.add(each.stream.listens_for);
    into.add(each.stream.owes_view);
  }
}

}  // namespace artillery::replication

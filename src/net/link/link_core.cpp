#include "net/link/link_core.hpp"

#include <algorithm>
#include <utility>

namespace artillery::net {

detail::writer link_core::put(record kind, std::uint64_t number) {
  return detail::writer{batch_}.put(static_cast<std::uint8_t>(kind)).put_varint(number);
}

// --- for streams ---

std::optional<std::uint64_t> link_core::open() {
  if (has_ended_ || channels_.size() >= channels_max) return std::nullopt;
  const std::uint64_t number = std::exchange(next_channel_, next_channel_ + 2);
  channels_[number] = {.is_claimed = true, .peer_credit = channel_bytes_max};
  ++unanswered_;
  put(record::open, number);
  return number;
}

bool link_core::claim(std::uint64_t number) {
  const auto found = channels_.find(number);
  if (found == channels_.end() || std::exchange(found->second.is_claimed, true)) return false;
  give_credit(number, channel_bytes_max);
  return true;
}

bool link_core::admits(channel& from, std::size_t length) {
  if (from.state != channel_state::open || from.is_closed_here || length > frame_size_max) return false;
  if (from.declines != 0 || declines_ != 0) {
    --(from.declines != 0 ? from.declines : declines_);
    return false;
  }
  if (cost_of(length) <= std::min(from.credit, link_bytes_max - in_flight_)) return true;
  // Otherwise a sender that is faster than the network would keep the link full. A new channel only awaits its credit.
  if (from.last_batch != 0) from.declines = declined_frames;
  return false;
}

bool link_core::send(std::uint64_t number, std::uint64_t after, bytes_view header, std::span<const bytes> body) {
  channel& from = channels_.at(number);
  std::size_t length = header.size();
  for (const bytes& part : body) length += part.size();
  if (!admits(from, length)) return false;
  // A lack of memory must not leave half a record among those of other streams.
  const std::size_t needed = batch_.size() + cost_of(length);
  if (needed > batch_.capacity()) batch_.reserve(2 * needed);
  detail::writer out = put(record::frame, number);
  out.put_varint(from.owed).put_varint(after).put_varint(length).put_raw(header);
  for (const bytes& part : body) out.put_raw(part);
  from.peer_credit += std::exchange(from.owed, 0);
  from.credit -= cost_of(length);
  in_flight_ += cost_of(length);
  if (std::exchange(from.last_batch, batch_number_) != batch_number_) ++senders_;
  return true;
}

channel_state link_core::fetch(std::uint64_t number, detail::ring<shared_frame>& into) {
  channel& own = channels_.at(number);
  for (shared_frame& each : own.arrived) into.push_back(std::move(each));
  own.arrived.clear();
  own.is_reported = false;
  return own.state;
}

void link_core::give_credit(std::uint64_t number, std::size_t credit) {
  channel& own = channels_.at(number);
  own.owed += credit;
  if (own.owed < channel_bytes_max / 4) return;
  put(record::credit, number).put_varint(own.owed);
  own.peer_credit += std::exchange(own.owed, 0);
}

void link_core::close(std::uint64_t number) {
  if (!std::exchange(channels_.at(number).is_closed_here, true)) put(record::close, number);
}

void link_core::release(std::uint64_t number) {
  close(number);
  channels_.erase(number);
}

// --- for the connection ---

bool link_core::receive(bytes_view batch, std::vector<std::uint64_t>& changed) {
  detail::reader in{batch};
  while (in.left() != 0) {
    if (!receive_record(in, changed) || in.failed()) return false;
  }
  if (unconfirmed_ >= link_bytes_max / 4) confirm();
  return true;
}

bool link_core::receive_record(detail::reader& in, std::vector<std::uint64_t>& changed) {
  const auto kind = static_cast<record>(in.take<std::uint8_t>());
  const std::uint64_t number = in.take_varint();
  const auto found = channels_.find(number);
  channel* const to = found == channels_.end() ? nullptr : &found->second;  // null: released meanwhile
  switch (kind) {
    case record::confirm:
      if (number > in_flight_) return false;
      in_flight_ -= number;
      return true;
    case record::open: return accept(number);
    case record::opened:
      if (unanswered_ == 0) return false;
      --unanswered_;
      if (to != nullptr && to->state == channel_state::opening) to->state = channel_state::open;
      break;
    case record::close:
      if (to == nullptr) return true;
      to->state = channel_state::closed;
      if (to->is_claimed) break;
      release(number);
      return true;
    case record::credit:
    case record::frame: {
      const std::uint64_t credit = in.take_varint();
      if (to != nullptr && credit > channel_bytes_max - to->credit) return false;
      if (to != nullptr) to->credit += credit;
      if (kind == record::credit) return true;
      if (!receive_frame(in, to)) return false;
      break;
    }
    default: return false;
  }
  if (to != nullptr && !std::exchange(to->is_reported, true)) changed.push_back(number);
  return true;
}

bool link_core::receive_frame(detail::reader& in, channel* to) {
  const std::uint64_t after = in.take_varint();
  const bytes_view content = in.take_sized(frame_size_max);
  const std::size_t cost = cost_of(content.size());
  unconfirmed_ += cost;
  if (to == nullptr) return true;
  if (in.failed() || to->state != channel_state::open || cost > to->peer_credit) return false;
  to->peer_credit -= cost;
  // With a slice, a stalled receiver would keep the frames of all other channels in memory.
  to->arrived.push_back({after, bytes::copy(content)});
  return true;
}

bool link_core::accept(std::uint64_t number) {
  if (number % 2 == next_channel_ % 2 || channels_.contains(number) || channels_.size() >= 2 * channels_max)
    return false;
  channels_[number] = {.state = channel_state::open, .credit = channel_bytes_max};
  put(record::opened, number);
  return true;
}

void link_core::end(std::vector<std::uint64_t>& changed) {
  has_ended_ = true;
  std::erase_if(channels_, [](const auto& each) { return !each.second.is_claimed; });
  for (auto& [number, each] : channels_) {
    if (each.state != channel_state::closed) each.state = channel_state::broken;
    changed.push_back(number);
  }
}

void link_core::confirm() {
  put(record::confirm, std::exchange(unconfirmed_, 0));
}

void link_core::take_batch(std::vector<std::byte>& into) {
  if (unconfirmed_ != 0) confirm();
  into.clear();
  into.swap(batch_);
  if (senders_ == 0) return;
  savings_ += std::exchange(senders_, 0) - 1;
  // The link costs a pass of the event loop at each end, which only saved writes repay.
  const bool ends_trial = batch_number_++ % trial_batches == 0;
  if (ends_trial && std::exchange(savings_, 0) < trial_savings_min) declines_ = declined_frames;
}

void link_core::keep_alive() {
  confirm();
  for (auto& [number, each] : channels_) each.declines = 1;
}

}  // namespace artillery::net

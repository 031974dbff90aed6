#include "net/link/link_core.hpp"

#include <algorithm>
#include <utility>

#include "base/deadline.hpp"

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

bool link_core::admits(std::uint64_t number, std::size_t length) {
  channel& from = channels_.at(number);
  if (from.state != channel_state::open || is_stalled_) return false;
  if (length > frame_size_max) {
    from.declines = std::max(from.declines, declined_after_large);
    return false;
  }
  if (from.declines != 0 || declines_ != 0) {
    --(from.declines != 0 ? from.declines : declines_);
    return false;
  }
  if (cost_of(length) <= from.credit && sent_ - confirmed_ + cost_of(length) <= link_bytes_max) return true;
  // Otherwise a sender that is faster than the network would keep the link full. A new channel only awaits its credit.
  if (from.last_batch != 0) from.declines = declined_frames;
  return false;
}

std::uint64_t link_core::send(std::uint64_t number, std::uint64_t index, bytes_view frame) {
  channel& from = channels_.at(number);
  const std::size_t cost = cost_of(frame.size());
  // A lack of memory must not leave half a record among those of other streams.
  if (batch_.size() + cost > batch_.capacity()) batch_.reserve(2 * (batch_.size() + cost));
  put(record::frame, number).put_varint(from.owed).put_varint(index).put_sized(frame);
  from.peer_credit += std::exchange(from.owed, 0);
  from.credit -= cost;
  if (std::exchange(from.last_batch, batch_number_) != batch_number_) ++senders_;
  return sent_ += cost;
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

void link_core::release(std::uint64_t number) {
  if (channels_.at(number).state != channel_state::closed) put(record::close, number);
  channels_.erase(number);
}

// --- for the connection ---

bool link_core::receive(bytes_view batch, time_point now, std::vector<std::uint64_t>& changed) {
  detail::reader in{batch};
  const std::uint64_t confirmed_before = confirmed_;
  while (in.left() != 0) {
    if (!receive_record(in, changed) || in.failed()) return false;
  }
  if (unconfirmed_ >= link_bytes_max / 4) confirm();
  if (unconfirmed_ != 0 && !confirms_at_) confirms_at_ = now + confirm_delay_max;
  if (confirmed_ != confirmed_before) note_confirmation(now);
  return true;
}

void link_core::note_confirmation(time_point now) {
  if (const auto since = std::exchange(timed_since_, std::nullopt))
    round_trip_ = std::min(round_trip_.value_or(duration::max()), now - *since);
  stalls_at_.reset();
  if (confirmed_ == sent_) {
    is_stalled_ = false;
  } else if (!is_stalled_) {
    stalls_at_ = now + stall_timeout + round_trip_.value_or(duration{});
  }
}

void link_core::expire(time_point now, std::vector<std::uint64_t>& changed) {
  if (confirms_at_ && *confirms_at_ <= now) confirm();
  if (!stalls_at_ || now < *stalls_at_) return;
  stalls_at_.reset();
  is_stalled_ = true;
  for (const auto& [number, each] : channels_) changed.push_back(number);
}

std::optional<time_point> link_core::next_deadline() const noexcept {
  return detail::earlier_of(confirms_at_, stalls_at_);
}

bool link_core::receive_record(detail::reader& in, std::vector<std::uint64_t>& changed) {
  const auto kind = static_cast<record>(in.take<std::uint8_t>());
  const std::uint64_t number = in.take_varint();
  const auto found = channels_.find(number);
  channel* const to = found == channels_.end() ? nullptr : &found->second;  // null: released meanwhile
  switch (kind) {
    case record::confirm:
      if (number > sent_ - confirmed_) return false;
      confirmed_ += number;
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
  const std::uint64_t index = in.take_varint();
  const bytes_view content = in.take_sized(frame_size_max);
  const std::size_t cost = cost_of(content.size());
  unconfirmed_ += cost;
  if (to == nullptr) return true;
  if (in.failed() || to->state != channel_state::open || cost > to->peer_credit) return false;
  to->peer_credit -= cost;
  // With a slice, a stalled receiver would keep the frames of all other channels in memory.
  to->arrived.push_back({index, bytes::copy(content)});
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
    each.state = channel_state::closed;
    changed.push_back(number);
  }
}

void link_core::confirm() {
  confirms_at_.reset();
  put(record::confirm, std::exchange(unconfirmed_, 0));
}

void link_core::take_batch(std::vector<std::byte>& into, time_point now) {
  if (unconfirmed_ != 0) confirm();
  into.clear();
  into.swap(batch_);
  if (senders_ == 0) return;
  if (!stalls_at_ && !is_stalled_) {
    timed_since_ = now;
    stalls_at_ = now + stall_timeout + round_trip_.value_or(duration{});
  }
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

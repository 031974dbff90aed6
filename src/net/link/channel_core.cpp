#include "net/link/channel_core.hpp"

#include <algorithm>
#include <utility>

namespace artillery::net {

// --- sending ---

bool channel_core::send_shared(link_set& links, bytes_view header, std::span<const bytes> body) {
  if (!is_bound_ || !channel_) return false;
  std::size_t length = header.size();
  for (const bytes& part : body) length += part.size();
  const std::uint64_t index = sent_;
  links.with_link(*channel_, [&, number = channel_->number](link_core& link) {
    settle(link, number);
    if (length == 0 || !link.admits(number, length)) return;
    bytes_buffer joined{length};
    std::byte* to = std::copy_n(header.data(), header.size(), joined.data());
    for (const bytes& part : body) to = std::copy_n(part.data(), part.size(), to);
    bytes frame = std::move(joined).freeze(length);
    const std::uint64_t position = link.send(number, index, frame);
    unconfirmed_.push_back({position, std::move(frame)});
    ++sent_;
  });
  return sent_ != index;
}

channel_core::own_frames channel_core::send_own() {
  own_frames earlier = catch_up();
  own_sent_ = ++sent_;
  return earlier;
}

channel_core::own_frames channel_core::catch_up() {
  if (own_sent_ == sent_) return {};
  std::vector<std::byte> note;
  detail::writer{note}.put(static_cast<std::uint8_t>(note_kind::resume)).put_varint(sent_ - unconfirmed_.size());
  own_frames frames{bytes{}, bytes::copy(note)};
  frames.reserve(frames.size() + unconfirmed_.size());
  while (!unconfirmed_.empty()) frames.push_back(unconfirmed_.take_front().content);
  own_sent_ = sent_;
  return frames;
}

void channel_core::settle(link_core& link, std::uint64_t number) {
  if (handled_ != 0) link.give_credit(number, std::exchange(handled_, 0));
  while (!unconfirmed_.empty() && unconfirmed_.front().position <= link.confirmed()) unconfirmed_.take_front();
}

// --- receiving ---

bool channel_core::receive_own(bytes_view frame) {
  if (std::exchange(is_note_next_, false)) {
    has_bad_note_ |= !take_note(frame);
    needs_update_ = true;
    return false;
  }
  is_note_next_ = frame.empty();
  if (is_note_next_ || own_received_++ < received_) return false;
  if (++received_ % frames_per_attempt == 0 && identity_.outgoing() && !channel_) needs_update_ = true;
  return true;
}

bool channel_core::take_note(bytes_view frame) {
  detail::reader in{frame};
  const auto kind = static_cast<note_kind>(in.take<std::uint8_t>());
  if (kind == note_kind::resume) {
    own_received_ = in.take_varint();
    return in.complete();
  }
  if (kind != note_kind::offer || identity_.outgoing()) return false;
  offered_ = channel_offer{in.take<std::uint64_t>(), in.take_varint(), in.take_varint()};
  return in.complete();
}

std::optional<bytes> channel_core::next_shared() {
  while (!arrived_.empty() && arrived_.front().index <= received_) {
    shared_frame first = arrived_.take_front();
    handled_ += link_core::cost_of(first.content.size());
    needs_update_ |= channel_ && handled_ >= link_core::channel_bytes_max / 4;
    if (first.index < received_) continue;
    ++received_;
    return std::move(first.content);
  }
  return std::nullopt;
}

/// The own connection skips only confirmed frames, and those have arrived.
bool channel_core::is_malformed() const noexcept {
  return has_bad_note_ || (holds_own() && (arrived_.empty() || arrived_.front().index > received_));
}

// --- the channel ---

channel_core::own_frames channel_core::update(link_set& links, time_point now) {
  const bool was_needed = std::exchange(needs_update_, false);
  if (const auto offer = std::exchange(offered_, std::nullopt)) return accept(links, *offer);
  if (was_needed && !channel_ && identity_.outgoing() && arrived_.empty()) {
    channel_ = links.open(identity_, now);
    handled_ = 0;
  }
  if (!channel_) return {};
  const channel_id own = *channel_;
  channel_state state{};
  bool is_stalled = false;
  links.with_link(own, [&](link_core& link) {
    settle(link, own.number);
    state = link.fetch(own.number, arrived_);
    is_stalled = link.is_stalled();
  });
  if (state == channel_state::closed) return release(links);
  if (is_stalled && !unconfirmed_.empty()) return catch_up();
  if (is_bound_ || state == channel_state::opening) return {};
  is_bound_ = true;
  const channel_offer offer = links.offer_of(own);
  std::vector<std::byte> note;
  detail::writer out{note};
  out.put(static_cast<std::uint8_t>(note_kind::offer)).put(offer.from).put_varint(offer.rank).put_varint(offer.number);
  return {bytes{}, bytes::copy(note)};
}

/// The peer has released its former channel, so all frames of that are handled.
channel_core::own_frames channel_core::accept(link_set& links, const channel_offer& offer) {
  own_frames repeated = release(links);
  arrived_ = {};
  handled_ = 0;
  channel_ = links.claim(identity_, offer);  // if that fails, the peer never gets credit
  is_bound_ = channel_.has_value();
  return repeated;
}

channel_core::own_frames channel_core::release(link_set& links) {
  if (const auto own = std::exchange(channel_, std::nullopt))
    links.with_link(*own, [number = own->number](link_core& link) { link.release(number); });
  is_bound_ = false;
  return catch_up();
}

}  // namespace artillery::net

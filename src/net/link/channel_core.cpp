#include "net/link/channel_core.hpp"

#include <utility>

namespace artillery::net {

bool channel_core::send_shared(link_set& links, bytes_view header, std::span<const bytes> body) {
  if (!is_bound_ || !channel_) return false;
  bool is_sent = false;
  links.with_link(*channel_, [&, number = channel_->number](link_core& link) {
    if (handled_ != 0) link.give_credit(number, std::exchange(handled_, 0));
    is_sent = link.send(number, own_sent_, header, body);
  });
  if (is_sent) ++shared_sent_;
  return is_sent;
}

channel_core::note channel_core::send_own() {
  ++own_sent_;
  note resume;
  if (std::exchange(shared_announced_, shared_sent_) != shared_sent_)
    detail::writer{resume}.put(static_cast<std::uint8_t>(note_kind::resume)).put_varint(shared_sent_);
  return resume;
}

bool channel_core::receive_own(bytes_view frame) {
  if (std::exchange(is_note_next_, false)) {
    is_malformed_ |= !take_note(frame);
    needs_update_ = true;
    return false;
  }
  is_note_next_ = frame.empty();
  if (is_note_next_) return false;
  if (++own_received_ % frames_per_attempt == 0 && identity_.outgoing() && !channel_) needs_update_ = true;
  return true;
}

bool channel_core::take_note(bytes_view frame) {
  detail::reader in{frame};
  const auto kind = static_cast<note_kind>(in.take<std::uint8_t>());
  if (kind == note_kind::resume && is_bound_) {
    shared_awaited_ = in.take_varint();
    return in.complete();
  }
  if (kind != note_kind::offer || identity_.outgoing() || channel_) return false;
  offered_ = channel_offer{in.take<std::uint64_t>(), in.take_varint(), in.take_varint()};
  return in.complete();
}

std::optional<bytes> channel_core::next_shared() {
  if (arrived_.empty() || arrived_.front().after > own_received_) return std::nullopt;
  ++shared_received_;
  handled_ += link_core::cost_of(arrived_.front().content.size());
  needs_update_ |= handled_ >= link_core::channel_bytes_max / 4;
  return arrived_.take_front().content;
}

channel_core::note channel_core::update(link_set& links, time_point now) {
  const bool was_needed = std::exchange(needs_update_, false);
  if (const auto offer = std::exchange(offered_, std::nullopt)) {
    channel_ = links.claim(identity_, *offer);  // if that fails, the peer never gets credit
    is_bound_ = channel_.has_value();
  }
  if (was_needed && !channel_ && identity_.outgoing() && !is_own_closed_) channel_ = links.open(identity_, now);
  if (!channel_) return {};
  const channel_id own = *channel_;
  links.with_link(own, [&](link_core& link) {
    link.give_credit(own.number, std::exchange(handled_, 0));
    if (is_own_closed_) link.close(own.number);
    state_ = link.fetch(own.number, arrived_);
  });
  if (is_bound_ || state_ == channel_state::opening) return {};
  if (state_ != channel_state::open) {
    release(links);
    return {};
  }
  // The link has just answered, so a new stream never depends on a dead one.
  is_bound_ = true;
  const channel_offer offer = links.offer_of(own);
  note text;
  detail::writer out{text};
  out.put(static_cast<std::uint8_t>(note_kind::offer)).put(offer.from).put_varint(offer.rank).put_varint(offer.number);
  return text;
}

void channel_core::release(link_set& links) {
  if (const auto own = std::exchange(channel_, std::nullopt))
    links.with_link(*own, [number = own->number](link_core& link) { link.release(number); });
  is_bound_ = false;
  arrived_ = {};
}

bool channel_core::has_ended() const noexcept {
  if (is_malformed_) return true;
  if (!is_bound_) return is_own_closed_;
  if (state_ == channel_state::closed) return is_own_closed_ || (holds_own() && arrived_.empty());
  return state_ == channel_state::broken;
}

}  // namespace artillery::net

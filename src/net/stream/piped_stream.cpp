#include "net/stream/piped_stream.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <exception>
#include <utility>

#include "artillery/error.hpp"

namespace artillery::net {
namespace {

constexpr std::size_t pipe_chunk_min = 512;
constexpr std::size_t pipe_chunk_max = std::size_t{16} << 10U;

/// What a frame counts in a queue. Even an empty one takes memory.
std::size_t queued_size(std::size_t length) noexcept {
  return length + sizeof(bytes);
}

}  // namespace

/// Call this under the mutex.
void pipe::wake(inbox& whose) {
  if (whose.wakes == nullptr || whose.is_woken) return;
  whose.wakes->post([weak = whose.end] {
    if (const auto end = weak.lock()) end->run();
  });
  whose.is_woken = true;
}

piped_stream::piped_stream(std::shared_ptr<pipe> shared, pipe::side which, std::shared_ptr<mailbox> own,
                           const connection& identity, const stream_limits& limits, listener& told,
                           stream_counters& counters)
    : pipe_{std::move(shared)},
      side_{static_cast<std::size_t>(which)},
      mailbox_{std::move(own)},
      identity_{identity},
      limits_{limits},
      told_{&told},
      counters_{counters} {}

void piped_stream::start() {
  const std::lock_guard guard{pipe_->mutex_};
  own().wakes = mailbox_;
  own().end = weak_from_this();
  pipe_->wake(own());
}

void piped_stream::refuse(pipe& shared, pipe::side which) {
  const std::lock_guard guard{shared.mutex_};
  pipe::inbox& peer = shared.inboxes_[1 - static_cast<std::size_t>(which)];
  if (!peer.sender_ended) peer.sender_ended = std::make_error_code(std::errc::connection_aborted);
  shared.wake(peer);
}

// --- sending ---

bool piped_stream::send(bytes_view header, std::span<const bytes> body) {
  if (told_ == nullptr || closed_) return false;
  std::size_t length = header.size();
  for (const bytes& part : body) length += part.size();
  const bool is_oversized = length > limits_.frame_size_max;
  if (is_oversized || unhandled_ + outgoing_size_ + length > limits_.queue_bytes_max) {
    ++(is_oversized ? counters_.oversized_sent : counters_.overflows);
    fail(is_oversized ? errc::too_large : errc::would_overflow);
    return false;
  }
  outgoing_.push_back(joined(header, body, length));
  outgoing_size_ += queued_size(length);
  if (!is_congested_ && unhandled_ + outgoing_size_ > limits_.queue_bytes_high) {
    is_congested_ = true;
    run_soon();  // reports it
  }
  if (!std::exchange(is_flush_due_, true) && !told_->will_flush(*this)) run_soon();
  return true;
}

/// Returns a frame in one piece. Small frames share their memory.
bytes piped_stream::joined(bytes_view header, std::span<const bytes> body, std::size_t length) {
  if (header.empty() && body.size() == 1 && body.front().retained() <= 2 * length) return body.front();
  const auto fill = [&](std::byte* to) {
    to = std::copy(header.begin(), header.end(), to);
    for (const bytes& part : body) to = std::copy_n(part.data(), part.size(), to);
  };
  if (length > pipe_chunk_max / 4) {
    bytes_buffer alone{length};
    fill(alone.data());
    return std::move(alone).freeze(length);
  }
  if (outgoing_.empty() && chunk_.sole_owner()) chunk_used_ = 0;
  if (chunk_.capacity() - chunk_used_ < length) {
    chunk_ = bytes_buffer{std::clamp(4 * std::max(chunk_.capacity(), length), pipe_chunk_min, pipe_chunk_max)};
    chunk_used_ = 0;
  }
  if (length != 0) fill(chunk_.data() + chunk_used_);
  return chunk_.share(std::exchange(chunk_used_, chunk_used_ + length), length);
}

void piped_stream::flush() {
  if (!std::exchange(is_flush_due_, false) || told_ == nullptr) return;
  const std::lock_guard guard{pipe_->mutex_};
  hand_over();
}

/// Call this under the mutex.
void piped_stream::hand_over() {
  pipe::inbox& to = other();
  if (to.frames.empty())
    to.frames.swap(outgoing_);
  else
    to.frames.insert(to.frames.end(), std::move_iterator{outgoing_.begin()}, std::move_iterator{outgoing_.end()});
  outgoing_.clear();
  to.unhandled += std::exchange(outgoing_size_, 0);
  unhandled_ = to.unhandled;
  pipe_->wake(to);
}

void piped_stream::report_arriving() {
  const std::lock_guard guard{pipe_->mutex_};
  other().has_progress = true;
  pipe_->wake(other());
}

// --- receiving ---

void piped_stream::hold(bool is_held) {
  if (!std::exchange(is_held_, is_held) || is_held) return;
  was_released_ = true;
  run_soon();
}

void piped_stream::run_soon() {
  const std::lock_guard guard{pipe_->mutex_};
  pipe_->wake(own());
}

void piped_stream::run() {
  if (told_ == nullptr) return;
  flush();
  bool has_progress = false;
  bool is_refusal = false;
  std::error_code ends = closed_;
  {
    const std::lock_guard guard{pipe_->mutex_};
    pipe::inbox& here = own();
    here.is_woken = false;
    if (arrived_.empty())
      arrived_.swap(here.frames);
    else
      arrived_.insert(arrived_.end(), std::move_iterator{here.frames.begin()}, std::move_iterator{here.frames.end()});
    here.frames.clear();
    has_progress = std::exchange(here.has_progress, false);
    if (!ends) ends = here.sender_ended;
    is_refusal = here.is_refusal;
    unhandled_ = other().unhandled;
    if (unhandled_ < limits_.queue_bytes_low || unhandled_ == 0) is_congested_ = false;
    other().is_sender_waiting = is_congested_;
  }
  if (!ends) watch_queue();
  if (has_progress && told_ != nullptr && !closed_) told_->stream_progress(*this, transfer::arriving);
  take_frames(static_cast<bool>(ends));
  was_released_ = false;
  if (is_refusal && told_ != nullptr) told_->stream_refused(*this, ends);
  if (!ends || told_ == nullptr) return;
  listener& told = *told_;
  abort();
  told.stream_ended(*this, ends);
}

/// The last frames of a peer are passed on even during a pause, which nothing would end any more.
void piped_stream::take_frames(bool is_last) {
  const auto takes_more = [&] {
    return told_ != nullptr && !closed_ && next_ < arrived_.size() && (is_last || !is_paused());
  };
  if (!takes_more()) return;
  listener& told = *told_;  // `abort` forgets it
  std::size_t handled = 0;
  told.frames_begin();
  while (takes_more()) {
    const bytes frame = std::move(arrived_[next_++]);
    handled += queued_size(frame.size());
    told.stream_frame(*this, frame);
  }
  if (next_ == arrived_.size()) {
    arrived_.clear();
    next_ = 0;
  }
  {
    const std::lock_guard guard{pipe_->mutex_};
    pipe::inbox& here = own();
    here.unhandled -= handled;
    const bool has_room = here.unhandled < limits_.queue_bytes_low || here.unhandled == 0;
    if (has_room && std::exchange(here.is_sender_waiting, false)) pipe_->wake(other());
  }
  told.frames_end(*this);
}

void piped_stream::watch_queue() {
  if (std::exchange(is_congestion_told_, is_congested_) != is_congested_)
    told_->stream_state(*this, is_congested_ ? link_state::congested : link_state::writable);
}

// --- the end ---

void piped_stream::close() {
  fail(asio::error::eof);
}

void piped_stream::fail(std::error_code why, bool is_refusal) {
  if (told_ == nullptr || closed_) return;
  closed_ = why;
  const std::lock_guard guard{pipe_->mutex_};
  other().sender_ended = why;
  other().is_refusal = is_refusal;
  hand_over();
  pipe_->wake(own());  // reports the end
}

void piped_stream::abort() noexcept {
  if (std::exchange(told_, nullptr) == nullptr) return;
  outgoing_.clear();
  try {
    refuse(*pipe_, static_cast<pipe::side>(side_));
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): without memory, the peer's time limits end it
  }
}

}  // namespace artillery::net

#include "net/link/io/channel_stream.hpp"

#include <exception>
#include <new>
#include <utility>

#include "artillery/error.hpp"

namespace artillery::net {

channel_stream::channel_stream(std::shared_ptr<framed_stream> own, std::uint64_t received,
                               std::shared_ptr<shared_links> links, std::shared_ptr<mailbox> here,
                               stream::listener& told, stream_counters& counters)
    : own_{std::move(own)},
      links_{std::move(links)},
      mailbox_{std::move(here)},
      strand_{mailbox_->executor()},
      core_{own_->identity(), received},
      told_{&told},
      counters_{counters},
      reads_congested_{own_->identity().outgoing()} {
  own_->set_listener(*this);
  if (reads_congested_) own_->read_while_congested();  // also after it was held
}

// --- sending ---

bool channel_stream::send(bytes_view header, std::span<const bytes> body) {
  if (!is_open()) return false;
  // Behind queued frames, this one needs no write of its own.
  if (core_.is_bound() && !own_->has_queue() && send_shared(header, body)) return true;
  send_own(core_.send_own());
  return own_->send(header, body);
}

bool channel_stream::send_shared(bytes_view header, std::span<const bytes> body) {
  const shared_links::access locked{*links_};
  const bool is_sent = core_.send_shared(locked.set(), header, body);
  locked.wake();
  if (!is_sent) return false;
  ++counters_.frames_sent;
  ++counters_.frames_shared;
  counters_.bytes_sent += frame_decoder::length_size + header.size();
  for (const bytes& part : body) counters_.bytes_sent += part.size();
  return true;
}

void channel_stream::send_own(const channel_core::own_frames& frames) {
  for (const bytes& each : frames) own_->send({}, {&each, 1});
}

// --- receiving ---

void channel_stream::frames_begin() {
  kept_ = shared_from_this();
  reader_ = told_;
  reader_->frames_begin();
}

void channel_stream::frames_end(stream& /*from*/) {
  const auto self = std::move(kept_);
  std::exchange(reader_, nullptr)->frames_end(*this);
}

void channel_stream::stream_frame(stream& /*from*/, const bytes& frame) {
  if (core_.receive_own(frame)) told_->stream_frame(*this, frame);
  take_shared();
}

std::function<void()> channel_stream::runner() {
  return [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run();
  };
}

void channel_stream::run() {
  if (!is_open()) return;
  frames_begin();
  try {
    update();
    take_shared();
  } catch (const std::bad_alloc&) {
    end(std::make_error_code(std::errc::not_enough_memory));
  }
  frames_end(*this);
}

void channel_stream::update() {
  const std::optional<channel_id> before = core_.channel();
  channel_core::own_frames frames;
  {
    const shared_links::access locked{*links_};
    frames = core_.update(locked.set(), before ? time_point{} : clock::now());  // only a new channel needs the time
    const std::optional<channel_id>& after = core_.channel();
    if (before && before != after) locked.forget(*before);
    if (after && before != after) locked.watch(*after, {mailbox_, runner()});
    locked.wake();
  }
  send_own(frames);
}

bool channel_stream::is_paused() const noexcept {
  return is_held_ || (own_->is_congested() && !reads_congested_);
}

void channel_stream::take_shared() {
  while (is_open()) {
    if (core_.needs_update()) update();
    const std::optional<bytes> frame = is_paused() ? std::nullopt : core_.next_shared();
    if (!frame) break;
    ++counters_.frames_received;
    counters_.bytes_received += frame_decoder::length_size + frame->size();
    told_->stream_frame(*this, *frame);
  }
  if (!is_open()) return;
  if (core_.is_malformed()) return end(errc::malformed);
  own_->hold(is_held_ || core_.holds_own());
  // A short congestion ends without a report.
  if (core_.has_shared_frames() && is_paused() && !is_held_ && !is_congestion_told_) mailbox_->post(runner());
}

void channel_stream::stream_state(stream& /*which*/, link_state state) {
  if (told_ == nullptr) return;
  is_congestion_told_ = state == link_state::congested;
  if (!is_congestion_told_ && core_.has_shared_frames()) mailbox_->post(runner());
  const auto self = shared_from_this();
  told_->stream_state(*this, state);
}

void channel_stream::stream_progress(stream& /*which*/, transfer what) {
  if (told_ != nullptr) told_->stream_progress(*this, what);
}

void channel_stream::hold(bool is_held) {
  is_held_ = is_held;
  is_held ? own_->hold(true) : mailbox_->post(runner());
}

void channel_stream::read_while_congested() {
  own_->read_while_congested();
  if (!std::exchange(reads_congested_, true)) mailbox_->post(runner());
}

// --- the end ---

void channel_stream::close() {
  if (!is_open()) return;
  is_closing_ = true;
  send_own(release());
  own_->close();
}

channel_core::own_frames channel_stream::release() {
  const std::optional<channel_id> channel = core_.channel();
  if (!channel) return {};
  const shared_links::access locked{*links_};
  locked.forget(*channel);
  channel_core::own_frames last = core_.release(locked.set());
  locked.wake();
  return last;
}

void channel_stream::end(std::error_code why) {
  if (told_ == nullptr) return;
  const auto self = shared_from_this();
  stream::listener& told = *told_;
  abort();
  told.stream_ended(*this, why);
}

void channel_stream::abort() noexcept {
  if (std::exchange(told_, nullptr) == nullptr) return;
  try {
    // A plain stream would have written these frames already. Outside the strand, the execution context is ending.
    if (const channel_core::own_frames last = release(); !last.empty() && strand_.running_in_this_thread()) {
      send_own(last);
      own_->flush();
    }
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): without memory, the last frames are lost
  }
  own_->abort();
}

}  // namespace artillery::net

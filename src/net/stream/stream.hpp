#pragma once

#include <span>
#include <system_error>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"

namespace artillery::net {

/// One end of a connection that carries frames: over TCP (`framed_stream`), or within this process (`piped_stream`).
/// Everything runs on one strand.
///
/// An accepted stream that is congested passes on no frames until it is writable again. So a peer cannot request more
/// than it receives. Outgoing streams go on: if both ends stopped, each could wait for the other.
class stream {
public:
  /// Receives what happens on a stream. Never called from within `send` or `close`.
  class listener {
  public:
    /// The frames that a read has delivered follow, and then `frames_end`.
    virtual void frames_begin() {}
    virtual void frames_end(stream& /*from*/) {}
    virtual void stream_frame(stream& from, const bytes& frame) = 0;
    virtual void stream_state(stream& which, link_state state) = 0;
    /// `arriving`: a read delivered part of a frame and completed none. `leaving`: the peer took more after the send
    /// buffer had been full.
    virtual void stream_progress(stream& /*which*/, transfer /*what*/) {}
    /// The two ends have no key in common, or only one has keys. `stream_ended` follows.
    virtual void stream_refused(stream& /*which*/, std::error_code /*why*/) {}
    /// The stream ended by itself: broken, closed by the peer, or completely closed. No further calls follow.
    virtual void stream_ended(stream& which, std::error_code why) = 0;
    /// Frames are queued. Returns whether the listener calls `flush`, soon but not from within this call.
    virtual bool will_flush(stream& /*which*/) { return false; }

  protected:
    ~listener() = default;
  };

  virtual ~stream() = default;
  stream(const stream&) = delete;
  stream& operator=(const stream&) = delete;

  [[nodiscard]] virtual const connection& identity() const noexcept = 0;
  /// Whether a peer that was refused will connect again at once, with its next key.
  [[nodiscard]] virtual bool peer_has_another_key() const noexcept { return false; }
  /// Queues one frame. Returns false if the stream cannot take it; a stream that was up then ends soon.
  virtual bool send(bytes_view header, std::span<const bytes> body) = 0;
  /// Sends what is queued.
  virtual void flush() = 0;
  /// While it is held, the stream passes on no frames.
  virtual void hold(bool is_held) = 0;
  /// An accepted socket is not read while it is congested, so that a peer cannot pile up answers. This ends that rule.
  virtual void read_while_congested() {}
  /// Ends the stream in an orderly way after sending what is queued. Only `stream_ended` is called after this.
  virtual void close() = 0;
  /// Ends the stream at once. The listener gets no further calls.
  virtual void abort() noexcept = 0;

protected:
  stream() = default;
};

}  // namespace artillery::net

#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <memory>
#include <mutex>

#include "artillery/clock.hpp"
#include "net/mailbox.hpp"
#include "net/stream/framed_stream.hpp"
#include "net/stream/piped_stream.hpp"

namespace artillery::net {

/// Another strand, to which a hub moves accepted streams, so that several threads serve them. The lane reads and writes
/// their sockets, and answers some frames by itself. All other frames pass through a pipe to the hub, for which the
/// stream stays the same.
class lane : public std::enable_shared_from_this<lane> {
public:
  /// Answers frames on the strand of a lane.
  class responder {
  public:
    virtual ~responder() = default;
    responder(const responder&) = delete;
    responder& operator=(const responder&) = delete;

    /// The frames of one read follow.
    virtual void frames_begin() = 0;
    /// Sends the answer to a frame. Returns false if the hub must get the frame.
    virtual bool answer(const bytes& frame, stream& to) = 0;

  protected:
    responder() = default;
  };

  /// The lane holds nothing that belongs to the context of `executor`, which may therefore be destroyed first.
  lane(const asio::any_io_executor& executor, const stream_limits& limits, std::unique_ptr<responder> answers);
  ~lane() { mailbox_->close(); }
  lane(const lane&) = delete;
  lane& operator=(const lane&) = delete;

  /// Continues a stream here. The hub has the acceptor's side of `to_hub`. Any thread.
  void take(framed_stream::parts what, std::shared_ptr<pipe> to_hub);
  /// Returns since when a stream waits for the executor to take it; `time_point::max()` if none does. Any thread.
  [[nodiscard]] time_point waits_since() const noexcept { return waits_since_; }
  /// Destroys the responder, after waiting for a call that runs. Any thread.
  void stop_answering() noexcept;
  /// Returns the counters of all sockets that the lane ever had. Any thread.
  [[nodiscard]] stream_counters counters() const;

private:
  class served_stream;

  void publish_counters();

  const std::shared_ptr<mailbox> mailbox_;
  std::atomic<time_point> waits_since_{time_point::max()};
  stream_limits limits_;
  stream_counters counters_;  // used only on the lane's strand

  std::mutex answering_;  // held for the frames of a read
  std::unique_ptr<responder> responder_;

  mutable std::mutex counting_;
  stream_counters counted_;  // a recent copy
};

}  // namespace artillery::net

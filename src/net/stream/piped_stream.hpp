#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <system_error>
#include <vector>

#include "net/mailbox.hpp"
#include "net/stream/framed_stream.hpp"
#include "net/stream/stream.hpp"
#include "net/stream/stream_limits.hpp"

namespace artillery::net {

class piped_stream;

/// The memory that the two ends of a connection within this process share.
class pipe {
public:
  enum class side : std::uint8_t { opener, acceptor };

private:
  friend class piped_stream;

  /// What one end has not handled yet.
  struct inbox {
    std::shared_ptr<mailbox> wakes;  // null until the end has started
    std::weak_ptr<piped_stream> end;
    std::vector<bytes> frames;
    std::size_t unhandled = 0;  // bytes of these, and of those that the end has taken and still holds
    bool is_woken = false;
    bool has_progress = false;
    bool is_sender_waiting = false;  // for room
    std::error_code sender_ended;    // why; none: it has not
    bool is_refusal = false;         // see `listener::stream_refused`
  };

  void wake(inbox& whose);

  std::mutex mutex_;
  std::array<inbox, 2> inboxes_;
};

/// One end of a connection within this process. It needs no system call, and no encryption. The two ends may belong to
/// different strands and execution contexts. Each end must be owned by a `shared_ptr`.
class piped_stream final : public stream, public std::enable_shared_from_this<piped_stream> {
public:
  /// `own`: leads to the strand of this end.
  piped_stream(std::shared_ptr<pipe> shared, pipe::side which, std::shared_ptr<mailbox> own, const connection& identity,
               const stream_limits& limits, listener& told, stream_counters& counters);
  ~piped_stream() override { abort(); }

  /// Starts to pass on frames, also those that the other end has sent already. Does not report `up`.
  void start();
  /// Ends a pipe in place of an end that will not be made. Any thread.
  static void refuse(pipe& shared, pipe::side which);

  [[nodiscard]] const connection& identity() const noexcept override { return identity_; }
  bool send(bytes_view header, std::span<const bytes> body) override;
  /// Lets the other end report that part of a frame has arrived.
  void report_arriving();
  /// Like `close`, but the other end reports this error. `is_refusal`: also by `stream_refused`.
  void fail(std::error_code why, bool is_refusal = false);
  void flush() override;
  /// A stream that is released passes on the waiting frames, even if it is held again before that.
  void hold(bool is_held) override;
  void close() override;
  /// The other end reports `std::errc::connection_aborted`.
  void abort() noexcept override;

private:
  [[nodiscard]] pipe::inbox& own() const noexcept { return pipe_->inboxes_[side_]; }
  [[nodiscard]] pipe::inbox& other() const noexcept { return pipe_->inboxes_[1 - side_]; }
  [[nodiscard]] bool is_paused() const noexcept {
    return (is_held_ && !was_released_) || (is_congested_ && !identity_.outgoing());
  }
  [[nodiscard]] bytes joined(bytes_view header, std::span<const bytes> body, std::size_t length);
  void hand_over();
  void run_soon();
  void run();
  void take_frames(bool is_last);
  void watch_queue();

  friend class pipe;

  std::shared_ptr<pipe> pipe_;
  std::size_t side_;
  std::shared_ptr<mailbox> mailbox_;
  connection identity_;
  const stream_limits& limits_;
  listener* told_;  // null after the end
  stream_counters& counters_;
  bytes_buffer chunk_;
  std::size_t chunk_used_ = 0;
  std::vector<bytes> outgoing_;
  std::size_t outgoing_size_ = 0;
  std::size_t unhandled_ = 0;  // by the other end, when this one last looked
  std::vector<bytes> arrived_;
  std::size_t next_ = 0;  // in `arrived_`
  bool is_flush_due_ = false;
  bool is_held_ = false;
  bool was_released_ = false;
  bool is_congested_ = false;
  bool is_congestion_told_ = false;
  std::error_code closed_;  // why this end has closed; none: it has not
};

}  // namespace artillery::net

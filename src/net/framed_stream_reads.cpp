// A busy stream saves a system call at each read: see counted_read.hpp. Such a read does not show a reset that has
// arrived together with its bytes, and epoll does not report it again. So the stream checks for it at intervals.

#include <chrono>
#include <utility>

#include "net/framed_stream.hpp"

namespace artillery::net {
namespace {

constexpr duration end_check_interval = std::chrono::milliseconds{250};
// Number of reads in one interval that save more than its check costs.
constexpr std::size_t busy_reads_min = 16;

}  // namespace

void framed_stream::note_read(std::size_t count) {
  ++counters_->reads;
  counters_->bytes_received += count;
  if (++recent_reads_ < busy_reads_min || counts_unread_ || phase_ != phase::up) return;
  counts_unread_ = true;
  report_unread(socket_.native_handle(), true);
  check_for_end_later();
}

void framed_stream::check_for_end_later() {
  recent_reads_ = 0;
  timer_.expires_after(end_check_interval);
  timer_.async_wait([self = shared_from_this()](std::error_code error) {
    if (error || self->phase_ != phase::up) return;
    if (self->recent_reads_ < busy_reads_min || peer_has_ended(self->socket_.native_handle()))
      return self->end_counted_reads();
    self->check_for_end_later();
  });
}

void framed_stream::end_counted_reads() {
  if (!std::exchange(counts_unread_, false)) return;
  recent_reads_ = 0;
  report_unread(socket_.native_handle(), false);
  // This wait makes epoll report the socket again. The read then finds the end, after all bytes before it.
  if (peer_has_ended(socket_.native_handle()))
    socket_.async_wait(asio::socket_base::wait_error, [](std::error_code) {});
}

}  // namespace artillery::net

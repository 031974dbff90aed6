#include "redis/server/send_batch.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <span>
#include <system_error>

#ifdef ARTILLERY_HAS_URING
#include <liburing.h>
#include <sys/prctl.h>
#endif

namespace tool::agent {
namespace {

/// The first sockets of a larger batch would wait too long.
constexpr std::size_t batch_size_max = 64;
/// Smaller batches are not worth a ring.
constexpr std::size_t batch_size_min = 8;
/// With `MSG_DONTWAIT`, io_uring reports a full socket at once, and does not keep the text.
constexpr int batch_flags = MSG_DONTWAIT | MSG_NOSIGNAL;

}  // namespace

#ifdef ARTILLERY_HAS_URING

struct send_batch::ring {
  ring() noexcept : error{-io_uring_queue_init(batch_size_max, &queues, 0)} {
    // Linux has this feature since 5.7. Before 5.6 it has rings that cannot send.
    if (error != 0 || (queues.features & IORING_FEAT_FAST_POLL) != 0) return;
    io_uring_queue_exit(&queues);
    error = EOPNOTSUPP;
  }
  ring(const ring&) = delete;
  ring& operator=(const ring&) = delete;
  ~ring() {
    if (error == 0) io_uring_queue_exit(&queues);
  }

  io_uring queues{};
  int error;
};

std::size_t send_batch::send_together() {
  // A filter may answer io_uring by killing the process, and there is no way to ask it before.
  if (ring_ == nullptr && ::prctl(PR_GET_SECCOMP) > 0) {
    is_refused_ = true;
    obstacle_ = "the agent runs under a seccomp filter";
    return 0;
  }
  if (ring_ == nullptr) ring_ = std::make_unique<ring>();
  int result = -ring_->error;
  if (result == 0) {
    for (message& each : messages_) {
      io_uring_sqe* const entry = io_uring_get_sqe(&ring_->queues);
      io_uring_prep_send(entry, each.socket, each.text.data(), each.text.size(), batch_flags);
      io_uring_sqe_set_data(entry, &each);
    }
    result = io_uring_submit(&ring_->queues);
  }
  const auto tried = static_cast<std::size_t>(std::max(result, 0));
  for (std::size_t i = 0; i < tried; ++i) {
    io_uring_cqe* done = nullptr;
    while (io_uring_wait_cqe(&ring_->queues, &done) != 0) continue;  // a signal has interrupted it
    static_cast<message*>(io_uring_cqe_get_data(done))->sent = static_cast<std::size_t>(std::max(done->res, 0));
    io_uring_cqe_seen(&ring_->queues, done);
  }
  obstacle_.clear();
  if (tried == messages_.size()) return tried;
  ring_.reset();  // it must not send the others later
  const int why = result < 0 ? -result : EINVAL;
  is_refused_ = why != EMFILE && why != ENFILE && why != ENOMEM && why != EAGAIN;
  obstacle_ = "io_uring: " + std::system_category().message(why);
  return tried;
}

#else

struct send_batch::ring {};

std::size_t send_batch::send_together() {
  is_refused_ = true;
  obstacle_ = "the command was built without liburing";
  return 0;
}

#endif

send_batch::send_batch() = default;
send_batch::~send_batch() = default;

void send_batch::add(sender& by, int socket, std::string_view text) {
  if (messages_.size() == batch_size_max) send();
  messages_.push_back({&by, socket, text});
}

void send_batch::send() {
  const std::size_t tried = messages_.size() < batch_size_min || is_refused_ ? 0 : send_together();
  for (message& each : std::span{messages_}.subspan(tried)) {
    const ssize_t sent = ::send(each.socket, each.text.data(), each.text.size(), batch_flags);
    each.sent = static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
  }
  for (const message& each : messages_) each.by->batch_sent(each.sent);
  messages_.clear();
}

}  // namespace tool::agent

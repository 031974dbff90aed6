#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <chrono>
#include <exception>
#include <thread>
#include <utility>

#include "net/file/linux_file.hpp"
#include "net/file/sync_batch.hpp"

namespace artillery::net {
namespace {

/// Uses Linux AIO, which syncs files since Linux 4.18. Unlike io_uring, container runtimes allow it by default.
class linux_sync_batch final : public sync_batch {
public:
  linux_sync_batch() = default;
  linux_sync_batch(const linux_sync_batch&) = delete;
  linux_sync_batch& operator=(const linux_sync_batch&) = delete;
  ~linux_sync_batch() override { close(); }

  std::size_t submit(std::span<const int> files, std::error_code& refusal) override {
    refusal = open();
    if (refusal) return 0;
    const std::size_t count = std::min(files.size(), files_max);
    std::array<iocb*, files_max> list{};
    for (std::size_t i = 0; i < count; ++i) {
      requests_[i].aio_data = i;
      requests_[i].aio_lio_opcode = IOCB_CMD_FDSYNC;
      requests_[i].aio_fildes = static_cast<std::uint32_t>(files[i]);
      list[i] = &requests_[i];
    }
    const auto started = static_cast<std::size_t>(std::max(0L, ::syscall(SYS_io_submit, context_, count, list.data())));
    if (started == 0) {
      refusal = last_file_error();
      close();
    }
    for (std::size_t i = 0; i < started; ++i) running_.set(i);
    return started;
  }

  void collect(std::size_t count, std::optional<duration> timeout, std::vector<result>& into) override {
    into.clear();
    long found = get_events(count, timeout);
    while (found < 0 && errno == EINTR) found = get_events(count, timeout);
    if (found < 0) return fail_all(last_file_error(), into);
    for (const io_event& each : std::span{events_}.first(static_cast<std::size_t>(found))) {
      into.push_back({static_cast<std::size_t>(each.data), {static_cast<int>(-each.res), std::system_category()}});
      running_.reset(into.back().index);
    }
  }

private:
  std::error_code open() {
    if (context_ != 0) return {};
    // A filter of system calls may allow only some of these.
    if (::syscall(SYS_io_setup, files_max, &context_) == 0 && get_events(0, duration{0}) == 0) return {};
    const std::error_code error = last_file_error();
    close();
    return error;
  }

  /// Uses another thread, since `io_destroy` takes about 35 ms, and an event loop may destroy this object.
  void close() noexcept {
    if (context_ == 0) return;
    const auto destroy = [context = std::exchange(context_, 0)] { ::syscall(SYS_io_destroy, context); };
    try {
      std::thread{destroy}.detach();
    } catch (const std::exception&) {
      destroy();
    }
  }

  long get_events(std::size_t count, std::optional<duration> timeout) {
    constexpr std::chrono::seconds second{1};
    const std::chrono::nanoseconds time = timeout.value_or(duration{0});
    // Not `timespec`, which may be wider than this call expects on a 32-bit system.
    const std::array limit{static_cast<long>(time / second), static_cast<long>((time % second).count())};
    return ::syscall(SYS_io_getevents, context_, count, events_.size(), events_.data(),
                     timeout ? limit.data() : nullptr);
  }

  /// A sync with an unknown result has failed: a second one could succeed although the data is lost.
  void fail_all(std::error_code error, std::vector<result>& into) {
    for (std::size_t i = 0; i < files_max; ++i) {
      if (running_[i]) into.push_back({i, error});
    }
    running_.reset();
    close();
  }

  aio_context_t context_ = 0;
  std::bitset<files_max> running_;
  std::array<iocb, files_max> requests_{};
  std::array<io_event, files_max> events_{};
};

}  // namespace

std::unique_ptr<sync_batch> make_sync_batch() {
  return std::make_unique<linux_sync_batch>();
}

}  // namespace artillery::net

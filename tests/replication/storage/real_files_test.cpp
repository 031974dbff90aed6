// The log of a replica in real files, while calls of the system fail.
#include <sys/syscall.h>
#include <unistd.h>

#include <asio/bind_cancellation_slot.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <string>
#include <system_error>

#include "artillery/replication.hpp"
#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/segment.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery::replication;

namespace {

/// Number of files that can still be moved; negative: any.
std::atomic<int> renames_left{-1};

/// Number of syncs that a signal interrupts.
std::atomic<int> interruptions{0};

std::atomic<bool> do_syncs_hang{false};
std::atomic<bool> has_sync_hung{false};

}  // namespace

/// These take the place of the system's functions, so that a test can let them fail.
extern "C" int fsync(int file) {
  if (do_syncs_hang) has_sync_hung = true;
  do_syncs_hang.wait(true);
  return static_cast<int>(::syscall(SYS_fsync, file));
}
extern "C" int fdatasync(int file) {
  if (interruptions > 0) {
    --interruptions;
    errno = EINTR;
    return -1;
  }
  return static_cast<int>(::syscall(SYS_fdatasync, file));
}
extern "C" int renameat(int from, const char* name, int to, const char* new_name) {
  if (renames_left == 0) {
    errno = EIO;
    return -1;
  }
  if (renames_left > 0) --renames_left;
  return static_cast<int>(::syscall(SYS_renameat, from, name, to, new_name));
}

TEST_CASE("a replica that ends while its disk hangs leaves the event loop to other work", "[replication][storage]") {
  const support::scratch_directory scratch;
  asio::io_context io;
  replica_config config;
  config.chain = 1;
  config.self = {{1, 2}, 1};
  replica_options options;
  options.directory = scratch.file("chain");
  replica alone{io.get_executor(), config, options};
  asio::cancellation_signal stop;
  bool has_ended = false;
  alone.async_run(asio::bind_cancellation_slot(stop.slot(), [&](std::error_code /*why*/) { has_ended = true; }));
  do_syncs_hang = true;
  while (!has_ended && !has_sync_hung) io.poll();
  stop.emit(asio::cancellation_type::all);
  io.poll();
  CHECK_FALSE(has_ended);

  do_syncs_hang = false;
  do_syncs_hang.notify_all();
  io.run();
  CHECK(has_ended);
}

TEST_CASE("a signal that interrupts a sync does not end the log", "[replication][storage]") {
  const support::scratch_directory scratch;
  memory_store objects{1};
  std::promise<void> begun;
  std::promise<std::error_code> continued;
  chain_disk log{{.synced = [&](std::uint64_t items) { items == 1 ? begun.set_value() : continued.set_value({}); },
                  .failed = [&](const disk_problem& why) { continued.set_value(why.code); },
                  .full = {},
                  .free_again = {}}};
  REQUIRE_FALSE(log.open(scratch.file("chain"), {7, {1, 2}}, objects));
  log.keep(kept_name{1});
  log.flush();
  begun.get_future().wait();
  interruptions = 3;
  log.keep(kept_mark{});
  log.flush();
  CHECK(continued.get_future().get() == std::error_code{});
  CHECK(interruptions == 0);
}

TEST_CASE("a log that was set aside only in part does not pass for an older one", "[replication][storage]") {
  const support::scratch_directory scratch;
  for (const std::uint64_t number : {5U, 2U, 8U, 1U, 7U, 3U, 6U, 4U}) std::ofstream{scratch.file(segment_name(number))};
  renames_left = 3;
  std::string where;
  CHECK(chain_disk::set_aside(scratch.file(""), where).code == std::errc::io_error);
  renames_left = -1;
  for (std::uint64_t number = 1; number <= 8; ++number) {
    INFO(number);
    CHECK(std::filesystem::exists(scratch.file(segment_name(number))) == (number > 3));
  }
}

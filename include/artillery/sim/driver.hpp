#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/sim.hpp"

namespace artillery::sim {

/// Configuration of a `driver`.
struct driver_config {
  /// Address on which the program receives datagrams (UDP) and streams (TCP). If the port is 0, the driver chooses one
  /// that is free for both. Default: a free port on loopback.
  endpoint bind = endpoint::v4(127, 0, 0, 1, 0);
  /// Directory for the records of `persist`. The driver creates and locks it. If it is empty (default), the program
  /// must not call `persist`.
  std::string directory = {};
  stream_limits streams = {};  ///< limits of each stream's send queue
  /// Receives the cause of every error in words. If no function is set (default), nothing is logged.
  log_sink log = {};
  /// Keys that encrypt and authenticate all messages: see docs/operating/security.md. By default, nothing is encrypted,
  /// and anyone who reaches the port can send messages to the program.
  std::shared_ptr<cluster_keys> keys = {};
};

/// Runs a `program` on real sockets, timers and a real file, so that the tested program is the one that runs. Link
/// `artillery::sim_driver`.
///
/// The program receives the same inputs as in a world, one at a time, on a strand of the executor. Its times are those
/// of `artillery::clock`. `persist` appends to the file `records` in the directory. Another thread writes and syncs the
/// file, several records at once. `recover` receives whole records only: the driver removes a write that a crash
/// interrupted. The file only grows, unless `recover` removes records, and is read into memory at each start.
///
/// `completed` reports the disk's errors, or `errc::would_overflow` if more than 64 MiB wait to be written. After a
/// failed sync, every later `persist` fails, too: restart the program when the disk works again.
///
/// Unlike in a world, the clock restarts when the host boots, and `transfer` also reports `leaving`.
///
/// The file begins with the line `artillery records 1`. A batch follows for each fsync, with little-endian numbers:
/// - 4 bytes: the size of the body
/// - 4 bytes: the CRC-32C of the body
/// - 4 bytes: the CRC-32C of these two fields, followed by the batch's offset in the file as 8 bytes
/// - the body: for each record, its size in 4 bytes and its content
///
/// A driver is move-only. The destructor may run at any time, and stops the program. Thread safety: all member
/// functions may be called from any thread until the destructor begins.
class driver {
public:
  /// Creates a driver, which starts nothing before `async_run`. The executor's context must outlive the driver. The
  /// program is destroyed with the driver's last handler, which may be after the driver itself.
  driver(asio::any_io_executor executor, driver_config config, std::unique_ptr<program> what);
  /// Stops the program, as a crash would.
  ~driver();
  /// @{
  /// Passes the driver on, with its operations. An assignment first ends the driver that it replaces.
  driver(driver&& other) noexcept;
  driver& operator=(driver&& other) noexcept;
  /// @}

  /// Opens the sockets, reads the records, calls `recover` and `start`, and then runs the program.
  /// Completes: when the driver is cancelled, or cannot continue. The port and the directory are then free.
  /// Signature: void(std::error_code).
  /// Errors: asio::error::operation_aborted (cancelled or destroyed); errc::invalid_configuration (no program, wrong
  /// stream limits, or `persist` without a directory); errc::already_running; errc::not_running (the driver has run
  /// before); errc::invariant_broken (the program threw an exception, or its deadline does not advance);
  /// errc::checksum_mismatch (the file is damaged before its last write); errc::unsupported_version (the file has
  /// another format); std::errc::device_or_resource_busy (another driver uses the directory);
  /// std::errc::address_in_use, or another error of the system.
  /// Cancellation: all types. To the program, this is a crash: it receives no further input.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [self = inside_](detail::completion<void(std::error_code)> done) { start_run(self, std::move(done)); });
  }

  /// Calls `input` on the program's strand, like `world::call`. Never calls it inside this function.
  /// Completes: when `input` has returned. Signature: void(std::error_code).
  /// Errors: errc::not_running (`input` was not called); errc::invariant_broken (it threw, which stops the driver).
  /// Cancellation: none.
  template <class Token>
  auto async_call(std::function<void(program&, time_point, network_effects&)> input, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [self = inside_, input = std::move(input)](detail::completion<void(std::error_code)> done) mutable {
          start_call(self, std::move(input), std::move(done));
        });
  }

  /// Returns the bound address. It is not set (`is_none()`) before the program starts.
  [[nodiscard]] endpoint local_endpoint() const;

private:
  class inside;
  static void start_run(const std::shared_ptr<inside>& self, detail::completion<void(std::error_code)> done);
  static void start_call(const std::shared_ptr<inside>& self,
                         std::function<void(program&, time_point, network_effects&)> input,
                         detail::completion<void(std::error_code)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<inside> inside_;
};

}  // namespace artillery::sim

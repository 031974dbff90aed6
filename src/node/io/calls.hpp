#pragma once

#include <asio/cancellation_signal.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>

#include "artillery/clock.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication.hpp"
#include "net/strand.hpp"
#include "replication/interface/io/object_access.hpp"

// Reads and writes that wait for a chain or are in progress.

namespace artillery::detail {

/// The objects that carry out calls once the chain is in force.
struct call_targets {
  std::shared_ptr<replication::replica> own;    ///< this node's replica, if reads should go to it
  std::shared_ptr<replication::client> client;  ///< null: there is no chain yet
  replication::routing reads;                   ///< routing of the client's reads
};

/// Converts a `try_read` that has found its object.
[[nodiscard]] replication::read_result result_of(const replication::local_read& here);

class call_table;

/// One read or write. It is completed exactly once.
class call : public std::enable_shared_from_this<call> {
public:
  call(time_point deadline, bool can_be_cancelled) noexcept
      : deadline_{deadline}, can_be_cancelled_{can_be_cancelled} {}
  call(const call&) = delete;
  call& operator=(const call&) = delete;
  virtual ~call() = default;

  /// Starts the call with these targets. It removes itself from `table` when it is completed.
  virtual void begin(const call_targets& with, const std::shared_ptr<call_table>& table, std::uint64_t number) = 0;
  virtual void fail(std::error_code why) = 0;

  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
  /// Whether the user's handler has a cancellation slot.
  [[nodiscard]] bool can_be_cancelled() const noexcept { return can_be_cancelled_; }
  /// Cancels the operation that carries out this call, at the user's request. Call it on the table's strand.
  void cancel() {
    is_cancelled_ = true;
    cancellation_.emit(asio::cancellation_type::all);
  }

protected:
  [[nodiscard]] asio::cancellation_slot slot() noexcept {
    return can_be_cancelled_ ? cancellation_.slot() : asio::cancellation_slot{};
  }
  [[nodiscard]] bool is_cancelled() const noexcept { return is_cancelled_; }
  [[nodiscard]] duration time_left() const noexcept;

private:
  time_point deadline_;
  bool can_be_cancelled_;
  asio::cancellation_signal cancellation_;
  bool is_cancelled_ = false;
};

/// All calls of a node to one chain. The chain's client and replica share the strand of this table. The functions of
/// `object_access` may be called from any thread, everything else on the strand.
class call_table final : public std::enable_shared_from_this<call_table>, public replication::object_access {
public:
  call_table(net::strand strand, std::size_t waiting_max, std::size_t value_size_max);

  [[nodiscard]] const asio::any_io_executor& access_executor() const noexcept override {
    return strand_.user_executor();
  }
  [[nodiscard]] std::size_t value_size_max() const noexcept override { return value_size_max_; }
  [[nodiscard]] replication::end_notice& ending() noexcept override { return ending_; }
  void run_query(std::shared_ptr<const replication::query> asked, replication::consistency level,
                 const replication::read_options& options, completion<replication::query_signature> done) override;
  void run_plan(bytes plan, const replication::write_options& options,
                completion<replication::plan_signature> done) override;

  [[nodiscard]] const net::strand& executor() const noexcept { return strand_; }
  /// The same strand, for the handlers of the targets. They run in the turn that completes them.
  [[nodiscard]] const asio::any_io_executor& any_executor() const noexcept { return any_strand_; }

  void read(bytes key, replication::consistency level, const replication::read_options& options,
            completion<void(std::error_code, replication::read_result)> done) override;
  /// Passes a write straight to the client, which spares it two turns on the strand. It goes through the table if it
  /// can be cancelled, if it cannot begin now, or if it could overtake an earlier write.
  void write(replication::write&& what, const replication::write_options& options,
             completion<replication::write_signature> done) override;
  /// Lets this table start direct writes again if the client is destroyed before they happen. Call it before the client
  /// runs.
  void inherit_writes_of(const replication::client& client);

  /// Sets the targets and starts all waiting calls. Without a client there is no chain any more, and new calls wait.
  void serve(call_targets with);
  /// Fails all waiting calls, and new ones until `serve` or `wait_again`.
  void refuse(std::error_code why);
  void wait_again();
  /// Fails all waiting and all new calls, for good.
  void close(std::error_code why);
  /// Starts a call again that has lost its client or replica. After `close`, it fails like a new one.
  void start_over(std::uint64_t number, std::shared_ptr<call> what);
  /// Removes a completed call.
  void forget(std::uint64_t number) { under_way_.erase(number); }

  [[nodiscard]] const call_targets& targets() const noexcept { return targets_; }

private:
  using calls = std::map<std::uint64_t, std::shared_ptr<call>>;

  /// Returns a number for a call that is about to start, and lets `slot` cancel that call.
  [[nodiscard]] std::uint64_t reserve(asio::cancellation_slot slot);
  // These two call `start` on the strand.
  void submit_read(std::uint64_t number, std::shared_ptr<call> what);
  void submit_write(std::uint64_t number, std::shared_ptr<call> what);
  /// Starts a call, or lets it wait for a chain.
  void start(std::uint64_t number, std::shared_ptr<call> what);
  void cancel(std::uint64_t number);
  void begin(std::uint64_t number, const std::shared_ptr<call>& what);
  void fail_waiting(std::error_code why);
  void publish_client();
  void arm();
  void expire();

  net::strand strand_;
  asio::any_io_executor any_strand_{strand_.handing_over()};
  std::size_t waiting_max_;
  std::size_t value_size_max_;
  std::atomic<std::uint64_t> next_{1};
  std::atomic<std::size_t> submitted_writes_{0};  ///< on their way to the strand
  std::mutex mutex_;
  std::shared_ptr<replication::client> direct_;  ///< takes writes now, or null; under the mutex
  call_targets targets_;
  std::error_code refusal_;
  bool closed_ = false;
  calls waiting_;
  calls under_way_;                                     ///< only those that can be cancelled
  std::multimap<time_point, std::uint64_t> deadlines_;  ///< deadlines of the waiting calls
  asio::steady_timer timer_;
  replication::end_notice ending_;
};

}  // namespace artillery::detail

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication/replicated_log.hpp"
#include "log/io/chain_requests.hpp"
#include "log/io/log_calls.hpp"
#include "log/io/log_threads.hpp"
#include "log/io/open_database.hpp"
#include "log/io/shared_position.hpp"
#include "log/log_core.hpp"
#include "net/driver.hpp"
#include "replication/interface/io/embedding.hpp"
#include "replication/io/inbox.hpp"

namespace artillery::replication {

/// The implementation behind a `replicated_log`: it connects the core with replica, threads and callers.
///
/// A step takes all inputs and calls that wait, flushes once, and publishes the core's positions. It holds `mutex_`, so
/// that other threads can read the core, and the handle's destructor can take the threads away. Handlers and log
/// messages follow after the step.
class log_driver final : public net::driver_base, private machines::log_effects {
public:
  /// Use `make_log_driver`.
  log_driver(const log_host& host, state_machine* machine, const log_config& config);

  // --- any thread ---
  using driver_base::run;
  void put(machines::log_call asked);
  void skip(std::uint64_t index, duration timeout, detail::completion<skip_signature> done);
  /// Call this before an entry with a term fails outside the core, so that no later one is appended.
  void drop_entry_of_term();
  /// Returns the index of the newest entry if the barrier has passed.
  [[nodiscard]] std::optional<std::uint64_t> try_barrier() const;
  [[nodiscard]] log_status status() const;
  void visit_metrics(const metric_sink& visit) const;
  /// Detaches the handle: the machine and the files are not used after this, and the replica can have another log.
  void let_go() noexcept;

private:
  friend std::shared_ptr<log_driver> make_log_driver(const log_host& host, state_machine* machine,
                                                     const log_config& config);
  friend std::shared_ptr<log_driver> make_log_driver(const log_host& host, disk_state_machine& machine,
                                                     const log_config& config);
  using ticket = machines::ticket;

  std::error_code on_start() override;
  void on_stop(std::error_code why) override;
  // The log has no sockets of its own.
  void core_receive(const connection& /*from*/, const bytes& /*message*/, time_point /*now*/) override {}
  void core_link(const connection& /*which*/, link_state /*became*/, time_point /*now*/) override {}
  void core_completed(artillery::operation /*op*/, std::error_code /*error*/, time_point /*now*/) override {}
  void core_expire(time_point now) override { take_step(now); }
  [[nodiscard]] std::optional<time_point> core_deadline() const override { return wakes_at_; }
  void hand_on_events() override;
  void drop_events() noexcept override { is_broken_ = true; }

  // the core's effects
  void append(ticket which, machines::log_append what, std::optional<time_point> deadline) override;
  void query(ticket which, const machines::window_query& what) override { chain_->query(which, what); }
  void call(ticket which, const endpoint& to, bytes request) override { chain_->call(which, to, std::move(request)); }
  void reply(std::uint64_t caller, bytes answer) override { chain_->reply(caller, std::move(answer)); }
  void run(ticket which, machines::disk_job job) override { threads_->run(which, std::move(job)); }
  void run(machines::machine_job job) override { threads_->run(std::move(job)); }
  void cancel_digest() override { threads_->cancel_digest(); }
  void submitted(ticket request, std::error_code error, submit_result result) override;
  void trimmed(ticket request, std::error_code error) override { trims_.answer(request, error); }
  void barrier_passed(ticket request, std::error_code error, std::uint64_t index) override {
    barriers_.answer(request, error, index);
  }
  void entries_read(ticket request, std::error_code error, std::vector<committed_entry> entries) override {
    reads_.answer(request, error, std::move(entries));
  }
  void skip_ended(ticket request, std::error_code error, std::string problem) override {
    skips_.answer(request, error, std::move(problem));
  }
  void report(log_level level, const std::string& text) override { reports_.emplace_back(level, text); }

  void wake();
  void take_step(time_point now);
  void follow(const machines::host_state& host);
  void check_snapshot_room(time_point now);
  void begin(machines::log_call& asked, const machines::log_context& at);
  void guard_lead(machines::lead_call& call, ticket number);
  void cancel(ticket number);
  void end_with(std::error_code error, std::string problem);
  void pass_on_results(std::error_code ended);
  void refuse_calls(std::error_code why);

  // constant after `make_log_driver`
  state_machine* const machine_;
  std::unique_ptr<machines::open_database> database_;  // `machine_`, for a `disk_state_machine`
  machines::disk_adapter* engine_ = nullptr;           // of that one
  const log_config config_;
  const std::string fault_;
  const machines::log_places places_;
  const std::function<std::vector<known_node>()> members_;
  const std::shared_ptr<machines::machine_space> space_ = std::make_shared<machines::machine_space>(executor());
  std::shared_ptr<machines::log_port> port_;  // null if no log can run here
  std::shared_ptr<machines::log_inbox> inputs_;

  // used on any thread
  machines::shared_position applied_;
  mutable std::atomic<bool> has_tried_barrier_{false};  // since the last step
  std::atomic<bool> has_dropped_entry_{false};          // likewise
  std::atomic<ticket> next_call_{1};
  std::atomic<std::uint64_t> delivered_term_{0};  // the newest result of `async_lead`
  std::atomic<bool> is_detached_{false};
  inbox<machines::log_call> calls_;

  // guarded by the mutex
  mutable std::mutex mutex_;
  machines::log_core core_;
  std::optional<machines::chain_requests> chain_;   // until the end, or `let_go`
  std::unique_ptr<machines::log_threads> threads_;  // while this log has claimed the port
  std::optional<machines::log_ending> ending_;      // written only on the strand
  std::uint64_t appends_ = 0;
  std::uint64_t submitted_ = 0;
  std::uint64_t submit_errors_ = 0;
  std::uint64_t waited_barriers_ = 0;

  // used only on the strand
  bool is_broken_ = false;  // the core has thrown
  std::optional<time_point> wakes_at_;
  time_point checks_room_at_ = time_point::min();
  std::vector<machines::log_inbox::input> taken_inputs_;
  std::vector<machines::log_call> taken_calls_;
  machines::status_waits status_waits_{config_.waiting_max};
  machines::open_calls<submit_result> submits_;
  machines::open_calls<std::uint64_t> barriers_;
  machines::open_calls<std::vector<committed_entry>> reads_;
  machines::open_calls<> trims_;
  machines::open_calls<std::string> skips_;
  std::vector<std::pair<log_level, std::string>> reports_;
};

}  // namespace artillery::replication

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include "admin/extension.hpp"
#include "admin/guarded_executor.hpp"
#include "artillery/admin.hpp"
#include "node/io/node_observers.hpp"

namespace artillery::admin {

class front_ends;

/// The implementation of `server`. It keeps the front ends open until the server or the node ends. Thread-safe.
class service final : public detail::node_observer, public std::enable_shared_from_this<service> {
public:
  using done = detail::completion<detail::done_signature>;

  /// Like the constructor of `server`, but does not log the problem.
  [[nodiscard]] static server open(const artillery::node& of, const config& settings, extension host);

  /// Use `open`.
  service(const artillery::node& of, std::shared_ptr<log_monitors> monitors);
  service(const service&) = delete;
  service& operator=(const service&) = delete;
  ~service();

  void run(done when_over);
  /// Closes the front ends before it returns, and completes `run`.
  void close(std::error_code why);

  [[nodiscard]] const guarded_executor& executor() const noexcept { return guarded_; }

private:
  friend class server;

  /// Limit of the events that wait for the executor. Further ones are reported as lost.
  static constexpr std::size_t queued_events_max = 4096;

  void on_event(const node_event& what) override;
  void on_log(log_level level, std::string_view component, std::string_view message) override;
  void on_leaving(bool is_leaving) override;
  void on_going(const std::string& lack) override;
  void on_ended() override;
  void on_destroyed() override;

  const asio::any_io_executor of_program_;
  const log_sink log_;
  const guarded_executor guarded_;
  const std::shared_ptr<log_monitors> monitors_;
  std::atomic<std::size_t> queued_events_{0};
  std::atomic<std::uint64_t> lost_events_{0};

  // These do not change after `open`.
  std::error_code refusal_ = errc::not_running;  ///< of `run`, once the server is closed
  std::string problem_;
  endpoint http_;

  // The executor guards these.
  std::unique_ptr<front_ends> open_;
  done run_done_;
};

}  // namespace artillery::admin

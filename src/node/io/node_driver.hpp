#pragma once

#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/node.hpp"
#include "membership/io/event_target.hpp"
#include "node/core.hpp"
#include "node/io/action_runner.hpp"
#include "node/io/node_life.hpp"
#include "node/io/node_modules.hpp"
#include "node/io/node_observers.hpp"
#include "node/io/open_calls.hpp"
#include "node/io/strand_handlers.hpp"

namespace artillery::detail {

/// The implementation of `node`: runs a `node_core` with real modules. Only the handle owns it.
///
/// Thread safety: the public functions may be called from any thread. The others run on the strand.
class node_impl : public std::enable_shared_from_this<node_impl> {
public:
  using done = completion<done_signature>;

  node_impl(const asio::any_io_executor& executor, node_config config, std::vector<asio::any_io_executor> clients_on);
  node_impl(const node_impl&) = delete;
  node_impl& operator=(const node_impl&) = delete;
  ~node_impl();

  [[nodiscard]] const net::strand& executor() const noexcept { return on_strand_.strand(); }
  [[nodiscard]] node_modules& modules() noexcept { return modules_; }
  [[nodiscard]] const node_modules& modules() const noexcept { return modules_; }
  [[nodiscard]] node_observers& observers() const noexcept { return *observers_; }

  void run(done when_over);
  [[nodiscard]] net::event_queue<node_event>& events() noexcept { return events_->queue; }
  void warn(std::string text);
  void set_tags(membership::tag_map tags);
  [[nodiscard]] membership::tag_map tags() const;
  void leave(std::string reason, const leave_options& how, done when_over);
  void replace_node(const node_id& gone, const node_id& by, duration timeout, done when_over);
  void force_chain(const force_options& how, completion<force_signature> when_over);
  void drain(const node_id& which, const drain_options& how, completion<drain_signature> when_over);
  void recover(const recover_options& how, completion<recover_signature> when_over);
  /// Restarts the chain, unless a running node has a more complete copy.
  void restart_chain(const replication::view_change& what, duration timeout, done when_over);
  void can_stop(duration timeout, completion<can_stop_signature> when_over);
  void survey(done when_over);
  void resize(std::size_t size, resize_options how, completion<resize_signature> when_over);
  void wait_settled(duration timeout, completion<settled_signature> when_over);

  /// See `artillery::disregard_other_keys`. It applies to the next call that takes it.
  void disregard_other_keys() noexcept { disregards_keys_ = true; }
  [[nodiscard]] bool take_disregard() noexcept { return disregards_keys_.exchange(false); }

  [[nodiscard]] bool is_running() const { return snapshot_now().is_running; }
  [[nodiscard]] std::optional<replication::view> chain() const;
  [[nodiscard]] node_status status() const;
  void visit_metrics(const metric_sink& visit) const;

private:
  using application_events = membership::event_target_of<node_event, node_overflow>;
  enum class phase : std::uint8_t { idle, running, stopped };
  /// What other threads know of the strand's state.
  struct snapshot {
    bool is_running = false;
    endpoint membership;  ///< none until the node is up
    endpoint replication;
    node_report report{.remark = "not running", .leave_remark = {}};
  };
  struct key_listener {
    std::mutex mutex;
    std::function<void()> notify;  ///< empty when the node is destroyed
  };

  void start();
  void come_up(std::optional<discovery::event> first_discovery);
  void start_chains();
  void stop(std::error_code why);
  void end_run();
  /// Runs `function(node_impl&, completion)` on the strand, or aborts the call if the node is destroyed by then. A
  /// queued call does not own the node, since the executor may never run again.
  template <class Function, class... Results>
  void submit(completion<void(std::error_code, Results...)> when_over, Function function);
  /// Opens a call, and then runs `begin` with its id. `if_down`: the result if the node is not up. `parts`: see
  /// `open_calls::add`.
  template <class Completion, class Begin, class... Parts>
  void submit_call(Completion when_over, Begin begin, call_result if_down, Parts... parts);
  /// Likewise for a resize or a wait: it can be cancelled, and begins when the node is up.
  template <class Completion, class Part>
  void submit_wait(Completion when_over, std::function<void(node_core&, call_id)> begin, call_result if_crowded,
                   Part part);
  void cancel_call(call_id call);

  void relay_votes();
  void watch_keys();
  void pull_alarms();
  void pull_discovery();
  void divert_membership();
  void pull_membership();
  void pull_replication();
  void publish(node_event what);
  void on_change();
  void update_soon();
  void update();
  void carry_out(node_output output);
  void set_remark(std::string remark);
  [[nodiscard]] bool is_up() const noexcept { return phase_ == phase::running && core_; }
  [[nodiscard]] snapshot snapshot_now() const;

  const std::shared_ptr<node_observers> observers_ = std::make_shared<node_observers>();
  strand_handlers on_strand_;
  node_life life_;  ///< outlives the modules
  node_modules modules_;
  action_runner runner_;

  phase phase_ = phase::idle;
  std::optional<node_core> core_;   ///< from when the modules are up
  membership::tag_map first_tags_;  ///< the user's, until then
  bool is_update_posted_ = false;
  asio::steady_timer timer_;
  const std::shared_ptr<application_events> events_;  ///< the cluster writes to it directly
  done run_done_;
  std::error_code stopped_by_ = asio::error::operation_aborted;
  std::atomic<call_id> next_call_{1};
  open_calls calls_;
  std::set<call_id> leaves_;
  /// The open resizes and waits, with their beginnings until the node is up.
  std::map<call_id, std::function<void(node_core&, call_id)>> waits_;
  std::atomic<bool> disregards_keys_{false};
  const std::shared_ptr<key_listener> key_listener_ = std::make_shared<key_listener>();

  mutable std::mutex mutex_;
  snapshot snapshot_;                               ///< guarded by mutex_
  membership::tag_map tags_ = modules_.given.tags;  ///< the last ones that the user has set; guarded by mutex_
};

}  // namespace artillery::detail

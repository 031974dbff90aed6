#pragma once

#include <sys/types.h>

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "artillery/node.hpp"
#include "c/call_queue.hpp"
#include "c/io/session_table.hpp"
#include "c/settings.hpp"

namespace artillery::c_api {

/// Runs a node on a thread of its own, and carries out calls there.
class node_host {
public:
  struct operation;
  using starter = std::function<void(node& at, operation& call)>;

  /// A call in progress. Only the node's thread uses it.
  struct operation {
    node_host* host = nullptr;
    artillery_call number = 0;
    asio::cancellation_signal cancellation;
    bool is_cancelled = false;
    bool is_message = false;  ///< its errors are not those of a chain
    starter deferred;         ///< set while the call waits for the node's start
    replication::watch watch;

    /// Passes a cancellation on to a step that has begun after it.
    void repeat_cancellation() {
      if (is_cancelled) cancellation.emit(asio::cancellation_type::all);
    }
    /// Returns a completion handler that lets `fill(result&, values...)` set the result, also after an error.
    template <class Fill>
    auto handler(Fill fill) {
      return asio::bind_cancellation_slot(cancellation.slot(), [this, fill](std::error_code error, auto... values) {
        host->complete(*this, error, [&](result& outcome) { fill(outcome, values...); });
      });
    }
    /// Returns a completion handler whose values, if there are any, are the result.
    auto handler() {
      return handler([](result& outcome, const auto&... values) { (outcome.take(values), ...); });
    }
  };

  /// Starts the node. Throws `refusal` if a seed is invalid, or a socket of the admin server cannot be opened.
  explicit node_host(settings given);
  node_host(const node_host&) = delete;
  node_host& operator=(const node_host&) = delete;
  /// Call `stop` and `call_queue::end_callbacks` first.
  ~node_host() = default;

  // --- from any thread ---
  [[nodiscard]] bool is_forked() const noexcept;
  [[nodiscard]] call_queue& calls() const noexcept { return *calls_; }
  [[nodiscard]] session_table& sessions() noexcept { return sessions_; }
  [[nodiscard]] std::size_t value_size_max() const noexcept { return value_size_max_; }
  /// Opens a call, and lets the node's thread run `start` for it. Calls start in the order of their submission.
  [[nodiscard]] artillery_call submit(const artillery_options& options, starter start,
                                      call_queue::kind what = call_queue::kind::other);
  void cancel(artillery_call call);
  void stop();
  /// Returns true for the first caller only.
  [[nodiscard]] bool begin_destruction() noexcept { return !is_being_destroyed_.exchange(true); }
  [[nodiscard]] const node_id& id() const noexcept { return id_; }
  [[nodiscard]] const std::string& id_text() const noexcept { return id_text_; }
  /// Returns `work(node)`, which must be quick. Throws `refusal` if the node has stopped.
  template <class Work>
  auto with_node(Work work) {
    const std::lock_guard lock{mutex_};
    if (!is_open_) throw refusal{ARTILLERY_NOT_RUNNING, {}};
    return work(*node_);
  }
  [[nodiscard]] artillery_subscription subscribe(std::string prefix);
  void unsubscribe(artillery_subscription number);
  /// Throws `refusal` unless `subscribe` has returned this number.
  void check_subscription(artillery_subscription number) const;
  [[nodiscard]] int add_seed(std::string_view seed);

  // --- on the node's thread ---
  /// Runs `start` once the node's sockets are bound. Fails the call if the node cannot start.
  void after_start(operation& call, starter start);
  void next_event(operation& call);
  void next_update(operation& call, artillery_subscription number);
  /// Delivers the result of a call, and destroys `call`.
  void complete(operation& call, std::error_code error, const std::function<void(result&)>& fill = {});

private:
  void run() noexcept;
  void started(std::error_code error);
  void cancel_here(operation& call);
  void end_node();
  [[nodiscard]] std::string explain(std::error_code error);
  [[nodiscard]] const std::string& remark_on_chain();

  const pid_t process_;
  const std::size_t value_size_max_;
  const std::shared_ptr<call_queue> calls_;
  std::atomic<bool> is_being_destroyed_{false};

  std::mutex mutex_;  // other threads use `context_` and `node_` only with it, and only while `is_open_`
  bool is_open_ = true;
  std::optional<asio::io_context> context_;
  std::optional<node> node_;
  std::shared_ptr<admin::server> admin_;  // this type of pointer also links in a build without the component
  node_id id_;
  std::string id_text_;

  std::mutex subscriptions_mutex_;  // taken after `mutex_`; separate, so that readers never delay the node's thread
  std::map<artillery_subscription, membership::map_subscription> subscriptions_;
  std::atomic<artillery_subscription> last_subscription_{0};

  session_table sessions_;
  std::map<artillery_call, operation> running_;
  bool is_ending_ = false;
  std::optional<std::error_code> start_;  // not set while the node starts
  std::string remark_;
  time_point remark_valid_until_ = time_point::min();

  std::mutex stop_mutex_;
  std::thread thread_;
};

}  // namespace artillery::c_api

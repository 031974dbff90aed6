#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <system_error>
#include <variant>
#include <vector>

#include "artillery/replication.hpp"
#include "base/indexed.hpp"
#include "net/driver.hpp"
#include "replication/client/client_core.hpp"
#include "replication/client/io/chain_access.hpp"
#include "replication/io/figures.hpp"
#include "replication/io/inbox.hpp"
#include "replication/io/pending.hpp"

namespace artillery::replication {

/// The implementation behind a `client`: its core on sockets. The strand owns everything. `mutex_` is held whenever the
/// core changes, so that other threads can read its state.
class client_driver final : public net::driver_base, public chain_access {
public:
  client_driver(asio::any_io_executor executor, client_config config, const client_options& options);

  [[nodiscard]] static const std::shared_ptr<client_driver>& of(const client& one) noexcept { return one.binding_; }

  /// Takes over a write that did not happen, since this client was shut down. It gets the time that is left, and the
  /// error that the write would end with. It is called on the client's strand.
  using heir = std::function<void(replication::write, duration, detail::completion<write_signature>, std::error_code)>;
  /// Sets the heir of writes that cannot be cancelled. Call this before `run`.
  void leave_writes_to(heir next) { heir_ = std::move(next); }

  // --- any thread ---
  void read(bytes key, consistency level, const read_options& options, detail::completion<read_signature> done);
  void write(replication::write&& what, const write_options& options,
             detail::completion<write_signature> done) override;
  [[nodiscard]] const asio::any_io_executor& access_executor() const noexcept override { return user_executor(); }
  [[nodiscard]] std::size_t value_size_max() const noexcept override { return config_.value_size_max; }
  [[nodiscard]] end_notice& ending() noexcept override { return ending_; }
  void run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                 detail::completion<query_signature> done) override;
  void run_poll(query asked, const read_options& options, change_receiver&& early,
                detail::completion<query_signature> done) override;
  void run_plan(bytes plan, const write_options& options, detail::completion<plan_signature> done) override;
  void change_replicas(std::vector<endpoint> replicas);
  /// See `client_core::stay_with_chain`.
  void stay_with_chain(std::uint64_t epoch);
  /// See `client_core::call_log`.
  void call_log(const node_id& from, const endpoint& to, bytes request,
                detail::completion<void(std::error_code, bytes)> done);
  /// Calls `observer` on the strand: now, and after each input.
  void observe_view(std::function<void(const replication::view&)> observer);
  [[nodiscard]] replication::view view() const;
  [[nodiscard]] client_status status() const;
  [[nodiscard]] client_counters counters() const;
  void visit_metrics(const metric_sink& visit) const;

private:
  struct read_call {
    bytes key;
    consistency level;
    routing where;
    session_token after;
    detail::completion<read_signature> done;
  };
  struct write_call {
    replication::write what;
    acknowledgement ack;
    detail::completion<write_signature> done;
  };
  struct query_call {
    std::shared_ptr<const query> asked;
    consistency level;
    routing where;
    session_token after;
    detail::completion<query_signature> done;
    change_receiver early{};
  };
  struct receiver {
    request_id key = 0;
    change_receiver take;
  };
  struct plan_call {
    bytes plan;
    acknowledgement ack;
    detail::completion<plan_signature> done;
  };
  struct call {
    request_id number = 0;
    duration timeout{};
    std::variant<read_call, write_call, query_call, plan_call> what;

    void fail(std::error_code why) {
      std::visit([why](auto& each) { each.done(why, {}); }, what);
    }
  };

  class sink final : public sink_for<client_effects> {
  public:
    explicit sink(client_driver& owner) noexcept : sink_for{owner}, owner_{owner} {}
    void answer(request_id request, std::error_code error, const read_result& result) override;
    void answer(request_id request, std::error_code error, const write_result& result) override;
    void answer_query(request_id request, query_result&& result) override;
    void answer_plan(request_id request, const write_result& result, const bytes& outcome) override;
    void call_ended(request_id request, std::error_code error, const bytes& answer) override {
      owner_.log_calls_.take(request)(error, answer);
    }
    void differs(const settings_difference& what, const endpoint& who) override;

  private:
    client_driver& owner_;
  };

  std::error_code on_start() override;
  void on_stop(std::error_code why) override;
  void core_receive(const connection& from, const bytes& message, time_point now) override;
  void core_link(const connection& which, link_state became, time_point now) override;
  void core_completed(operation op, std::error_code error, time_point now) override;
  void core_expire(time_point now) override;
  void core_transfer(const connection& which, transfer what, time_point now) override;
  [[nodiscard]] std::optional<time_point> core_deadline() const override { return core_.next_deadline(); }
  void after_input(time_point now) override {
    transport_figures_.refresh(*this, now);
    if (view_observer_) view_observer_(core_.view());
  }
  void hand_on_events() override {}  // the core has no events
  void drop_events() noexcept override {}

  template <class Function>
  bool step(Function&& function);
  void cancel_by(asio::cancellation_slot slot, request_id number);
  void put(call& asked);
  void take_calls();
  void refuse(std::vector<call>& calls, std::error_code why);
  void expect_calls();
  void begin(call& asked, time_point now);
  void cancel(request_id number);
  /// Completes a call of any kind, unless it has ended.
  void fail(request_id number, std::error_code why);
  void give_up(replication::write what, duration left, detail::completion<write_signature> done, std::error_code why);

  const client_config config_;
  const std::error_code fault_;
  std::atomic<request_id> next_request_{1};
  inbox<call> inbox_;
  end_notice ending_;
  transport_figures transport_figures_;

  mutable std::mutex mutex_;
  client_core core_;

  // used only on the strand
  sink sink_;
  pending_operations<read_signature> reads_;
  pending_operations<write_signature> writes_;
  pending_operations<query_signature> queries_;
  pending_operations<plan_signature> plans_;
  pending_operations<void(std::error_code, bytes)> log_calls_;
  std::function<void(const replication::view&)> view_observer_;
  detail::indexed<receiver, detail::number_hash> receivers_;  // of polls
  std::vector<call> taken_;
  heir heir_;
  bool is_over_ = false;
};

}  // namespace artillery::replication

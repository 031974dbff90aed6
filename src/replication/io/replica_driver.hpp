#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication.hpp"
#include "log/io/log_port.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "replication/chain/slow_notices.hpp"
#include "replication/core.hpp"
#include "replication/io/backup_job.hpp"
#include "replication/io/disk_session.hpp"
#include "replication/io/engine_writer.hpp"
#include "replication/io/figures.hpp"
#include "replication/io/pending.hpp"
#include "replication/io/pending_reads.hpp"
#include "replication/io/read_front.hpp"
#include "replication/io/space_account.hpp"
#include "replication/io/store_session.hpp"
#include "replication/reads/engine_barriers.hpp"
#include "replication/reads/pause_watch.hpp"
#include "replication/views/reading_replica.hpp"

namespace artillery::replication {

/// The implementation behind a `replica`: it connects the core with sockets, store, disk and callers.
///
/// The strand owns everything. `mutex_` is held whenever the core or a member that is marked accordingly changes. So
/// other threads can read them, and the handle's destructor can detach the store and the authority at any moment.
class replica_driver final : public net::driver_base {
public:
  /// Without `objects` it creates its own store. `decides` may be null.
  replica_driver(asio::any_io_executor executor, replica_config config, replica_options options, authority* decides,
                 store* objects);

  // --- any thread ---
  void adopt(view chosen, detail::completion<run_signature> done);
  [[nodiscard]] net::event_queue<event>& events() noexcept { return events_; }
  void read(bytes key, consistency level, const read_options& options, detail::completion<read_signature> done);
  void run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                 detail::completion<query_signature> done);
  void set_replicas_wanted(std::size_t count);
  void set_tags(std::map<std::string, std::string> tags);
  void change(const view_change& what, duration timeout, detail::completion<change_signature> done);
  void engine_barrier(duration timeout, detail::completion<void(std::error_code)> done);
  void back_up(const std::shared_ptr<backup_job>& job);
  /// See `embedding::share_port`.
  void use_shared_port(const endpoint& at) noexcept { shared_port_ = at; }
  /// See `embedding::prioritise_writes`.
  void prioritise_writes() noexcept { has_priority_ = true; }
  /// See `embedding::await_release`.
  void await_release(detail::completion<run_signature> done) {
    on_released_ = std::move(done);
    is_embedded_ = true;
  }
  /// Whether a node waits for its end, so that the destructor need not.
  [[nodiscard]] bool is_embedded() const noexcept { return is_embedded_; }
  void retire();
  void stay();
  /// See `embedding::use_private_register`.
  void use_private_register() noexcept { is_private_ = true; }
  void share_register(std::function<void()> done);
  /// Whether other replicas may have the data, so that a damaged copy can be replaced.
  [[nodiscard]] bool may_have_peers() const noexcept { return has_authority_ && !is_private_; }
  /// See `core::forget_view`.
  void forget_view();
  /// See `core::rename`.
  void rename();
  void change_address(const endpoint& at);
  void hint(const node_id& about, peer_hint what);
  [[nodiscard]] const read_front& front() const noexcept { return front_; }
  [[nodiscard]] const replica_config& configuration() const noexcept { return config_; }
  [[nodiscard]] const replica_options& options() const noexcept { return options_; }
  [[nodiscard]] const std::shared_ptr<machines::log_port>& log_port() const noexcept { return log_port_; }
  /// Posts a step of the core, unless the replica ends before.
  void post_step(std::function<void(core&, const step_context&)> function);
  /// Returns a sink for other strands. It calls the user's sink on this one, so that calls never overlap.
  [[nodiscard]] log_sink shared_log();
  [[nodiscard]] endpoint local_endpoint() const;
  [[nodiscard]] replica_status status() const;
  /// Returns the view in force, unless its epoch is below `epoch`. Cheaper than `status`.
  [[nodiscard]] std::optional<view> view_from(std::uint64_t epoch) const;
  [[nodiscard]] replica_counters counters() const;
  void visit_metrics(const metric_sink& visit) const;
  /// Detaches the handle: the store, the authority and the directory are not used after this.
  void let_go() noexcept;

private:
  struct adoption {
    view chosen;
    detail::completion<run_signature> done;
  };

  class sink final : public sink_for<core_effects> {
  public:
    explicit sink(replica_driver& owner) noexcept : sink_for{owner}, owner_{owner} {}
    void deliver(event what) override { owner_.heard(what); }
    void answer(request_id request, std::error_code error, const read_result& result) override {
      if (owner_.barriers_.awaits(request)) return owner_.barriers_.end_read(std::nullopt, clock::now());
      owner_.reads_.answer(request, error, result);
    }
    void answer_query(request_id request, query_result&& result) override {
      if (owner_.barriers_.awaits(request)) return owner_.barriers_.end_read(result.found.as_of.seq, clock::now());
      owner_.reads_.answer_query(request, std::move(result));
    }
    void changed(request_id request, std::error_code error) override { owner_.changes_.take(request)(error); }
    void ask(const authority_question& question) override { owner_.put_to_authority(question); }
    void keep(const kept_item& what) override { owner_.keep(what); }
    void measure_disk() override { owner_.disk_.measure(); }
    void copy(const copy_request& what) override { owner_.asked_for_copy(what); }
    bool read_log(const log_request& what) override { return owner_.read_log(what); }
    void sync_engine(copy_id which) override { owner_.sync_engine(which); }
    void back_up(const kept_item& what) override {
      if (owner_.backup_ != nullptr) owner_.backup_->add(what, owner_.store_.objects());
    }
    void backup_failed(std::error_code why) override {
      if (owner_.backup_ != nullptr) owner_.backup_->fail(why);
    }
    void log_committed(const machines::window_bounds& bounds, const std::optional<machines::batch>& appended) override {
      owner_.log_port_->committed(bounds, appended);
    }
    void called(std::uint64_t caller, const bytes& request) override { owner_.log_port_->called(caller, request); }
    void call_ended(request_id request, std::error_code error, const bytes& payload) override {
      owner_.log_port_->call_ended(request, error, payload);
    }
    void warn(const std::string& text) override { owner_.log(log_level::warning, text); }
    [[nodiscard]] time_point sample_clock() override { return clock::now(); }

  private:
    replica_driver& owner_;
  };

  std::error_code on_start() override;
  void on_stop(std::error_code why) override;
  void core_receive(const connection& from, const bytes& message, time_point now) override;
  void core_link(const connection& which, link_state state, time_point now) override;
  void core_not_opened(const connection& which, std::error_code why, time_point now) override;
  void core_completed(operation op, std::error_code error, time_point now) override;
  void core_expire(time_point now) override;
  void core_transfer(const connection& which, transfer what, time_point now) override;
  [[nodiscard]] std::optional<time_point> core_deadline() const override;
  [[nodiscard]] bool is_step_due() const noexcept override { return is_flush_due_; }
  void after_input(time_point now) override;
  void after_read(const connection& from) override;
  void post_flush();
  void flush();
  void report_slowness(time_point now);
  void report_client_limit(time_point now);
  void hand_on_events() override {}  // events are passed on at once: completions are posted, not called
  void drop_events() noexcept override {}

  template <class Function>
  void with_core(time_point now, Function&& function);
  template <class Function>
  bool step(Function&& function);
  template <class Function>
  void post_weak(Function function);
  template <class Function>
  static void post_while_in_use(const std::weak_ptr<driver_base>& to, Function function);
  [[nodiscard]] bool is_in_use() const;
  [[nodiscard]] std::shared_ptr<replica_driver> shared() {
    return std::static_pointer_cast<replica_driver>(shared_from_this());
  }

  // calls
  void put_read(pending_reads::call& call, asio::cancellation_slot slot);
  void take_reads();
  void note_local_read();
  void cancel_read(request_id number);
  void forget_cancelled_reads();
  void change_here(request_id number, const view_change& what, duration timeout,
                   detail::completion<change_signature> done);
  void cancel_change(request_id number);

  // the view
  [[nodiscard]] std::error_code open_port();
  [[nodiscard]] std::error_code listen();
  void adopt_here(adoption asked);
  [[nodiscard]] std::error_code put_in_force(const view& chosen);
  [[nodiscard]] endpoint reached_at() const;
  void follow_views();
  void check_clock(const step_context& at);
  void put_to_authority(const authority_question& question);
  void told(std::error_code fault, const authority_answer& answer);
  void heard(const event& what);
  void begin_anew();

  // the disk
  [[nodiscard]] bool has_disk() const noexcept { return !options_.directory.empty(); }
  [[nodiscard]] storage kept_in() const noexcept;
  [[nodiscard]] chain_disk::events disk_events();
  void read_disk();
  [[nodiscard]] disk_problem open_disk(chain_disk& disk, store& objects);
  [[nodiscard]] disk_problem report_saved_data();
  void disk_read(const disk_problem& problem);
  void close_disk(std::error_code why);
  void disk_closed(bool has_closed);
  void pass_usage(time_point now);
  void refresh_usage();
  void report_space();
  void raise_alarm(const std::string& folder);
  void check_alarms(time_point now);
  void restore_records(std::vector<record> all, std::size_t next);
  void has_data();
  [[nodiscard]] bool read_log(const log_request& what);
  void keep(const kept_item& what);
  void disk_synced(std::uint64_t items);
  void disk_failed(const disk_problem& problem);
  void disk_troubled(event::kind what, const std::string& explanation);

  // the store and its engine
  [[nodiscard]] std::error_code begin_store();
  void settle_store(time_point now);
  void asked_for_copy(const copy_request& what);
  void copy_next();
  void copied(copy_id which, std::optional<copied_range> result);
  void release_store() noexcept;
  void begin_engine();
  void read_for_barriers(const step_context& at);
  void pass_barriers(time_point now);
  void sync_engine(copy_id which);
  void engine_written(const std::exception_ptr& failure);

  // the backup
  void begin_backup(const std::shared_ptr<backup_job>& job);
  [[nodiscard]] bool is_current(const std::weak_ptr<backup_job>& job) const {
    return backup_ != nullptr && backup_ == job.lock();
  }
  void copy_for_backup();
  void ask_log_for_backup();
  void poll_backup();
  void end_backup(std::error_code why);

  // constant members
  const replica_config config_;
  const replica_options options_;
  const std::error_code fault_;
  const bool has_authority_;
  bool is_private_ = false;

  // changed on the strand under the mutex, by `let_go` too
  store_session store_;  // before all members that use the store
  mutable std::mutex mutex_;
  authority* authority_;  // null: none, or after `let_go`
  engine_writer engine_;
  core core_;
  pause_watch pauses_;
  time_point checked_at_{};  ///< when the clock was last checked
  endpoint bound_;
  bool is_over_ = false;
  bool is_disk_closed_ = false;
  detail::completion<run_signature> on_released_;
  detail::completion<run_signature> run_done_;  // while the disk closes

  // also used on other threads, without the mutex
  read_front front_;
  const std::shared_ptr<machines::log_port> log_port_ = std::make_shared<machines::log_port>(front_, config_);
  std::atomic<request_id> next_request_{1};
  pending_reads reads_;
  disk_session disk_;
  space_account space_{executor()};
  slow_notices slow_;
  transport_figures transport_figures_;

  // used only on the strand
  time_point reports_limit_at_{};  // the earliest time to log that `clients_max` is reached
  time_point reads_since_{};       // when it began to read its disk
  std::size_t log_reads_ = 0;      // that have not ended yet
  sink sink_;
  trim_schedule trims_;
  space_claim claimed_;
  bool has_priority_ = false;
  net::event_queue<event> events_;
  std::atomic<bool> is_embedded_{false};
  pending_operations<change_signature> changes_;
  engine_barriers barriers_;
  pending_operations<void(std::error_code)> barrier_calls_;
  std::vector<adoption> early_adoptions_;
  std::shared_ptr<backup_job> backup_;
  std::optional<reading_replica> reading_;  // answers in place of the core, until the disk is read
  endpoint shared_port_;                    // none: it listens itself
  view view_;
  std::optional<std::map<std::string, std::string>> tags_;  // see `replica::set_tags`
  std::optional<std::size_t> replicas_wanted_;              // see `replica::set_replicas_wanted`
  endpoint advertised_;                                     // see `replica::change_address`
  bool is_listening_ = false;                               // it has read its disk, if it has one
  bool is_following_ = false;                               // the core takes its view from the authority
  bool is_flush_due_ = false;                               // a flush is posted, or follows in this handler
  std::uint64_t last_client_ = 0;                           // stream of the latest request
  std::uint64_t inputs_ = 0;                                // of the core, since the start
  time_point flush_by_{};  // the posted flush waits no longer than this for a pause in the inputs
};

}  // namespace artillery::replication

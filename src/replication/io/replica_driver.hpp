#pragma once

#include <array>
#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstdint>
#include <deque>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication.hpp"
#include "artillery/replication/backup.hpp"
#include "base/backoff.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "net/stream/framed_stream.hpp"
#include "replication/chain/disk_watch.hpp"
#include "replication/chain/write_gathering.hpp"
#include "replication/client/io/chain_access.hpp"
#include "replication/core.hpp"
#include "replication/io/copier.hpp"
#include "replication/io/figures.hpp"
#include "replication/io/inbox.hpp"
#include "replication/io/pending.hpp"
#include "replication/io/shared_lead.hpp"
#include "replication/io/store_claim.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/reads/pause_watch.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/saved_data.hpp"
#include "replication/store/engine_queue.hpp"
#include "replication/store/guarded_store.hpp"
#include "replication/store/reader_stripe.hpp"
#include "replication/views/reading_replica.hpp"

namespace artillery::replication {

/// The implementation behind a `replica`: its core on sockets, and the readers beside it.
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
  void next_event(detail::completion<event_signature> done);
  void read(bytes key, consistency level, const session_token& after, duration timeout,
            detail::completion<read_signature> done);
  void run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                 detail::completion<query_signature> done);
  void set_tags(std::map<std::string, std::string> tags);
  void change(const view_change& what, duration timeout, detail::completion<change_signature> done);
  void back_up(backup_sink to, detail::completion<backup_signature> done);
  void back_up(std::string path, detail::completion<backup_signature> done);
  void retire();
  void stay();
  /// See `core::forget_view`.
  void forget_view();
  void change_address(const endpoint& at);
  void hint(const node_id& about, peer_hint what);
  /// `counts_absent`: false if the caller reads an absent object again.
  [[nodiscard]] local_read try_read(std::string_view key, bool counts_absent = true) const;
  void try_read(std::span<const std::string_view> keys, std::span<local_read> into) const;
  [[nodiscard]] endpoint local_endpoint() const;
  [[nodiscard]] replica_status status() const;
  /// Returns the view in force, unless its epoch is below `epoch`. Cheaper than `status`.
  [[nodiscard]] std::optional<view> view_from(std::uint64_t epoch) const;
  [[nodiscard]] replica_counters counters() const;
  void visit_metrics(const metric_sink& visit) const;
  /// Detaches the handle: the store, the authority and the directory are not used after this.
  void let_go() noexcept;
  [[nodiscard]] static const std::shared_ptr<replica_driver>& of(const replica& one) noexcept { return one.binding_; }

private:
  struct read_call {
    request_id number = 0;
    bytes key;
    consistency level;
    session_token after;
    duration timeout{};
    detail::completion<read_signature> done;
    std::shared_ptr<const query> asked{};  // with `query_done`, instead of `key` and `done`
    detail::completion<query_signature> query_done{};

    void fail(std::error_code why) {
      done(why, {});
      query_done(why, {});
    }
  };
  struct adoption {
    view chosen;
    detail::completion<run_signature> done;
  };

  class sink final : public sink_for<core_effects> {
  public:
    explicit sink(replica_driver& owner) noexcept : sink_for{owner}, owner_{owner} {}
    void deliver(event what) override { owner_.heard(what); }
    void answer(request_id request, std::error_code error, const read_result& result) override {
      owner_.answered(request, error, result);
    }
    void answer_query(request_id request, query_result&& result) override {
      owner_.queries_.take(request)({}, std::move(result));
    }
    void changed(request_id request, std::error_code error) override { owner_.changes_.take(request)(error); }
    void ask(const authority_question& question) override { owner_.put_to_authority(question); }
    void keep(const kept_item& what) override { owner_.keep(what); }
    void copy(const copy_request& what) override { owner_.asked_for_copy(what); }
    void sync_engine(copy_id which) override { owner_.sync_engine(which); }
    void back_up(const kept_item& what) override { owner_.add_to_backup(what); }
    void backup_failed(std::error_code why) override { owner_.lose_backup(why); }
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
  void after_input(time_point now) override;
  void after_read(const connection& from) override;
  void post_flush();
  void flush();
  void report_client_limit(time_point now);
  [[nodiscard]] bool gathers_writes(time_point now);
  void hand_on_events() override {}  // events are passed on at once: completions are posted, not called
  void drop_events() noexcept override {}

  template <class Function>
  void with_core(time_point now, Function&& function);
  template <class Function>
  bool step(Function&& function);
  void put_read(read_call& call, asio::cancellation_slot slot);
  void take_reads();
  void cancel_read(request_id number);
  void change_here(request_id number, const view_change& what, duration timeout,
                   detail::completion<change_signature> done);
  void cancel_change(request_id number);
  void answered(request_id request, std::error_code error, const read_result& result);

  void adopt_here(adoption asked);
  [[nodiscard]] std::error_code put_in_force(const view& chosen);
  [[nodiscard]] endpoint reached_at() const;
  void follow_views();
  void check_clock(const step_context& at);
  void put_to_authority(const authority_question& question);
  void told(std::error_code fault, const authority_answer& answer);
  void heard(const event& what);
  void begin_anew();

  // replica_disk.cpp
  [[nodiscard]] bool has_disk() const noexcept { return !options_.directory.empty(); }
  template <class Function>
  static void post_while_in_use(const std::weak_ptr<driver_base>& to, Function function);
  [[nodiscard]] bool is_in_use() const;
  [[nodiscard]] chain_disk::events disk_events();
  void read_disk();
  [[nodiscard]] disk_problem open_disk(chain_disk& disk, store& objects);
  [[nodiscard]] disk_problem report_saved_data();
  void disk_read(const disk_problem& problem);
  void close_disk();
  void raise_alarm(const std::string& folder);
  void check_alarms(time_point now);
  void restore_records(std::vector<record> all, std::size_t next);
  void has_data();
  void set_damaged_aside(const disk_problem& problem);
  void disk_synced(std::uint64_t items);
  void disk_failed(const disk_problem& problem);
  void tend_disk(time_point now);
  void disk_troubled(event::kind what, const std::string& explanation);

  [[nodiscard]] std::error_code listen();

  // replica_backup.cpp
  struct backup_run;
  void start_backup(const std::shared_ptr<backup_run>& next);
  void begin_backup(const std::shared_ptr<backup_run>& next);
  void add_to_backup(const kept_item& what);
  void lose_backup(std::error_code why) noexcept;
  void tend_backup();
  void finish_backup();
  void end_backup(std::error_code why);

  // replica_store.cpp
  [[nodiscard]] std::error_code begin_store();
  void settle_store(time_point now);
  void memory_changed(bool is_full) noexcept;
  void store_threw(std::string_view call, std::string_view key, std::string_view text) noexcept;
  void asked_for_copy(const copy_request& what);
  void copy_next();
  void copied(copy_id which, std::optional<copied_range> result);
  void release_store() noexcept;

  // replica_engine.cpp
  [[nodiscard]] storage kept_in() const noexcept;
  [[nodiscard]] disk_problem join_engine(chain_disk& disk, const memory_store& objects);
  void keep(const kept_item& what);
  void keep_on_disk(const kept_item& what);
  void begin_engine();
  void sync_engine(copy_id which);
  void write_to_engine(time_point now);
  void engine_written(const std::exception_ptr& failure);

  // constant members
  const replica_config config_;
  const replica_options options_;
  const std::error_code fault_;
  const bool has_authority_;
  const std::unique_ptr<memory_store> own_objects_;
  direct_store* const direct_ = own_objects_ == nullptr ? nullptr : &direct_store::of(*own_objects_);

  // used on any thread, as long as the handle exists
  guarded_store objects_;
  published published_;
  std::atomic<std::uint64_t> store_failures_{0};
  std::atomic<duration::rep> failures_told_at_{0};  // when a failure was last logged
  mutable striped_counter local_reads_;
  striped_counter stale_reads_;  // on lanes
  shared_lead wall_lead_;        // of `pauses_`, once the lease is known to hold
  std::atomic<request_id> next_request_{1};
  inbox<read_call> inbox_;
  transport_figures transport_figures_;

  // changed on the strand under the mutex, by `let_go` too
  mutable std::mutex mutex_;
  store* user_objects_;          // null after `let_go`
  engine_buffer* const engine_;  // of the user's store; null: none
  authority* decides_;           // null: none, or after `let_go`
  store_claim claim_;
  copier copier_;
  std::optional<engine_queue> engine_queue_;  // none until the disk was read, since that changes the buffer elsewhere
  copier engine_writer_;
  core core_;
  pause_watch pauses_;
  time_point checked_at_{};  ///< when the clock was last checked
  endpoint bound_;
  bool is_over_ = false;
  std::string disk_remark_;
  bool has_disk_failed_ = false;
  std::shared_ptr<chain_disk> disk_;  // shared with the thread that reads it at the start
  bool is_reading_ = false;           // that thread may use the store
  aside_alarms alarms_;

  std::atomic<std::uint32_t> percent_read_{100};  // of the data on disk

  // used only on the strand
  std::uint64_t kept_before_ = 0;  // items that this object kept itself, before the core
  disk_watch disk_watch_;
  time_point reports_limit_at_{};  // the earliest time to log that `clients_max` is reached
  write_gathering gathering_;
  std::uint64_t passed_on_ = 0;  // newest record that was passed on, at the head
  sink sink_;
  net::event_queue<event> events_;
  pending_operations<read_signature> reads_;
  pending_operations<query_signature> queries_;
  pending_operations<change_signature> changes_;
  std::vector<read_call> taken_;
  std::vector<adoption> early_adoptions_;
  std::deque<copy_request> copies_;  // waiting for the store
  std::shared_ptr<backup_run> backup_;
  std::optional<reading_replica> reading_;  // answers in place of the core, until the disk is read
  version only_in_engine_;                  // its newest record, if the log has none
  bool was_set_aside_ = false;              // the log in the directory was damaged
  view view_;
  std::optional<std::map<std::string, std::string>> tags_;  // see `replica::set_tags`
  endpoint advertised_;                                     // see `replica::change_address`
  bool is_listening_ = false;                               // it has read its disk, if it has one
  bool is_following_ = false;                               // the core takes its view from the authority
  bool is_flush_due_ = false;                               // a flush is posted, or follows in this handler
  std::uint64_t last_client_ = 0;                           // stream of the latest request
  std::uint64_t inputs_ = 0;                                // of the core, since the start
  time_point flush_by_{};  // the posted flush waits no longer than this for a pause in the inputs
};

template <class Function>
void replica_driver::with_core(time_point now, Function&& function) {
  const std::lock_guard guard{mutex_};
  if (user_objects_ == nullptr) return;
  const step_context at{now, objects_, sink_, &objects_.for_new_writes(), direct_};
  if (has_authority_ && std::exchange(checked_at_, now) != now) check_clock(at);  // once for all frames of a read
  function(core_, at);
}

template <class Function>
bool replica_driver::step(Function&& function) {
  return input([&](time_point now) { with_core(now, function); });
}

}  // namespace artillery::replication

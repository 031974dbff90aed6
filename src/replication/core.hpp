#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/branch_history.hpp"
#include "replication/chain/copy_pause.hpp"
#include "replication/chain/held_writes.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/log_attachment.hpp"
#include "replication/chain/memory_policy.hpp"
#include "replication/chain/node_calls.hpp"
#include "replication/chain/persistence.hpp"
#include "replication/chain/pipeline.hpp"
#include "replication/chain/placement.hpp"
#include "replication/chain/probe_replies.hpp"
#include "replication/chain/settings_exchange.hpp"
#include "replication/chain/space_policy.hpp"
#include "replication/chain/tail_answers.hpp"
#include "replication/chain/upkeep_flags.hpp"
#include "replication/chain/write_gathering.hpp"
#include "replication/chain/write_path.hpp"
#include "replication/core_effects.hpp"
#include "replication/reads/backup_stream.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/reads/read_path.hpp"
#include "replication/reads/read_step.hpp"
#include "replication/reads/watch_service.hpp"
#include "replication/replica_step.hpp"
#include "replication/store/store_trouble.hpp"
#include "replication/views/authority_client.hpp"
#include "replication/views/catch_up.hpp"
#include "replication/views/chain_restart.hpp"
#include "replication/views/failure_detector.hpp"
#include "replication/views/join_requests.hpp"
#include "replication/views/joiner.hpp"
#include "replication/views/learner_feed.hpp"
#include "replication/views/learner_feeds.hpp"
#include "replication/views/reconfiguration.hpp"
#include "replication/views/tail_role.hpp"

namespace artillery::replication {

/// A replica as a pure state machine. It passes each input to its parts, and carries out what they decide. The objects
/// are in the store that is passed to each step, always the same one. Copyable.
///
/// A driver
/// - calls `adopt` with a view that never changes, or `start` and then `answered` with each answer of the authority,
/// - passes frames, link changes and calls as they come,
/// - calls `flush` once after each batch of inputs, and then publishes `serving()`,
/// - calls `expire` at `next_deadline()` or later,
/// - calls `begin_anew` after event::kind::removed, if the node is to come back.
class core {
public:
  /// `check(config)` must have passed.
  core(const replica_config& config, detail::random random, storage where = storage::memory);

  /// Returns `errc::invalid_configuration` if the configuration is invalid.
  [[nodiscard]] static std::error_code check(const replica_config& config);

  /// Puts a view in force that never changes. Its lease lasts for `lease` from `asked_at`; `duration::max()`: endless.
  void adopt(const view& chosen, duration lease, time_point asked_at, const step_context& given);

  /// Takes the view from the authority from now on, and manages leases, gates and repair. `listens_at`: the address of
  /// this node, for the views that admit it.
  void start(const endpoint& listens_at, const step_context& given);
  /// R14, before `start`: this replica has a disk, ran before, and found this state. It takes no part in a view that
  /// lists it. The exception is a view of itself alone, which it proposes when no other replica serves. Once it is
  /// dropped, it is an ordinary learner. Further records may follow in parts, so that the driver can do other work in
  /// between. `end_restore` comes last.
  void restore(restored found, const step_context& given);
  void restore_records(std::vector<record> next, const step_context& given);
  void end_restore(const step_context& given);
  /// The log is empty, but the engine has objects up to this record. R15 applies to them, too.
  void found_in_engine(const version& newest) noexcept { ledger_.found_in_engine(newest); }
  /// The first `items` of the items passed to `core_effects::keep` are on disk.
  void synced(std::uint64_t items, const step_context& given);
  /// Takes a measurement of the disk. Call it after each `synced`, and after `core_effects::measure_disk`.
  void measured(const disk_usage& usage) noexcept {
    persistence_.measured(usage);
    upkeep_.note_usage();
  }
  /// Whether the last flush may have changed `space` or `lacks_space`.
  [[nodiscard]] bool has_examined_space() const noexcept { return upkeep_.has_taken_usage(); }
  [[nodiscard]] const disk_space& space() const noexcept { return persistence_.space(); }
  /// Whether the disk is full, or too small for this node to join.
  [[nodiscard]] bool lacks_space() const noexcept { return space_.lacks_space(persistence_, place_, config_); }
  /// The disk has finished nothing for long. Until it does, the neighbours are asked to continue without this replica.
  void disk_hangs() noexcept {
    persistence_.begins_to_hang();
    upkeep_.note_change();
  }
  /// Begins a copy of everything on disk, so that the log before it can be deleted (`kept_copy`). Returns false if that
  /// is not possible now, or already under way.
  bool copy_to_disk(const step_context& given);
  /// Begins to pass everything that is committed to `core_effects::back_up`, unless this replica may lack a write.
  [[nodiscard]] std::error_code begin_backup(const step_context& given);
  /// The driver has room for the next part of the backup. Records follow without being requested.
  void continue_backup() noexcept { backup_.await_part(); }
  void end_backup(std::error_code why, const step_context& given);
  void answered(const authority_answer& answer, const step_context& given);
  /// Passes the result of `core_effects::copy`. It is ignored if the learner no longer needs it.
  void copied(copy_id which, copied_range result);
  /// The copy failed. The learner begins anew after a pause.
  void copy_failed(copy_id which, const step_context& given);
  /// Passes the result of `core_effects::read_log`.
  void log_read(copy_id which, log_batch result);
  /// Processes the frames that the store could not take before.
  void store_ready(const step_context& given);
  /// The store has reported `errc::damaged_data`. This replica leaves the chain if it can, and gets a new copy.
  void store_damaged(const step_context& given);
  /// Prevents this replica from joining again once it is dropped. It still confirms to the tail that it was dropped.
  void retire() noexcept {
    place_.listen_at({});
    upkeep_.note_change();
  }
  /// Undoes `retire`. `listens_at`: as for `start`.
  void stay(const endpoint& listens_at) noexcept {
    place_.listen_at(listens_at);
    upkeep_.note_change();
  }
  /// The others reach this node at another address from now on. If it is a replica, it proposes a view that says so.
  /// A learner joins again.
  void move(const endpoint& listens_at) noexcept {
    place_.move(listens_at);
    upkeep_.note_change();
  }
  /// Likewise, for a replica that is the whole chain and has no authority: it puts the next view in force itself.
  void move_alone(const endpoint& to, const step_context& given);
  /// The authority is a register that this process founds for this replica, and that no other process can reach. So
  /// the replica serves in its first view with the data that it has, and its lease needs no renewal.
  void use_private_register() noexcept {
    place_.set_private(true);
    upkeep_.note_change();
  }
  /// Ends that. Call this before another process learns of the register.
  void share_register(const step_context& given);
  /// Gives a removed node a new name. Call this once the readers of its process know that it serves nothing. The node
  /// keeps its copy until the tail sends another one.
  void begin_anew(std::uint64_t incarnation, const step_context& given);
  /// Takes another incarnation, unless the replica has a view already.
  void rename(const step_context& given);
  /// The authority is that of another chain from now on, whose epochs may be lower. This node closes its links, forgets
  /// its view and asks anew. It keeps its copy. A replica that takes part in its view is removed first.
  void forget_view(const step_context& given);

  /// Processes one whole frame of a stream. The core keeps slices of it.
  void receive(const connection& from, const bytes& frame, const step_context& given);
  void link(const connection& which, link_state state, const step_context& given);
  /// This machine lacked the resources to open a stream, such as file descriptors. This says nothing about the peer.
  void not_opened(const connection& which, const step_context& given);
  /// Part of a long frame was transferred.
  void transfer(const connection& which, artillery::transfer what, const step_context& given);
  void expire(const step_context& given);
  /// Whether this head should collect more writes for its disks. Call it just before a flush, and pass the result on.
  /// `sync_takes`: usual time of a sync.
  [[nodiscard]] bool gathers_writes(duration sync_takes, time_point now) noexcept;
  /// Sends what the calls since the last flush have collected: records, acknowledgements, watermark queries.
  /// With `keeps_writes`, new records stay here until the next flush.
  void flush(const step_context& given, bool keeps_writes = false);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  /// Reads on behalf of this process. `answer(request, …)` follows, now or later, without an error or with one of
  /// these: `not_serving`, `busy`, `invalid_argument` (the key), `store_failed`, `token_void`, `not_head` (only the
  /// head can judge the token), `timed_out` (at `deadline`).
  void read(request_id request, const bytes& key, const consistency& level, const session_token& after,
            std::optional<time_point> deadline, const step_context& given);
  /// Likewise for a query that has passed `check_query`. Its result comes by `answer_query`.
  void query(request_id request, std::shared_ptr<const replication::query> asked, const consistency& level,
             const session_token& after, std::optional<time_point> deadline, const step_context& given);
  /// Cancels a read or a query: no answer follows.
  void cancel(request_id request) { cancel(own_requests{{&request, 1}}); }
  void cancel(own_requests which);

  /// Changes the chain. `changed(request, …)` follows, now or later. There is no error once a view that shows the
  /// change is in force. Errors:
  /// - `not_serving`: this node is not a replica, or views do not change,
  /// - `not_tail`, `busy` (too many changes wait), `chain_in_use` (a restart that is not needed),
  /// - `invalid_argument`: there is no such node, or it is the last replica,
  /// - `timed_out`: the change was not made by `deadline`, but may still happen.
  void change(request_id request, const view_change& what, std::optional<time_point> deadline,
              const step_context& given);
  /// Cancels a change: no answer follows, but the change may still happen.
  void forget_change(request_id request) {
    reconfiguration_.cancel(request);
    upkeep_.note_change();
  }

  /// Reports whether this node runs a `replicated_log`, and its `log_core::facts`. A flush must follow.
  /// model/log_window.hpp has the log's write and query.
  void set_log(bool is_attached, const machines::copy_facts& copy) noexcept {
    attached_.set(is_attached, copy);
    if (attached_.defect() || attached_.awaits_view(place_)) upkeep_.note_change();
  }
  /// Reports whether a caller at this node waits for the commits of its log. If none does, they may arrive up to
  /// `ack_delay_max` late. The next flush ends such a delay.
  void set_log_awaited(bool is_awaited) noexcept { attached_.set_awaited(is_awaited); }
  /// Calls the log of the node whose replica listens at `to`. `call_ended(request, …)` follows once, now or later.
  /// Calls that are open together have no order. Errors:
  /// - `not_running` (that node runs no log), `unsupported_version` (it runs an older release),
  /// - `not_serving`: one of the two knows no view, is of another chain, or has no certificate of a replica,
  /// - `too_large` (above `call_size_max`), `busy`, `timed_out` (see `node_call_timeout`), or an error of the stream.
  void call(request_id request, const endpoint& to, bytes payload, const step_context& given);
  /// Answers `core_effects::called`. No effect if that call has ended.
  void reply(std::uint64_t caller, bytes answer, const step_context& given);
  /// Number of objects in the store that hold the replicated log and the chain's size.
  [[nodiscard]] std::size_t internal_objects() const noexcept;

  /// More time may have passed than the clock shows. Drops the lease and requests another one.
  void doubt_lease(const step_context& given);
  /// Another thread has tried to read with the published lease, so that lease is needed.
  void note_local_read(const step_context& given);

  /// Passes on what others know of a node. Hints are advisory: a wrong one costs at most a reconfiguration.
  void hint(const node_id& about, peer_hint what, const step_context& given);
  void set_tags(std::map<std::string, std::string> tags, const step_context& given);
  /// See `replica::set_replicas_wanted`. A flush must follow.
  void set_replicas_wanted(std::size_t count) noexcept {
    settings_.set_replicas_wanted(count);
    upkeep_.note_change();
  }
  [[nodiscard]] bool follows_views() const noexcept { return place_.follows_views(); }
  [[nodiscard]] std::size_t replicas_wanted() const noexcept { return config_.replicas_wanted; }

  /// The state for readers on other threads. Publish it after every flush.
  [[nodiscard]] serving_state serving() const noexcept {
    return serving_state_of(place_, ledger_, authority_.lease().until());
  }
  [[nodiscard]] replica_status status() const;
  [[nodiscard]] bool is_client(const connection& peer) const noexcept { return links_.is_client(peer.number); }
  /// Returns an incarnation for `begin_anew`, above every one that the view lists for this node.
  [[nodiscard]] std::uint64_t next_incarnation() noexcept { return place_.next_incarnation(random_); }
  [[nodiscard]] std::size_t expiring_objects() const noexcept { return ledger_.lifetimes().objects(); }
  [[nodiscard]] const replica_counters& counters() const noexcept { return counters_; }

  [[nodiscard]] std::uint64_t hash(time_point now, detail::state_hash into = {}) const;
  /// Hashes what the core would use an answer to this request for: that replaces its id in hashes without names.
  [[nodiscard]] std::uint64_t hash_of(const authority_question& asked) const;

  // --- for checks of invariants ---
  [[nodiscard]] const replication::log& log() const noexcept { return ledger_.log(); }
  [[nodiscard]] const replication::sessions& sessions() const noexcept { return ledger_.sessions(); }
  [[nodiscard]] const view& in_force() const noexcept { return place_.view(); }
  [[nodiscard]] const replica_id& self() const noexcept { return place_.self(); }
  [[nodiscard]] const branch_history& branches() const noexcept { return persistence_.branches(); }
  [[nodiscard]] const replication::opening& opening() const noexcept { return tail_.opening(); }
  /// About the size of what waits in memory for this replica's disk.
  [[nodiscard]] std::size_t unwritten() const noexcept { return persistence_.disk().unwritten(); }
  [[nodiscard]] std::size_t waiting_reads() const noexcept { return reads_.waiting(); }
  [[nodiscard]] bool delays_ack() const noexcept { return pipeline_.delays_ack(); }
  /// Whether the next flush would skip its upkeep. If so, `force_upkeep` must have no effect.
  [[nodiscard]] bool skips_upkeep() const noexcept { return upkeep_.are_clear() && !ledger_.has_uncommitted_size(); }
  void force_upkeep(const step_context& given);
  [[nodiscard]] std::size_t client_links() const noexcept { return links_.clients(); }
  [[nodiscard]] std::size_t member_links() const noexcept { return links_.accepted().size() - links_.clients(); }
  /// Newest committed record. None while a checkpoint is incomplete.
  [[nodiscard]] version committed() const noexcept { return ledger_.is_whole() ? log().committed() : version{}; }
  /// Newest record whose effects an engine may have, since it is in the log on disk. Nothing if the engine must keep
  /// what it has, since the log on disk still relies on it.
  [[nodiscard]] std::optional<std::uint64_t> engine_may_have() const noexcept;
  [[nodiscard]] bool is_passive() const noexcept { return place_.is_passive(); }
  /// Returns the view to `adopt` in place of `alone`. With a disk, no epoch is used twice.
  [[nodiscard]] view fit_to_disk(view alone) const { return persistence_.fit_to_disk(std::move(alone), ledger_); }

private:
  [[nodiscard]] replica_step make_step(const step_context& given) noexcept;
  /// For an input that needs no upkeep, unless its handler notes that in `upkeep_`.
  [[nodiscard]] replica_step make_plain_step(const step_context& given) noexcept;
  [[nodiscard]] read_step for_reads(const replica_step& step) noexcept;
  [[nodiscard]] write_step for_writes(const replica_step& step) noexcept;

  // frames
  void dispatch(const frame_header& header, const connection& from, const bytes& frame, const replica_step& step);
  [[nodiscard]] bool is_upstream(const connection& from) const noexcept;
  void dispatch_in_order(const frame_header& header, const connection& from, const bytes& frame,
                         const replica_step& step);
  [[nodiscard]] bool offer_to_store(const frame_header& header, const connection& from, const bytes& frame,
                                    const replica_step& step);
  void offer_untaken(const replica_step& step);
  void malformed(const connection& from, const replica_step& step);
  void damaged(const connection& from, const replica_step& step);

  // writes: records down the chain, watermarks up
  void handle_write(const connection& from, const frame_header& header, const bytes& frame, const replica_step& step);
  void take_write(const connection& from, std::uint64_t epoch, write_request& request, const replica_step& step);
  bool poll_held_writes(const replica_step& step);
  void write(const asker& who, write_request& request, const write_step& step);
  void write_series(const asker& who, const write_request& request, const write_step& step);
  void handle_listen(const connection& from, const bytes& frame, const replica_step& step);
  void poll_expiry(const replica_step& step);
  [[nodiscard]] bool may_join() const noexcept;
  void poll_size(const replica_step& step);
  void poll_space(const replica_step& step);
  void handle_append(const connection& from, const frame_header& header, const bytes& frame, const replica_step& step);
  void append(record&& next, detail::short_list<asker> waiting, const replica_step& step);
  void commit_to(std::uint64_t watermark, const replica_step& step);
  void note_committed(const record& next, const replica_step& step);
  void commit_durable(const replica_step& step);
  void handle_ack(const connection& from, const bytes& frame, const replica_step& step);
  void handle_committed(const connection& from, const bytes& frame, const replica_step& step);
  void handle_durable(const connection& from, const bytes& frame, const replica_step& step);
  void handle_forwarded_reply(const connection& from, const bytes& frame, const replica_step& step);

  // reads
  void handle_read(const connection& from, const frame_header& header, const bytes& frame, const replica_step& step);
  void serve_query(waiting_read&& read, const consistency& level, const session_token& after, const read_step& step);
  void handle_watermark_query(const connection& from, const bytes& frame, const replica_step& step);
  void handle_watermark_reply(const connection& from, const bytes& frame, const replica_step& step);

  // batches and time
  [[nodiscard]] bool awaits_commits() const noexcept;
  void begin_upkeep(const replica_step& step);
  void update_peers(const replica_step& step);
  void end_upkeep(const replica_step& step);
  [[nodiscard]] std::optional<time_point> upkeep_deadline() const;
  void poll_view(const replica_step& step);
  void poll_lease_wait(const replica_step& step);

  // adopting a view (R2)
  void put_in_force(const chosen_view& chosen, const replica_step& step);
  void become_outsider(bool was_listed, bool is_first_view, const replica_step& step);
  void open(const replica_step& step);

  // answers of the authority
  void handle_answer(const authority_view& answer, const replica_step& step);
  void settle_proposal(const authority_view& answer, const replica_step& step);
  void handle_answer(const authority_cas_done& answer, const replica_step& step);
  void handle_answer(const authority_renewed& answer, const replica_step& step);
  void handle_answer(const authority_quieted& answer, const replica_step& step);

  // proposing a view (R1)
  void propose(view next, const replica_step& step);
  void poll_repair(const replica_step& step);
  [[nodiscard]] bool evict(const detector_step& step);
  void poll_promotion(const replica_step& step);
  void thaw(const replica_step& step);
  void poll_restart(const replica_step& step);
  void apply_hint(outgoing_link& link, peer_hint what, const replica_step& step);
  void handle_probe_reply(const connection& from, const bytes& frame, const replica_step& step);
  void handle_lapsed(const connection& from, const replica_step& step);

  // learners
  void handle_position(const connection& from, const frame_header& header, const bytes& frame,
                       const replica_step& step);
  void expel(learner_feed& feed, copy_failure cause, const replica_step& step);
  void reach_learners(const replica_step& step);
  [[nodiscard]] std::optional<copy_shortage> shortage_for(const bytes& part, const replica_step& step);
  void handle_checkpoint(const connection& from, const bytes& frame, const replica_step& step);
  void act_on(checkpoint_verdict verdict, const connection& from, const replica_step& step);

  // the hello of a peer (R3)
  void greet(const connection& from, const bytes& frame, const replica_step& step);
  [[nodiscard]] std::optional<reply_status> objection_to(const hello& peer, const replica_step& step);
  [[nodiscard]] bool has_place_for(const hello& client) const noexcept;
  void meet_newcomer(const hello& peer, const replica_step& step);
  void refuse(const connection& from, reply_status status, const hello& peer, const replica_step& step);
  void handle_settings(const connection& from, const bytes& frame, const replica_step& step);

  // the answer to this node's hello
  void welcomed(outgoing_link& link, const certified_peer& by, const bytes& frame, const replica_step& step);
  void reconcile(const welcome& peer, const replica_step& step);
  void compare_logs(const welcome& peer, const replica_step& step);
  void give_up_place(const replica_step& step);
  void note_unanswered(const outgoing_link& link, const replica_step& step);

  // links
  [[nodiscard]] bool has_tail_link() const noexcept;
  [[nodiscard]] outgoing_link* opened(std::uint64_t number) noexcept;
  void poll_link(outgoing_link& link, const replica_step& step);
  void retry_soon(outgoing_link& link, const replica_step& step);
  void drop(const connection& which, const replica_step& step);
  void drop_opened(outgoing_link& link, const replica_step& step);
  void forget_opened(const outgoing_link& link, const replica_step& step);
  void forget_accepted(std::uint64_t number, const replica_step& step);
  [[nodiscard]] bool carries_checkpoint(std::uint64_t stream) const noexcept;
  void close_member_links(const view& next, const replica_step& step);

  replica_config config_;  // its `self` is the first name; `place_` has the current one
  std::uint32_t cluster_;
  detail::random random_;
  replica_counters counters_;

  // chain/
  placement place_;
  ledger ledger_;
  persistence persistence_;
  space_policy space_;
  memory_policy memory_;
  copy_pause copy_pause_;
  link_table links_;
  settings_exchange settings_;
  pipeline pipeline_;
  write_path writes_;
  write_gathering gathering_;
  tail_answers answers_;
  held_writes held_;
  probe_replies replies_;
  log_attachment attached_;
  outgoing_calls calls_;
  incoming_calls callers_;
  upkeep_flags upkeep_;

  // reads/
  read_path reads_;
  watch_service watches_;
  backup_stream backup_;

  // views/
  authority_client authority_;
  failure_detector detector_;
  reconfiguration reconfiguration_;
  tail_role tail_;
  join_requests joins_;
  learner_feeds feeds_;
  joiner joiner_;
  catch_up catch_up_;
  chain_restart restart_;

  copy_id next_copy_ = 1;
  held_frames untaken_;                // frames that the store could not take yet, in order
  bool is_again_ = false;              // one of them is being processed again
  std::uint64_t commit_at_hello_ = 0;  // on the link to the tail
  frame scratch_;                      // no state: reused memory for the frame being encoded
  std::vector<record> arrived_;        // likewise, for decoded records
};

}  // namespace artillery::replication

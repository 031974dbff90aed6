#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "replication/core_parts.hpp"

namespace artillery::replication {

/// A replica as a pure state machine: positions, view, lease, sessions, log and the index of dirty objects. The objects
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
  [[nodiscard]] static std::error_code check(const replica_config& config) noexcept;

  /// Puts a view in force that never changes. Its lease lasts for `lease` from `asked_at`; `duration::max()`: endless.
  void adopt(const view& chosen, duration lease, time_point asked_at, const step_context& at);

  /// Takes the view from the authority from now on, and manages leases, gates and repair. `listens_at`: the address of
  /// this node, for the views that admit it.
  void start(const endpoint& listens_at, const step_context& at);
  /// R14, before `start`: this replica has a disk, ran before, and found this state. It takes no part in a view that
  /// lists it. The exception is a view of itself alone, which it proposes when no other replica serves. Once it is
  /// dropped, it is an ordinary learner. Further records may follow in parts, so that the driver can do other work in
  /// between. `end_restore` comes last.
  void restore(restored found, const step_context& at);
  void restore_records(std::vector<record> next, const step_context& at);
  void end_restore(const step_context& at);
  /// The log is empty, but the engine has objects up to this record. They stay until the chain shows that it has them.
  void found_in_engine(const version& newest) noexcept { found_committed_ = newest; }
  /// The first `items` of the items passed to `core_effects::keep` are on disk.
  void synced(std::uint64_t items, const step_context& at);
  /// The disk has finished nothing for long. Until it does, the neighbours are asked to continue without this replica.
  void disk_hangs() noexcept { disk_.begins_to_hang(); }
  /// Begins a copy of everything on disk, so that the log before it can be deleted (`kept_copy`). Returns false if that
  /// is not possible now, or already under way.
  bool copy_to_disk(const step_context& at);
  [[nodiscard]] bool is_copying_to_disk() const noexcept { return disk_copy_.is_under_way(); }
  /// Begins to pass everything that is committed to `core_effects::back_up`, unless this replica may lack a write.
  [[nodiscard]] std::error_code begin_backup(const step_context& at);
  /// The driver has room for the next part of the backup. Records follow without being requested.
  void continue_backup() noexcept { is_backup_awaited_ = true; }
  void end_backup(std::error_code why, const step_context& at);
  void answered(const authority_answer& answer, const step_context& at);
  /// Passes the result of `core_effects::copy`. It is ignored if the learner no longer needs it.
  void copied(copy_id which, copied_range result);
  /// The copy failed. The learner begins anew after a pause.
  void copy_failed(copy_id which, const step_context& at);
  /// Processes the frames that the store could not take before.
  void store_ready(const step_context& at);
  /// Prevents this replica from joining again once it is dropped. It still confirms to the tail that it was dropped.
  void retire() noexcept { listens_at_ = {}; }
  /// Undoes `retire`. `listens_at`: as for `start`.
  void stay(const endpoint& listens_at) noexcept { listens_at_ = listens_at; }
  /// The others reach this node at another address from now on. If it is a replica, it proposes a view that says so.
  void move(const endpoint& listens_at) noexcept;
  /// Likewise, for a replica that is the whole chain and has no authority: it puts the next view in force itself.
  void move_alone(const endpoint& to, const step_context& at);
  /// Gives a removed node a new name. Call this once the readers of its process know that it serves nothing. The node
  /// keeps its copy until the tail sends another one.
  void begin_anew(std::uint64_t incarnation, const step_context& at);
  /// The authority is that of another chain from now on, whose epochs may be lower. This node closes its links, forgets
  /// its view and asks anew. It keeps its copy. No effect at a replica that takes part in its view.
  void forget_view(const step_context& at);

  /// Processes one whole frame of a stream. The core keeps slices of it.
  void receive(const connection& from, const bytes& frame, const step_context& at);
  void link(const connection& which, link_state state, const step_context& at);
  /// This machine lacked the resources to open a stream, such as file descriptors. This says nothing about the peer.
  void not_opened(const connection& which, const step_context& at);
  /// Part of a long frame was transferred.
  void transfer(const connection& which, artillery::transfer what, const step_context& at);
  void expire(const step_context& at);
  /// Sends what the calls since the last flush have collected: records, acknowledgements, watermark queries.
  /// With `keeps_writes`, new records stay here until the next flush.
  void flush(const step_context& at, bool keeps_writes = false);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  /// Reads on behalf of this process. `answer(request, …)` follows, now or later, without an error or with one of
  /// these: `not_serving`, `busy`, `invalid_argument` (the key), `store_failed`, `token_void`, `not_head` (only the
  /// head can judge the token), `timed_out` (at `deadline`).
  void read(request_id request, const bytes& key, const consistency& level, const session_token& after,
            std::optional<time_point> deadline, const step_context& at);
  /// Likewise for a query that has passed `check_query`. Its result comes by `answer_query`.
  void query(request_id request, std::shared_ptr<const replication::query> asked, const consistency& level,
             const session_token& after, std::optional<time_point> deadline, const step_context& at);
  /// Cancels a read or a query: no answer follows.
  void cancel(request_id request);

  /// Changes the chain. `changed(request, …)` follows, now or later. There is no error once a view that shows the
  /// change is in force. Errors:
  /// - `not_serving`: this node is not a replica, or views do not change,
  /// - `not_tail`, `busy` (too many changes wait), `chain_in_use` (a restart that is not needed),
  /// - `invalid_argument`: there is no such node, or it is the last replica,
  /// - `timed_out`: the change was not made by `deadline`, but may still happen.
  void change(request_id request, const view_change& what, std::optional<time_point> deadline, const step_context& at);
  /// Cancels a change: no answer follows, but the change may still happen.
  void forget_change(request_id request);

  /// More time may have passed than the clock shows. Drops the lease and requests another one.
  void doubt_lease(const step_context& at);

  /// Passes on what others know of a node. Hints are advisory: a wrong one costs at most a reconfiguration.
  void hint(const node_id& about, peer_hint what, const step_context& at);
  void set_tags(std::map<std::string, std::string> tags, const step_context& at);

  /// The state for readers on other threads. Publish it after every flush.
  [[nodiscard]] serving_state serving() const noexcept;
  [[nodiscard]] replica_status status() const;
  [[nodiscard]] bool is_client(const connection& peer) const noexcept;
  /// Returns an incarnation for `begin_anew`, above every one that the view lists for this node.
  [[nodiscard]] std::uint64_t next_incarnation() noexcept;
  [[nodiscard]] const replica_counters& counters() const noexcept;

  [[nodiscard]] std::uint64_t hash(time_point now, detail::state_hash into = {}) const;
  /// Hashes what the core would use an answer to this request for: that replaces its id in hashes without names.
  [[nodiscard]] std::uint64_t hash_of(const authority_question& asked) const;

  // --- for checks of invariants ---
  [[nodiscard]] const replication::log& log() const noexcept { return log_; }
  [[nodiscard]] const replication::sessions& sessions() const noexcept { return sessions_; }
  [[nodiscard]] const view& in_force() const noexcept { return view_; }
  [[nodiscard]] const replica_id& self() const noexcept { return config_.self; }
  [[nodiscard]] const branch_history& branches() const noexcept { return branches_; }
  [[nodiscard]] const replication::opening& opening() const noexcept { return opening_; }
  /// About the size of what waits in memory for this replica's disk.
  [[nodiscard]] std::size_t unwritten() const noexcept { return disk_.unwritten(); }
  [[nodiscard]] std::size_t waiting_reads() const noexcept { return queries_.size() + held_back_.size(); }
  [[nodiscard]] std::size_t client_links() const noexcept { return clients_; }
  [[nodiscard]] std::size_t member_links() const noexcept { return accepted_.size() - clients_; }
  /// Newest committed record. None while a checkpoint is incomplete.
  [[nodiscard]] version committed() const noexcept { return is_whole_ ? log_.committed() : version{}; }
  /// Newest record whose effects an engine may have, since it is in the log on disk. Nothing if the engine must keep
  /// what it has, since the log on disk still relies on it.
  [[nodiscard]] std::optional<std::uint64_t> engine_may_have() const noexcept;
  [[nodiscard]] bool is_passive() const noexcept { return passive_; }
  /// Returns the view to `adopt` in place of `alone`. With a disk, no epoch is used twice.
  [[nodiscard]] view fit_to_disk(view alone) const;

private:
  static constexpr std::size_t nowhere = static_cast<std::size_t>(-1);

  // core.cpp and core_time.cpp: positions, links, time
  /// The epoch that this replica puts into its frames.
  [[nodiscard]] std::uint64_t epoch() const noexcept { return position_ != nowhere || wants_feed() ? view_.epoch : 0; }
  [[nodiscard]] bool is_head() const noexcept { return position_ == 0; }
  [[nodiscard]] bool is_tail() const noexcept { return position_ != nowhere && position_ + 1 == view_.replicas.size(); }
  [[nodiscard]] bool has_successor() const noexcept { return position_ != nowhere && !is_tail(); }
  [[nodiscard]] bool has_predecessor() const noexcept { return position_ != nowhere && !is_head(); }
  /// Whether the authority may change the view.
  [[nodiscard]] bool follows_views() const noexcept { return managed_ && view_.leases != lease_mode::endless; }
  /// Whether this node is not a replica, but is a learner or asks to become one.
  [[nodiscard]] bool wants_feed() const noexcept {
    return follows_views() && !removed_ && !passive_ && !withholds_ && position_ == nowhere && view_.epoch != 0;
  }
  [[nodiscard]] bool is_learner() const noexcept;
  [[nodiscard]] const member* successor_in_place() const noexcept;
  [[nodiscard]] bool is_displaced() const noexcept;
  [[nodiscard]] bool has_tail_link() const noexcept {
    return has_successor() || wants_feed() || asks_to_be_dropped() || asks_predecessor();
  }
  /// A tail opens no links. Before it drops its predecessor, it opens one to ask whether the predecessor answers.
  [[nodiscard]] bool asks_predecessor() const noexcept { return suspects_since_ && is_tail() && has_predecessor(); }
  [[nodiscard]] time_point predecessor_silent_at() const noexcept;
  [[nodiscard]] replication::role role() const noexcept;
  [[nodiscard]] tail_state tail() const noexcept;
  [[nodiscard]] outgoing_link* opened(std::uint64_t number) noexcept;
  [[nodiscard]] bool same_replica(const replica_id& a, const replica_id& b) const noexcept;
  void dispatch(const frame_header& header, const connection& from, const bytes& frame, const step_context& at);
  void greet(const connection& from, const bytes& frame, const step_context& at);
  [[nodiscard]] std::optional<reply_status> objection_to(const hello& peer, const step_context& at);
  void meet_newcomer(const hello& peer, const step_context& at);
  void note_pong(const connection& from, const step_context& at);
  void redirect_feed();
  void take_as_predecessor(const connection& from, const step_context& at);
  void replace_reader(const replica_id& from, const step_context& at);
  void refuse(const connection& from, reply_status status, const hello& peer, const step_context& at);
  void malformed(const connection& from, const step_context& at);
  void drop(const connection& which, const step_context& at);
  void drop_opened(outgoing_link& link, const step_context& at);
  void forget_accepted(std::uint64_t number, const step_context& at);
  void tend(outgoing_link& link, const step_context& at);
  void send(std::uint64_t stream, const step_context& at);
  void ask_silent_clients(const step_context& at);
  void note_progress(const step_context& at);
  [[nodiscard]] std::optional<time_point> stops_at() const;

  // core_views.cpp: which view is in force, and what it lets this replica do
  void put_in_force(const chosen_view& chosen, const step_context& at);
  void close_member_links(const step_context& at);
  [[nodiscard]] outgoing_link link_to(const member& other) const;
  void become_replica(bool had_right, bool was_learner, const step_context& at);
  void become_outsider(bool was_listed, bool is_first_view, const step_context& at);
  void begin_opening(bool had_right, bool was_learner, const step_context& at);
  void open(const step_context& at);
  void note_former_name(const hello& peer, const step_context& at);
  void thaw(const step_context& at);
  void serve_waiting_again(const step_context& at);
  void tell_clients(const step_context& at);
  /// R3: a peer has mentioned a later epoch.
  void heard_of(std::uint64_t epoch, const step_context& at);
  void handle_answer(const authority_view& told, const step_context& at);
  void handle_answer(const authority_cas_done& told, const step_context& at);
  void handle_answer(const authority_renewed& told, const step_context& at);
  void handle_answer(const authority_quieted& told, const step_context& at);
  void settle_proposal(const authority_view& told, const step_context& at);
  void ask_newest(const step_context& at);
  void ask_lease(const step_context& at);
  void ask_quiet(const step_context& at);
  void propose(view next, const step_context& at);
  void tend_view(const step_context& at);
  [[nodiscard]] std::optional<time_point> next_view_deadline() const;
  void hash_views(detail::state_hash& into, time_point now) const;

  // core_beginning.cpp: a process that has just started, and a chain whose replicas are all gone
  [[nodiscard]] bool has_lost_copy(bool is_first_view) const noexcept;
  [[nodiscard]] bool is_new_chain() const noexcept;
  [[nodiscard]] bool may_end_first_epoch(time_point now) const noexcept;
  [[nodiscard]] const asked_change* asked_restart() const noexcept;
  [[nodiscard]] const member* still_to_ask() const noexcept;
  void note_unanswered(const outgoing_link& link, const step_context& at);
  void look_for_rival(const step_context& at);
  void end_rivalry(bool is_there, const step_context& at);
  [[nodiscard]] bool lacks_records() const noexcept;
  void count_what_was_brought();
  [[nodiscard]] std::optional<errc> objection_to_restart(time_point now) const;
  [[nodiscard]] std::optional<time_point> restarts_at() const noexcept;
  void tend_chain_restart(const step_context& at);

  // core_health.cpp: reasons for another view
  void heed(outgoing_link& link, peer_hint what, const step_context& at);
  [[nodiscard]] std::optional<time_point> lapse_told_at() const;
  void tend_lapse(const step_context& at);
  void tell_lapse(const step_context& at);
  void handle_lapsed(const connection& from, const step_context& at);
  void note_failed(const node_id& who);
  void note_missed(const node_id& who, const step_context& at);
  [[nodiscard]] bool has_link_to(const node_id& who) const;
  [[nodiscard]] std::optional<bool> answers(const node_since& missed, time_point now) const;
  void tend_missed(const step_context& at);
  [[nodiscard]] chain_health health(time_point now) const;
  void note_answer_of(const node_id& who, time_point now);
  [[nodiscard]] std::optional<time_point> links_down_since() const;
  [[nodiscard]] bool has_live_peer(const step_context& at);
  void ask_neighbours(const step_context& at);
  void begin_suspecting(const step_context& at);
  void stop_accusing(const step_context& at);
  [[nodiscard]] bool may_drop(const view& next, const step_context& at);
  [[nodiscard]] std::optional<view> step_after_move();
  void tend_repair(const step_context& at);

  // core_changes.cpp: what an operator asks for
  [[nodiscard]] std::optional<errc> objection_to(const view_change& what, time_point now) const;
  void settle_changes(const step_context& at);
  [[nodiscard]] std::optional<view> asked_step() const;
  [[nodiscard]] std::optional<time_point> next_change_deadline() const;

  // core_learners.cpp: the tail's side, then the learner's
  [[nodiscard]] learner_feed* feed_of(const replica_id& who) noexcept;
  void note_newcomer(const hello& peer, time_point now);
  void note_candidate(const hello& peer, time_point now);
  void begin_feeding(time_point now);
  void stop_feeding();
  void handle_position(const connection& from, const bytes& frame, const step_context& at);
  void place(learner_feed& feed, const learner_position& stands) const;
  void feed_learners(const step_context& at);
  void begin_checkpoint(learner_feed& feed, const step_context& at);
  [[nodiscard]] std::optional<checkpoint_part> next_part(learner_feed& feed, const step_context& at);
  void send_parts(learner_feed& feed, const step_context& at);
  void send_backlog(learner_feed& feed, const step_context& at);
  void trim_log(const step_context& at);
  void expel(learner_feed& feed, const step_context& at);
  void reach_learners(const step_context& at);
  [[nodiscard]] bool seems_unreachable(const learner_feed& feed, time_point now) const noexcept;
  [[nodiscard]] bool is_wanted_by_others(const learner_feed& feed, time_point now) const;
  void note_reached(learner_feed& feed, const replica_id& by, const step_context& at);
  void tend_promotion(const step_context& at);
  [[nodiscard]] bool has_caught_up(const learner_feed& feed) const noexcept;
  void handle_checkpoint(const connection& from, const bytes& frame, const step_context& at);
  void handle_committed(const connection& from, const bytes& frame, const step_context& at);
  void report_position(const step_context& at);
  [[nodiscard]] std::optional<std::vector<branch_point>> branches_for(const hello& peer) const;
  void compare_with_chain(const welcome& of_tail, const step_context& at);
  void follow_tail(const step_context& at);
  [[nodiscard]] bool save_unshared(const branch_history& of_chain, const version& at_tail, const step_context& at);
  void forget_all(const step_context& at);

  // core_durable.cpp: what is on disk, and the restart of a replica that finds it there
  void keep(const kept_item& what, const step_context& at);
  void keep_branches(const step_context& at);
  [[nodiscard]] std::uint64_t durable() const noexcept;
  [[nodiscard]] version known_committed() const noexcept;
  [[nodiscard]] std::uint64_t committable() const noexcept;
  [[nodiscard]] bool may_open() const noexcept;
  /// Whether this replica may answer reads. Everything that it read back at its start must be committed here, since it
  /// may have exposed that before its restart. So must everything that a checkpoint brought.
  [[nodiscard]] bool may_answer() const noexcept {
    return position_ != nowhere && commit_ >= read_back_ && !is_new_chain();
  }
  /// Whether the chain commits only what is on the disks of its replicas.
  [[nodiscard]] bool waits_for_disks() const noexcept { return view_.storage != storage_mode::memory; }
  [[nodiscard]] disks_in_chain disks_from_here() const noexcept;
  [[nodiscard]] storage_mode next_storage() const noexcept;
  void commit_durable(const step_context& at);
  void tell_durable(const step_context& at);
  void tell_head(const step_context& at);
  void hurry_disk_copy(const record& next) noexcept;
  void tend_disk_copy(const step_context& at);
  void back_up_committed(const record& next, const step_context& at);
  void tend_backup(const step_context& at);
  void handle_durable(const connection& from, const bytes& frame, const step_context& at);
  void note_branch(std::uint64_t before, bool was_replica, const step_context& at);
  [[nodiscard]] bool asks_to_be_dropped() const noexcept { return passive_ && election_.has_peers(); }
  [[nodiscard]] bool is_own_restart() const noexcept;
  [[nodiscard]] bool resumes_by_mistake() const noexcept;
  void become_passive(const step_context& at);
  void compare_logs(const welcome& peer, const step_context& at);
  void tend_restart(const step_context& at);
  [[nodiscard]] std::optional<time_point> stands_alone_at() const noexcept;

  // core_store.cpp: writes to the store, and a store that fails
  [[nodiscard]] bool needs_long_form(const record& next, const step_context& at) const;
  void apply(record& next, bool commits, const step_context& at);
  [[nodiscard]] bool apply_directly(object_effect& effect, const version& as, bool commits, direct_store& to);
  void commit_object(const object_effect& effect, const record& of, const step_context& at);
  void refuse_write(const asker& who, const bytes& key, const store_failure& why, const step_context& at);
  void fail_read(const asker& who, const step_context& at);
  void dispatch_in_order(const frame_header& header, const connection& from, const bytes& frame,
                         const step_context& at);
  void wait_for_store(const frame_header& header, const store_failure& why, const step_context& at);
  void tend_store(const step_context& at);

  // core_chain.cpp: records down, watermarks up
  void welcomed(outgoing_link& link, const certified_peer& by, const bytes& frame, const step_context& at);
  void note_answer(const welcome& peer, const step_context& at);
  void reconcile(const welcome& peer, const step_context& at);
  void handle_append(const connection& from, const bytes& frame, const step_context& at);
  void handle_ack(const connection& from, const bytes& frame, const step_context& at);
  [[nodiscard]] bool admit(record& next, const step_context& at);
  void take(record&& next, detail::short_list<asker> waiting, const step_context& at);
  void advance_commit(std::uint64_t watermark, const step_context& at);
  void send_records(const step_context& at);

  // core_settings.cpp: the replicas' settings
  [[nodiscard]] value_limit takes() const noexcept;
  [[nodiscard]] std::size_t value_size_in_log_max() const noexcept;
  void tell_settings(std::uint64_t stream, const step_context& at);
  void begin_settings(std::uint64_t stream, link_role role, std::uint8_t version, const step_context& at);
  void spread_report(const step_context& at);
  void handle_settings(const connection& from, const bytes& frame, const step_context& at);
  void compare(const peer_settings& theirs, const replica_id& who, const step_context& at);
  void note_difference(const settings_difference& what, const replica_id& who, const step_context& at);
  void answer_other_cluster(const connection& from, const bytes& frame, const step_context& at);
  void note_refusal(const welcome& peer, const step_context& at);
  void note_release(const replica_id& who, std::uint8_t speaks);
  [[nodiscard]] bool cannot_store(const node_id& who) const noexcept;
  void lose_learner(learner_feed& feed, std::uint8_t version, time_point now);
  void tell_refusals(const step_context& at);
  [[nodiscard]] std::size_t records_at_once() const noexcept;

  // core_transfers.cpp: long frames, and peers that are silent for long
  [[nodiscard]] std::optional<time_point> asks_predecessor_at() const noexcept;
  void ask_predecessor(const step_context& at);

  // core_writes.cpp: at the head
  void handle_write(const connection& from, const frame_header& header, const bytes& frame, const step_context& at);
  void write_object(const asker& who, write_request request, const step_context& at);
  void write_new(const asker& who, bool is_acked_by_head, record&& next, const step_context& at);
  void take_write(const asker& who, bool is_acked_by_head, record&& next, const step_context& at);
  void refuse_busy(const asker& who, const step_context& at);
  void open_session(const asker& who, const step_context& at);
  void close_session(const asker& who, std::uint64_t session, const step_context& at);
  [[nodiscard]] bool is_short_of_replicas() const noexcept {
    return position_ != nowhere && view_.replicas.size() < config_.replicas_min;
  }
  [[nodiscard]] bool window_takes(const record& next) const noexcept;
  [[nodiscard]] record evaluate(write_request request, const step_context& at) const;
  void answer_write(const asker& who, reply_status status, const write_result& result, const step_context& at);
  void answer_record(const asker& who, const record& done, const step_context& at);
  [[nodiscard]] std::uint64_t draw_session();

  // core_plans.cpp: transactions, commands, sessions, uploads and expiry, at the head
  [[nodiscard]] std::size_t effects_taken() const noexcept;
  [[nodiscard]] head_state newest_state(const step_context& at) const;
  void write_plan_of(const asker& who, const write_request& request, const step_context& at);
  void drop_terms(record& next, const step_context& at) const;
  [[nodiscard]] std::optional<time_point> expiry_due_at() const noexcept;
  void tend_expiry(const step_context& at);

  // core_forwarding.cpp: writes of clients that cannot reach the head
  [[nodiscard]] bool is_successor(const connection& peer) const noexcept {
    return has_successor() && successor_.open() && peer.number == successor_.number();
  }
  [[nodiscard]] bool knows_forwarding(const connection& peer) const noexcept;
  void forward_write(const connection& from, const asker& who, write_request request, const step_context& at);
  void handle_forwarded_reply(const connection& from, const bytes& frame, const step_context& at);
  void give_up_forwarded(const step_context& at);
  void forget_successor_writes();

  // core_reads.cpp
  void handle_read(const connection& from, const frame_header& header, const bytes& frame, const step_context& at);
  void handle_watermark_query(const connection& from, const bytes& frame, const step_context& at);
  void handle_watermark_reply(const connection& from, const bytes& frame, const step_context& at);
  void serve_read(waiting_read read, const consistency& level, const session_token& after, const step_context& at);
  void answer_here(const waiting_read& read, const read_note& noted, const stored& found, const session_token& after,
                   const step_context& at);
  void ask_tail(waiting_read read, const consistency& level, const step_context& at);
  void refuse_busy_read(const asker& who, const step_context& at);
  void serve_dirty_at_tail(const waiting_read& read, const step_context& at);
  void settle_read(const asker& who, const stored& found, const version& counted, bool local, const step_context& at);
  void ask_still(const step_context& at);
  void still_told(const authority_renewed& told, const step_context& at);
  void still_lost(const step_context& at);
  [[nodiscard]] bool stale_enough(const bytes& key, const consistency& level, const step_context& at);
  void count_local_read(const consistency& level) noexcept;
  void answer_read(const asker& who, reply_status status, const stored& found, const extent& counted, bool local,
                   const step_context& at);
  void refuse_read(const asker& who, reply_status status, const step_context& at);
  [[nodiscard]] std::optional<time_point> cut_off_at() const noexcept;
  [[nodiscard]] bool is_cut_off(time_point now) const noexcept;
  void refuse_reads_if_cut_off(const step_context& at);

  // core_queries.cpp and core_watches.cpp
  [[nodiscard]] looked_up look_up_at(const replication::query& asked, std::uint64_t seq, const step_context& at) const;
  void serve_query(waiting_read read, const consistency& level, const session_token& after, const step_context& at);
  void serve_query_at(const waiting_read& read, std::uint64_t watermark, const step_context& at);
  void settle_query(const asker& who, query_result result, const step_context& at);
  [[nodiscard]] bool takes_answers(std::uint64_t stream) const noexcept;
  void count_answer(std::uint64_t stream, std::size_t weight) noexcept;
  void answer_query(const asker& who, query_result result, const step_context& at);
  void note_former(record& next, const step_context& at);
  void restart_history(std::uint64_t seq);
  void note_committed(const record& next, const step_context& at);
  [[nodiscard]] std::error_code objection_to_watch(const version& position, std::uint64_t seq) const;
  void begin_watch(waiting_read read, const step_context& at);
  void serve_watch(open_watch watch, bool may_wait, const step_context& at);
  void push_changes(const step_context& at);
  void tend_watches(const step_context& at);

  // core_tokens.cpp: session tokens
  [[nodiscard]] token_state weigh(const session_token& after, const consistency& level) const;
  [[nodiscard]] token_state weigh(const version& place, bool settled, bool must_be_committed) const;
  [[nodiscard]] bool is_covered(const waiting_read& read, const consistency& level, const session_token& after,
                                const step_context& at);
  void serve_held_back(const step_context& at);

  replica_config config_;
  std::uint32_t cluster_;
  detail::random random_;

  view view_;
  bool begins_empty_ = false;  // `begins_empty_chain(view_)`
  std::size_t position_ = nowhere;
  replication::lease lease_;
  std::uint64_t commit_ = 0;
  replication::log log_;
  replication::sessions sessions_;
  dirty_objects dirty_;
  watermark_queries queries_;
  held_back_reads held_back_;
  std::uint64_t looked_at_commit_ = 0;  // when `held_back_` was last checked
  std::uint64_t looked_at_last_ = 0;
  still_questions stills_;
  lifetimes lifetimes_;
  append_buffers appends_;
  time_point expiry_pause_until_{};
  change_history history_;
  waiting_watches watches_;
  later_epochs later_epochs_;
  std::uint64_t joined_at_ = 0;  // newest record held when this node became a replica
  std::uint64_t flushes_ = 0;

  // views that change
  bool managed_ = false;      // an authority decides on the view
  bool removed_ = false;      // removed or displaced: it takes no part
  bool has_served_ = false;   // as a replica, under this incarnation
  std::uint64_t former_ = 0;  // the last incarnation under which it served before it began anew; 0: none
  endpoint listens_at_;
  bool has_moved_ = false;  // the view may list it at a former address
  ballot chosen_in_;
  time_point adopted_at_{};
  time_point tell_lapse_at_{};  // the earliest time to report the end of the lease to the neighbours
  replication::opening opening_;
  std::vector<replica_id> awaited_;  // for a gate: excluded readers that may still hold a lease
  bool tail_opened_ = false;         // known here, in this epoch
  bool told_opened_ = false;         // and reported to the predecessor
  question_id next_question_ = 1;
  question_id first_question_ = 0;  // earlier ones went to the authority of another chain
  std::optional<inquiry> reading_;
  time_point read_at_{};              // when to ask for the newest view again
  bool authority_went_back_ = false;  // its newest view is before `view_`, or another one of that epoch
  std::uint64_t heard_epoch_ = 0;     // the latest epoch that a peer mentioned
  std::optional<inquiry> asking_quiet_;
  time_point quiet_at_{};
  std::optional<view_proposal> proposal_;
  time_point propose_at_{};
  detail::backoff propose_pause_;
  replication::repair repair_;
  std::vector<node_id> reported_failed_;
  std::vector<node_since> missed_;  // neighbours that others report as failed, until they answer or time out
  std::optional<time_point> seeks_live_peer_since_;  // since when it looks for live replicas, to yield its node id
  std::optional<time_point> suspects_since_;       // since when it would drop others with no evidence but its own links
  std::vector<node_since> answers_;                // when each other node last answered, oldest first
  std::optional<time_point> short_at_;             // when it last lacked the resources to open a stream
  std::optional<time_point> replica_answered_at_;  // when a replica of the view last answered
  std::uint64_t settled_in_ = 0;      // the epoch in which the other process of this node was found to be gone
  std::optional<endpoint> rival_at_;  // address of another process of this node, while this one probes it
  std::vector<endpoint> unanswered_;  // replicas of the view that did not answer since a restart was requested
  std::uint32_t feed_attempts_ = 0;   // attempts to reach the tail since it last answered
  bool told_contested_ = false;       // `node_id_contested` was reported in this epoch
  time_point next_look_{};            // when to check again whether another view is needed
  store_trouble trouble_;
  held_frames untaken_;                // frames that the store could not take yet, in order
  bool is_again_ = false;              // one of them is being processed again
  std::vector<asked_change> changes_;  // oldest first

  // on disk
  durability disk_;
  replication::disk_copy disk_copy_;
  std::uint64_t last_at_adoption_ = 0;  // newest record held when this epoch was adopted
  std::uint64_t told_durable_ = 0;      // last value sent to the successor over this stream
  bool passive_ = false;                // restarted from its disk: it takes no part (R14)
  std::uint64_t kept_epoch_ = 0;        // the epoch in force before the restart
  std::uint64_t read_back_ = 0;         // newest record read from disk, or whose effect a checkpoint brought
  std::uint64_t alone_epoch_ = 0;       // epoch of the view of itself alone that this process proposed; 0: none
  version found_committed_;             // newest record read from disk whose effect the store had already
  restart_election election_;
  branch_history branches_;

  std::optional<replication::disk_copy> backup_;
  bool is_backup_awaited_ = false;  // the driver takes another part

  // learners, at the tail
  std::vector<learner_feed> feeds_;    // one for each learner of the view
  std::vector<candidate> candidates_;  // oldest first
  std::vector<node_since> newcomers_;  // nodes with a new process that asked to join lately
  std::vector<node_id> unreachable_;   // learners that were reported as unreachable
  copy_id next_copy_ = 1;
  time_point promote_at_{};
  std::optional<replica_id> promoting_;

  // as a learner
  std::optional<branch_history> offered_;  // by the tail: they apply once this log follows the tail's
  bool withholds_ = false;  // R15: its engine has committed data that the chain lacks, so it does not join
  bool is_whole_ = true;    // no checkpoint is partly received
  version checkpoint_base_;
  learner_position reported_;
  std::uint64_t parts_taken_ = 0;
  std::uint64_t objects_received_ = 0;  // of the checkpoint that is partly received

  outgoing_link successor_;  // valid if has_successor()
  outgoing_link to_tail_;    // valid if has_tail_link(); separate, so that queries do not wait behind records
  std::uint64_t sent_ = 0;   // newest record sent to the successor
  std::size_t sent_weight_ = 0;
  std::uint8_t successor_speaks_ = stream_version;
  std::uint64_t predecessor_ = 0;  // its stream; 0: none
  time_point predecessor_heard_{};
  time_point predecessor_since_{};
  std::optional<time_point> predecessor_gone_since_;
  std::uint64_t acked_ = 0;  // watermark last sent to the predecessor
  forwarded_writes forwarded_;
  accepted_links accepted_;
  std::uint64_t head_ = 0;                // at the tail: the stream on which the head asks for watermarks
  std::deque<ungreeted_link> ungreeted_;  // oldest first
  std::size_t clients_ = 0;               // accepted links from clients
  time_point clients_asked_at_{};         // when to look for silent clients again
  std::uint64_t next_stream_ = 1;

  // settings of peers
  rear_report behind_;  // last report of the successor
  rear_report spread_;  // last sent to the predecessor and the clients
  std::vector<known_difference> differences_;
  std::vector<replica_id> without_storage_;  // peers of a release that stores nothing
  refusal refusal_;
  time_point predecessor_asked_at_{};

  bool stopped_ = false;
  bool fenced_ = false;
  time_point progress_at_{};  // when the watermark last rose
  replica_counters counters_;
  frame scratch_;                // no state: reused memory for the frame being encoded
  std::vector<record> arrived_;  // likewise, for decoded records
};

}  // namespace artillery::replication

#pragma once

#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/discovery.hpp"
#include "artillery/membership.hpp"
#include "artillery/node.hpp"
#include "artillery/node/keys.hpp"
#include "artillery/replication/backup.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "net/event_queue.hpp"
#include "net/strand.hpp"
#include "node/calls.hpp"
#include "node/chain_bootstrap.hpp"
#include "node/chain_lives.hpp"
#include "node/copy_answers.hpp"
#include "node/departure.hpp"
#include "node/node_directory.hpp"

namespace artillery::detail {

/// The parts of a chain that a node hosts. They have one owner, since the replica needs the others for as long as it is
/// used.
struct hosted_replica {
  std::shared_ptr<replication::store> objects;           ///< null: the replica has its own
  std::optional<replication::quorum_authority> decides;  ///< none: this node is the whole chain
  std::optional<replication::replica> here;
};

/// The implementation of `node`. Only the handle owns it. Callbacks of its parts hold it weakly, since it owns the
/// parts.
class node_impl : public std::enable_shared_from_this<node_impl> {
public:
  using done = completion<done_signature>;

  node_impl(asio::any_io_executor executor, node_config config, std::vector<asio::any_io_executor> clients_on);
  node_impl(const node_impl&) = delete;
  node_impl& operator=(const node_impl&) = delete;
  ~node_impl();

  // --- any thread ---
  [[nodiscard]] const net::strand& executor() const noexcept { return strand_; }
  [[nodiscard]] const asio::any_io_executor& user_executor() const noexcept { return user_executor_; }
  [[nodiscard]] const std::shared_ptr<call_table>& calls() const noexcept { return calls_; }

  void run(done when_over);
  void next_event(completion<event_signature> waiting);
  void leave(std::string reason, const leave_options& how, done when_over);
  void broadcast(std::string topic, bytes payload, done when_over);
  void send(const node_id& to, std::string topic, bytes payload, const membership::send_options& how, done when_over);
  void query(std::string topic, bytes payload, membership::query_options options,
             completion<query_signature> when_over);
  void next_answer(std::uint64_t query, completion<progress_signature> when_over);
  void drop_query(std::uint64_t query);
  void answer(const membership::lent_query& asked, bytes payload, done when_over);
  void forget(const node_id& member, done when_over);
  void read(bytes key, replication::consistency level, call_options options, completion<read_signature> when_over);
  void write(replication::write what, call_options options, completion<write_signature> when_over);
  void change_chain(replication::view_change what, call_options options, done when_over);
  void replace_node(const node_id& gone, const node_id& by, call_options options, done when_over);
  void force_chain(completion<force_signature> when_over);
  template <class Target>
  void back_up(Target to, completion<replication::backup_signature> when_over);  // node_backup.cpp
  void can_stop(duration timeout, completion<can_stop_signature> when_over);

  [[nodiscard]] std::vector<membership::member> members() const;
  [[nodiscard]] membership::member self() const;
  void use_key(std::uint8_t id, key_change how);
  void retire_key(std::uint8_t id, key_change how);
  void disregard_other_keys() noexcept { disregards_keys_next_ = true; }
  std::error_code add_seed(const endpoint& seed);
  std::error_code add_seed(std::string_view name);
  std::error_code set_tags(membership::tag_map tags);
  std::error_code set_advertise(const endpoint& at);
  [[nodiscard]] replication::local_read try_read(std::string_view key) const;
  [[nodiscard]] std::optional<replication::view> chain() const;
  [[nodiscard]] node_status status() const;
  void visit_metrics(const metric_sink& visit) const;

private:
  enum class phase : std::uint8_t { idle, running, stopped };

  // node_impl.cpp: life cycle
  void start();
  void start_when_possible();
  void start_parts();
  void stop(std::error_code why);
  void make_replica(std::vector<asio::any_io_executor> clients_on);
  void run_replica();
  void lose_replica();
  void start_discovery();
  void start_membership();
  void up();
  void log(log_level level, std::string_view message) const;
  [[nodiscard]] replication::replica_id own_replica() const;
  [[nodiscard]] std::error_code problem_of_key(const bytes& key) const noexcept;

  // node_leave.cpp: leaving
  void begin_leave(std::uint64_t number, std::string reason, const leave_options& how, done when_over);
  [[nodiscard]] departure_facts departure_facts_now() const;
  void go_on_leaving();
  void ask_to_be_dropped(const std::vector<node_id>& others);
  void say_what_leaving_waits_for(const departure_facts& facts, time_point now);
  void stay_here();
  void go_away();
  void wait_for_telling(duration time);
  void replica_removed();
  void part_left();
  [[nodiscard]] bool hosts_replica_of_several() const;
  [[nodiscard]] bool take_leaving(const membership::message& said);

  // node_can_stop.cpp: whether a node can be stopped
  struct stop_question;
  void next_stop_answer(std::uint64_t query, const std::shared_ptr<stop_question>& asked);

  // node_events.cpp: events of the parts
  void pull_discovery();
  void pull_membership();
  void pull_replication();
  void handle_membership_event(const membership::event& what);

  // node_talk.cpp: messages between members
  [[nodiscard]] bool is_running() const;
  [[nodiscard]] std::optional<replication::client_status> status_of_client() const;
  [[nodiscard]] bool handle_internal_message(const membership::event& what);

  // node_votes.cpp: votes that firewalls keep from UDP
  void send_votes_by_membership();
  [[nodiscard]] bool take_vote(const membership::message& said);
  void report_blocked_votes(const node_id& voter);
  [[nodiscard]] bool lacks_common_key(const node_id& who) const;

  // node_chain.cpp: the chain
  void observe_soon();
  void update_chain();
  void follow_own_address();
  void look_at_register();
  void locate_voters();
  void follow_detours();
  static void tell_fleeting_vote(membership::tag_map& tags);
  void publish_tags();
  void found_chain();
  void founded(std::error_code error);
  void use_chain();
  void be_the_chain();
  [[nodiscard]] endpoint replica_reached_here() const;
  void make_client(std::vector<endpoint> replicas);
  void drop_client();
  void wait_for_answer();
  void answered();
  [[nodiscard]] bool votes_on_served_chain() const;
  void follow_voters();
  void serve_if_due();
  void serve();
  void direct_calls();
  [[nodiscard]] replication::role role_here(const replication::view& in) const;
  void view_changed();
  void arm();
  void publish();

  // node_keys.cpp: keys
  void watch_keys();
  void follow_keys();
  [[nodiscard]] cluster_keys& needed_keys() const;
  void add_keys_tag(membership::tag_map& tags) const;
  [[nodiscard]] chain_lives lives_now() const;
  void keep_out_of_chain(const chain_lives& lives);
  void look_at_keys();
  void add_missing_keys(node_status& status, const replication::view& chain, const chain_lives& lives) const;

  // node_warnings.cpp: mistakes with which the node still works
  void report_separate_data();
  void warn_of_full_memory(node_status& status) const;
  void add_warnings(node_status& status, const chain_lives& lives) const;
  static void add_unreachable_learners(node_status& status, const chain_lives& lives);
  static void add_nodes_without_storage(node_status& status, const chain_lives& lives);
  static void add_readmissions(node_status& status, const chain_lives& lives);
  static void show_newest_view(const replication::view& newest, node_status& status);

  // node_conflicts.cpp: conflicts
  [[nodiscard]] replication::view newest_view() const;
  void look_for_data();
  void look_for_data_in(duration time);
  void confirm_loss();
  void ask_for_newer_view();
  void loss_confirmed(std::uint64_t epoch, bool is_confirmed);
  void hear_of_same_id(const membership::conflict& told);
  void note_same_id(const endpoint& other);
  void log_displaced() const;
  void report_shared_address(const discovery::event& what) const;
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const;
  void report_conflict();
  void conflict_ended(chain_conflict::reason why);
  void report_other_expectations();
  void report_lost_majority();
  void report_waiting();
  [[nodiscard]] std::string missing_votes() const;
  [[nodiscard]] std::string missing_voters() const;
  [[nodiscard]] chain_state state() const;
  [[nodiscard]] std::string remark() const;

  // node_return.cpp: a chain that begins again by itself
  [[nodiscard]] bool may_return_empty(const lost_copies& lost) const;
  void ask_for_copies();
  void next_copy_answer(std::uint64_t query, const std::shared_ptr<copy_answers>& asked);
  void copies_known(const copy_answers& answers);
  void report_loss(const copy_answers& answers);

  // node_replace.cpp: replacing a node of the chain
  void replace_vote(const node_id& gone, const node_id& by, time_point until, call_options options, done when_over);
  void replace_copy_after(std::uint64_t epoch, time_point until, const node_id& gone, const node_id& by,
                          call_options options, done when_over);
  void replace_copy(const node_id& gone, const node_id& by, call_options options, done when_over);
  [[nodiscard]] std::optional<replication::voter_address> voter_of(const node_id& who) const;
  static void add_lost_voters(const replication::view& chain, const chain_lives& lives, node_status& status);

  // node_force.cpp: replacing a lost chain
  [[nodiscard]] std::error_code begin_force(completion<force_signature>& when_over);
  [[nodiscard]] bool may_lack_key() const;
  [[nodiscard]] bool is_chain_replica() const;
  [[nodiscard]] bool has_restarted() const;
  void force_after_lease();
  void force_without_lease();
  void forced(std::error_code error, replication::forced_register begun);
  void force_if_due();
  void end_force(std::error_code error, forced_chain result);

  /// Returns a handler that runs `function(node_impl&, results…)` on the strand. It does nothing if the node is gone by
  /// then.
  template <class Function>
  auto on_strand(Function function) {
    return asio::bind_executor(asio::any_io_executor{strand_},
                               [weak = weak_from_this(), function = std::move(function)](auto&&... results) mutable {
                                 if (const auto self = weak.lock())
                                   function(*self, std::forward<decltype(results)>(results)...);
                               });
  }
  /// Runs a part until the node stops it or no longer needs it. If a part ends by itself, the node ends, too.
  template <class Part>
  void run_part(Part& part, asio::cancellation_signal& cancellation) {
    part.async_run(
        asio::bind_cancellation_slot(cancellation.slot(), on_strand([](node_impl& self, std::error_code error) {
                                       if (error != asio::error::operation_aborted) self.stop(error);
                                     })));
  }

  // constant after construction
  const asio::any_io_executor user_executor_;
  const net::strand strand_;
  const std::unique_ptr<node_directory> directory_;  ///< null: there is nothing to store
  const node_config config_;
  const std::string problem_;  ///< error in the configuration; if set, there are no parts
  std::uint64_t incarnation_;  ///< of the replica, when the node came up
  const std::shared_ptr<call_table> calls_;

  // The signals outlive the parts that are connected to them.
  asio::cancellation_signal stop_discovery_;
  asio::cancellation_signal stop_membership_;
  asio::cancellation_signal stop_replication_;
  asio::cancellation_signal stop_register_;
  asio::cancellation_signal stop_client_;

  // Constant after construction, and thread-safe by themselves.
  std::optional<discovery::beacon> beacon_;
  std::optional<membership::cluster> cluster_;
  std::shared_ptr<replication::replica> replica_;     ///< owned by a `hosted_replica`
  replication::quorum_authority* decides_ = nullptr;  ///< likewise

  // on the strand
  phase phase_ = phase::idle;
  done run_done_;
  bool replication_up_ = false;
  bool register_up_ = false;
  std::optional<discovery::event> discovery_begun_;  ///< first event of the beacon: its port is open
  std::shared_ptr<void> membership_port_;            ///< keeps the configured port free until membership starts
  bool membership_begun_ = false;
  bool founding_begun_ = false;
  std::optional<chain_conflict> register_conflict_;
  completion<force_signature> forcing_;            ///< completes the user's `async_force_chain`
  time_point force_begun_{};                       ///< when the user called it
  std::atomic<bool> disregards_keys_next_{false};  ///< for the next call: see `disregard_other_keys`
  bool disregards_keys_ = false;                   ///< for the present one
  time_point running_since_{};
  std::optional<replication::forced_register> forced_;  ///< the forced chain, until it is in force here
  bool observing_ = false;
  waiting_list<done_signature> leaving_;
  std::optional<departure> departure_;  ///< set while the node wants to leave
  time_point leave_until_{};            ///< if it cannot leave by then, it stays
  std::string leave_reason_;
  std::string leave_remark_;
  time_point remarked_at_{};
  std::set<node_id> told_of_leaving_;
  std::set<node_id> leaving_others_;  ///< other nodes that want to leave
  bool is_going_ = false;             ///< it leaves now and no longer waits for others
  int parts_leaving_ = 0;
  net::event_queue<node_event> events_;
  std::optional<chain_bootstrap> bootstrap_;
  membership::tag_map own_tags_;  ///< the user's tags
  membership::tag_map published_tags_;
  std::optional<std::uint64_t> served_;                 ///< genesis of the chain that the client uses
  std::vector<endpoint> asked_;                         ///< where the client asks for the view
  std::vector<replication::voter_address> voters_at_;   ///< as last reported to the register
  std::vector<std::pair<endpoint, endpoint>> detours_;  ///< to members that do not answer where they advertise
  endpoint reached_at_;                                 ///< where others reach the replica here, as last reported
  /// A node that has to send its votes without UDP, and how long that has lasted.
  struct blocked_voter {
    time_point since;
    time_point last;
    bool is_logged = false;
  };
  std::map<node_id, blocked_voter> blocked_voters_;
  bool has_answer_ = false;
  std::uint64_t followed_epoch_ = 0;  ///< of the view whose voters were last named to the register
  bool is_serving_ = false;
  bool is_adopted_ = false;  ///< only for a node that is the whole chain
  replication::view told_;   ///< newest view reported by an event
  std::shared_ptr<replication::client> client_;
  std::optional<time_point> lost_since_;     ///< since when no node seems to hold the data
  std::optional<chain_conflict> data_loss_;  ///< set when that is confirmed
  bool is_confirming_loss_ = false;
  std::string copies_remark_;       ///< which nodes may still hold objects of the lost chain
  std::uint64_t returns_from_ = 0;  ///< epoch of the view whose replicas are gone, if the chain begins again by itself
  time_point returns_by_{};         ///< the chain should serve by then
  std::optional<time_point> same_id_since_;  ///< since when another process uses this node's id
  std::optional<chain_conflict> same_id_;    ///< set when that has lasted for a while
  std::optional<chain_conflict> reported_conflict_;
  std::string reported_expectations_;
  std::optional<std::uint8_t> lacking_key_;  ///< which other nodes use, as last logged
  std::set<node_id> kept_out_;               ///< of the chain, since they lack a key
  std::string waits_for_;                    ///< what the node waits for; empty: nothing
  bool has_logged_problem_ = false;          ///< the log says that the chain cannot be used
  std::string lost_majority_;                ///< message that the majority of voters is missing; empty: it is present
  bool has_separate_data_ = false;
  time_point start_until_{};
  std::string start_remark_;
  asio::steady_timer timer_;  ///< next deadline of `bootstrap_`; before the parts run, next attempt to start them
  asio::steady_timer leaving_timer_;
  asio::steady_timer going_timer_;
  asio::steady_timer force_timer_;
  asio::steady_timer loss_timer_;
  asio::steady_timer same_id_timer_;
  asio::steady_timer waiting_timer_;
  asio::steady_timer keys_timer_;

  // shared by all threads
  struct snapshot {
    bool running = false;
    endpoint membership;
    endpoint replication;
    chain_state chain = chain_state::waiting;
    std::string remark = "not running";
    std::string leave_remark;
    std::size_t malformed_tags = 0;
    std::shared_ptr<replication::client> client;
  };
  mutable std::mutex mutex_;
  snapshot seen_;  ///< guarded by mutex_
};

}  // namespace artillery::detail

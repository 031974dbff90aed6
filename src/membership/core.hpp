#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/effects.hpp"
#include "artillery/membership/types.hpp"
#include "base/random.hpp"
#include "membership/counters.hpp"
#include "membership/messaging/ended_processes.hpp"
#include "membership/messaging/fetches.hpp"
#include "membership/messaging/messages.hpp"
#include "membership/messaging/queries.hpp"
#include "membership/messaging/user_events.hpp"
#include "membership/swim/byte_budget.hpp"
#include "membership/swim/gossip.hpp"
#include "membership/swim/group_news.hpp"
#include "membership/swim/member_table.hpp"
#include "membership/swim/probe.hpp"
#include "membership/swim/push_pull.hpp"
#include "membership/swim/suspicion.hpp"
#include "membership/transport/observed_address.hpp"
#include "membership/transport/own_address.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// Most own events that may be sent within `asks_before_more` gossip intervals. In that time a member that missed an
/// event has requested it twice. After more than `events_ahead_max` later events it would have to skip the missing one.
inline constexpr std::size_t own_events_at_a_time = events_ahead_max * 3 / 4;
inline constexpr int asks_before_more = 2;

/// Identity of this process, fixed before it starts. `boot` must be above that of every earlier process with the same
/// id.
struct identity {
  node_id id;
  std::uint64_t boot = 0;
};

/// What passes on a path between two members, or is blocked.
enum class transport : std::uint8_t {
  udp,
  tcp,
  any  ///< neither passes, and only other members reach both ends
};

/// A path that was found blocked, or that is open again.
struct path_news {
  std::optional<member> who;  ///< none: the paths to all other members
  bool passes = false;
  transport what = transport::udp;
};

/// A member that this node reaches at another address than the published one, at that one again, or not at all.
struct way_news {
  member who;
  bool is_reached = true;
};

/// One node of a cluster as a pure state machine. Inputs are messages, time and the user's calls; outputs are effects.
/// It is a value: a copy continues independently. README.md in this folder says what each source file contains.
class core {
public:
  using effects_type = effects<event>;

  /// `settings` must be valid (`config::validate`).
  core(config settings, identity who, detail::random random);

  /// Starts the node, which publishes the address `at`. Call this once.
  void start(const endpoint& at, time_point now, effects_type& out);
  void receive(const connection& from, bytes_view message, time_point now, effects_type& out);
  void link(const connection& which, link_state state, time_point now, effects_type& out);
  /// Replaces `link(down)` if a stream could not be opened, but the peer did not refuse it: this machine lacked the
  /// resources or a route, or nobody answered.
  void not_opened(const connection& which, time_point now, effects_type& out);
  /// Part of a long frame was received or sent, so the stream makes progress.
  void transfer(const connection& which, time_point now, effects_type& out);
  /// Handles all deadlines that have passed. Call it at or after `next_deadline()`; an early call does nothing.
  void expire(time_point now, effects_type& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  // --- the user's calls ---
  std::error_code add_seed(const endpoint& at, time_point now, effects_type& out, seed_kind kind = seed_kind::given);
  /// Returns at most `max` addresses through which this node can find its cluster after a restart: of present members,
  /// then of failed ones, then advisory seeds that did not answer yet. Members that have left are not included.
  [[nodiscard]] std::vector<endpoint> contacts(std::size_t max) const;
  /// Begins to leave. `has_left()` becomes true when another member has acknowledged it and all news has been sent, at
  /// the latest after `leave_timeout`.
  std::error_code leave(time_point now, effects_type& out, std::string reason = {});
  /// Publishes a new address of this node, and keeps it.
  std::error_code move_to(const endpoint& at, time_point now, effects_type& out);
  /// Makes this node choose its address itself, from what other members see and from `machine`: the addresses of this
  /// machine with the port of this node, the preferred one first. Call this again whenever they change.
  std::error_code choose_address(std::vector<endpoint> machine, time_point now, effects_type& out);
  /// Sets the address of this machine that datagrams leave from, unless they answer another node. Not set: the system
  /// chooses it.
  void send_from(const endpoint& at) { source_ = at; }
  std::error_code broadcast(std::string topic, bytes payload, time_point now, effects_type& out);
  std::error_code set_tags(tag_map tags, time_point now, effects_type& out);
  /// Removes a member that failed or left from the lists of all members.
  std::error_code forget(const node_id& id, time_point now, effects_type& out);
  /// Sends a message to one member. If this returns no error, `take_finished` reports the result under the number
  /// `call`.
  std::error_code send(std::uint64_t call, const node_id& to, std::string topic, bytes payload, const send_options& how,
                       time_point now, effects_type& out);
  /// Sends a query. If this returns no error, `take_news` reports its answers and its end under the number `call`.
  std::error_code query(std::uint64_t call, std::string topic, bytes payload, const query_options& options,
                        time_point now, effects_type& out);
  /// Drops an own query. Its further answers are ignored, and nothing more is reported about it.
  void drop_query(std::uint64_t call) { queries_.drop(call); }
  /// Answers the `query` of this number that was delivered here.
  std::error_code answer(const node_id& asker, std::uint64_t number, bytes payload, time_point now, effects_type& out);
  /// Returns the answers to own queries, and the ends of these, since the last call.
  [[nodiscard]] std::vector<query_news> take_news() { return queries_.take_news(); }
  /// Returns the addresses of nodes of other clusters that have sent something since the last call.
  [[nodiscard]] std::vector<endpoint> take_foreign() { return std::exchange(foreign_, {}); }
  /// Returns the seeds that missed another attempt since the last call, after several others.
  [[nodiscard]] std::vector<silent_seed> take_silent_seeds() { return std::exchange(silent_seeds_, {}); }
  /// Likewise, the nodes that were refused because of the id in their certificates.
  [[nodiscard]] std::vector<misnamed_node> take_misnamed() { return std::exchange(misnamed_, {}); }
  /// Returns the calls that have ended since the last call.
  [[nodiscard]] std::vector<finished_call> take_finished() { return messages_.take_finished(); }
  /// Returns the paths that were found blocked or open since the last call.
  [[nodiscard]] std::vector<path_news> take_path_news() { return std::exchange(path_news_, {}); }

  /// Returns the members that this node reaches in another way than at the last call.
  [[nodiscard]] std::vector<way_news> take_way_news() { return std::exchange(way_news_, {}); }

  /// True if there is room for another broadcast of this size.
  [[nodiscard]] bool has_room(std::size_t payload_size) const noexcept {
    return own_recent_.size() < own_events_at_a_time && own_unsaid_.count < config_.broadcasts_max &&
           (own_unsaid_.bytes == 0 || own_unsaid_.bytes + payload_size <= config_.broadcast_bytes_max);
  }
  [[nodiscard]] bool has_left() const noexcept { return phase_ == phase::left; }
  [[nodiscard]] member self() const;
  /// Boot, incarnation and state that this node publishes about itself.
  [[nodiscard]] standing own_standing() const noexcept;
  /// All known members, this one first. Failed and left ones are included until their tombstones expire.
  [[nodiscard]] std::vector<member> members() const;
  /// Increases with every change to the members, except to their round trips.
  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  /// Increases with every measured round trip.
  [[nodiscard]] std::uint64_t round_trips() const noexcept { return round_trips_; }
  [[nodiscard]] std::size_t present() const noexcept { return members_.present(); }
  /// The address of this node as other members see it; `is_none()` until one has reported it.
  [[nodiscard]] endpoint observed() const { return observed_.most_said(); }
  /// The address at which members see this node, if it chooses its address and this one is not of its machine.
  [[nodiscard]] const endpoint& seen_outside() const noexcept { return own_address_.outside(); }
  /// Increases when the published address changes, when `seen_outside` changes, and when two members are found that
  /// publish one address.
  [[nodiscard]] std::uint64_t address_news() const noexcept { return address_news_; }
  /// Returns the pairs of members with one address that were found since the last call.
  [[nodiscard]] std::vector<conflict> take_shared_addresses() { return std::exchange(shared_addresses_, {}); }
  [[nodiscard]] const counters& counted() const noexcept { return counters_; }
  [[nodiscard]] std::uint64_t hash(time_point now) const;

  // --- for checkers ---
  [[nodiscard]] const member_table& table() const noexcept { return members_; }
  [[nodiscard]] bool has_news() const noexcept { return !claims_.empty() || !events_.empty(); }  ///< still to be sent
  [[nodiscard]] std::uint32_t health() const noexcept { return awareness_.score(); }  ///< Lifeguard's; 0: healthy
  [[nodiscard]] std::size_t held() const noexcept;  ///< queue entries, streams, relays, kept events: all that may grow
  /// Events of `origin` up to this number were delivered or skipped here. For this node: the number of events sent.
  [[nodiscard]] std::uint64_t events_base(const node_id& origin) const noexcept {
    return origin == self_.id ? user_events_.sent() : user_events_.base_of(origin);
  }
  /// Checks the invariants of the whole state, in O(state). Throws `detail::broken_invariant`.
  void check_invariants() const;

private:
  enum class phase : std::uint8_t { idle, running, leaving, left };
  /// How a claim arrived. A claim from an exchange may be old, so a failure in it is checked by a ping before it is
  /// accepted. Claims from an introduction (the first exchange of a new member) are not passed on, since all other
  /// members know them.
  enum class path : std::uint8_t { gossip, exchange, introduction };

  // core.cpp
  [[nodiscard]] bool active() const noexcept { return phase_ == phase::running || phase_ == phase::leaving; }
  void note_pause(time_point now, effects_type& out);
  [[nodiscard]] time_point should_have_run(time_point now) const;
  void finish_input(time_point now, effects_type& out);
  void handle_message(const connection& from, bytes_view message, time_point now, effects_type& out);
  void handle(const connection& from, packet& m, time_point now, effects_type& out);
  void hear_items(items& what, path how, const endpoint& from, time_point now, effects_type& out);
  void drop(std::error_code why, const connection& from);
  [[nodiscard]] connection way_to(const endpoint& to) const;
  void send_datagram(const endpoint& to, datagram_writer& writer, effects_type& out);
  void send_datagram(const connection& to, datagram_writer& writer, effects_type& out);
  [[nodiscard]] datagram_writer begin_datagram(const message_body& body);
  [[nodiscard]] datagram_writer begin_datagram(const message_body& body, std::size_t limit);
  void finish_leaving();
  void finish_left();
  void answer_as_gone(const connection& from, bytes_view datagram, effects_type& out);

  // whereabouts.cpp: pauses of this process, and its address
  void come_back(duration away, time_point now, effects_type& out);
  void hear_observed(const member_row& from, const endpoint& seen_at, time_point now, effects_type& out);
  void retry_seeds(time_point now);
  void hear_contact(const connection& which, time_point now, effects_type& out);
  void publish_address(const endpoint& at, effects_type& out);
  [[nodiscard]] bool is_own_address(const endpoint& at) const noexcept;
  [[nodiscard]] duration address_hold_min() const noexcept;
  void watch_for_shared_address(member_row& row, effects_type& out);
  [[nodiscard]] static endpoint elsewhere_of(const member_row& row) noexcept;
  void choose_way(const endpoint& from, const ack& m, effects_type& out);
  void note_refutation(member_row& row);

  // claims.cpp: claims about members
  void apply(const claim& heard, path how, time_point now, effects_type& out);
  void meet(const claim& heard, path how, time_point now, effects_type& out);
  void change(member_row& row, const standing& next, const claim& heard, time_point now, effects_type& out);
  void restart_of(member_row& row, const claim& heard, time_point now, effects_type& out);
  void end_events_of(const member_row& row, time_point now, effects_type& out);
  void keep_failures_quiet();
  void begin_suspicion(const member_row& row, short_name accuser, bool look_into, time_point now);
  void tell_conflict(member one, member other, effects_type& out);
  void handle_claim_about_self(const claim& heard, time_point now, effects_type& out);
  void overrule(std::uint64_t incarnation);
  void begin_next_life(std::uint64_t boot, std::uint64_t incarnation);
  void renew_facts(std::uint64_t events_sent);
  void tell(const node_id& about);
  void announce_joined(member_row& row, effects_type& out);
  void suspect(const node_id& id, time_point now, effects_type& out);
  void declare_failed(const node_id& id, time_point now, effects_type& out);
  [[nodiscard]] bool is_forged(const claim& heard, std::uint64_t known_boot) const noexcept;
  [[nodiscard]] bool may_be_known(const claim& heard) const;
  [[nodiscard]] bool may_become(const member_row& row, const claim& heard) const;
  void reject_member(member_row& row, time_point now, effects_type& out);
  [[nodiscard]] claim own_claim() const;
  [[nodiscard]] claim claim_about(const member_row& row) const;
  [[nodiscard]] std::optional<claim> claim_about(const node_id& id) const;
  void reap(time_point now);
  [[nodiscard]] time_point next_expiry(time_point now) const;
  void stop_gossip_about(const node_id& id);
  [[nodiscard]] duration tombstone() const noexcept;

  // duplicate_ids.cpp: two processes with one id
  void look_for_twin(const node_id& id, std::uint64_t boot, const endpoint& at, effects_type& out);
  void hear_twin(const claim& heard, const endpoint& from, effects_type& out);
  void on_twin(const check& found, time_point now, effects_type& out);
  void ask_known_process(const member_row& row, const check& found, effects_type& out);
  void hear_rival(const claim& heard, time_point now, effects_type& out);
  void ask_rival(time_point now, effects_type& out);
  [[nodiscard]] standing known_standing() const noexcept;
  void overrule_process(std::uint64_t boot, std::uint64_t incarnation);

  // paths.cpp: members that datagrams do not reach, or only small ones
  void note_detour(const node_id& probed, effects_type& out);
  void note_passage(const endpoint& from, const ack& m, time_point now);
  void note_opened(const endpoint& to);
  void note_unopened(const stream& lost, effects_type& out);
  void note_blocked_streams(member_row& row);
  void look_for_blocked_streams(const member_row& to, time_point now, effects_type& out);
  [[nodiscard]] std::size_t safe_size() const noexcept;
  [[nodiscard]] std::size_t room_to(const std::vector<endpoint>& targets, time_point now) const;
  [[nodiscard]] std::size_t room_for_repair(const endpoint& to, time_point now) const;
  void measure_paths(const std::vector<endpoint>& targets, std::size_t size, time_point now, effects_type& out);
  [[nodiscard]] static bool takes_datagrams(const member_row& row) noexcept;
  void wrap(const member_row& to, bytes_view datagram);
  void tend_wrapped(time_point now, effects_type& out);
  void lose_wrapped(const node_id& to);
  void on_wrapped(stream& by, const wrapped& m, time_point now, effects_type& out);

  // failure_detection.cpp: probes
  void expire_probes(time_point now, effects_type& out);
  void start_probe(time_point now, effects_type& out);
  void end_probe(time_point now, effects_type& out);
  void suspect_probed(const probe& what, time_point now, effects_type& out);
  void hear_refusal(const endpoint& by, time_point now);
  void measure_round_trip(const endpoint& from, const ack& m, time_point now, effects_type& out);
  void ask_helpers(time_point now, effects_type& out);
  void send_ping(const connection& to, std::uint32_t sequence, std::uint32_t addressee, const member_row* suspect,
                 effects_type& out);
  void check_on(const member_row& row, effects_type& out);
  void say_farewell(time_point now, effects_type& out);
  void expire_relays(time_point now, effects_type& out);
  void on_ping(const endpoint& from, const ping& m, time_point now, effects_type& out);
  void on_ack(const endpoint& from, const ack& m, time_point now, effects_type& out);
  void on_ping_request(const endpoint& from, const ping_request& m, time_point now, effects_type& out);
  void on_nack(const endpoint& from, const nack& m);
  void on_stranger(const endpoint& from, const stranger& m, time_point now, effects_type& out);
  void reconnect(time_point now, effects_type& out);

  // dissemination.cpp: gossip and events
  void piggyback(datagram_writer& writer, std::uint32_t copies, const node_id& told = {});
  [[nodiscard]] std::uint32_t repair_datagrams_now() const noexcept;
  void forget_old_sayings(time_point now);
  [[nodiscard]] duration slowed(duration interval) const noexcept;
  void gossip_round(time_point now, effects_type& out);
  void push_news(time_point now, effects_type& out);
  void tell_group_of(const node_id& id);
  void say_to_group(effects_type& out);
  void compare_with_somebody(effects_type& out);
  [[nodiscard]] duration time_to_arrive() const noexcept;
  [[nodiscard]] std::vector<endpoint> pick_targets(std::size_t count, time_point now);
  [[nodiscard]] std::error_code may_say(const std::string& topic) const;
  void say_own(std::string topic, bytes payload, std::shared_ptr<const question> asks, time_point now,
               effects_type& out);
  void look_after_own_events();
  void hear_event(event_record& record, const endpoint& from, time_point now, effects_type& out);
  void hand_on(std::vector<event>& events, time_point now, effects_type& out);
  // repair.cpp: digests, and repair of what they show to be missing
  [[nodiscard]] membership::digests own_digests() const;
  void compare(const membership::digests& theirs, const endpoint& from, time_point now, effects_type& out);
  void ask_about_ended(const member_row& peer, time_point now, effects_type& out);
  void compare_ended(const endpoint& from, const event_summary& m, time_point now, effects_type& out);
  [[nodiscard]] view_summary summarize_view(std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bucket_sums own_buckets() const;
  [[nodiscard]] bucket_set differing(const bucket_sums& theirs) const;
  void on_view_buckets(const endpoint& from, const view_buckets& m, effects_type& out);
  void on_view_summary(const endpoint& from, const view_summary& m, time_point now, effects_type& out);
  void on_event_summary(const endpoint& from, const event_summary& m, time_point now, effects_type& out);
  bool send_lacking(const endpoint& to, const event_entry& theirs, std::uint32_t& datagrams_left,
                    datagram_writer& writer, effects_type& out);
  void ask_for_events(const node_id& origin, time_point now, effects_type& out);

  // sending.cpp: messages to one member
  [[nodiscard]] direct direct_to(const member_row& to, std::uint64_t number, std::uint64_t question, std::string topic,
                                 bytes payload) const;
  std::error_code post_to(const member_row& row, waiting_message what);
  void tend_messages(time_point now, effects_type& out);
  void speak(peer_messages& with, const member_row& to, time_point now, effects_type& out);
  verdict take_message(const direct& m, bool by_stream, std::uint64_t& highest, effects_type& out);
  void on_direct(const endpoint& from, const direct& m, effects_type& out);
  void on_direct(stream& by, const direct& m, time_point now, effects_type& out);
  void on_receipt(const endpoint& from, const receipt& m);
  void on_receipt(stream& by, const receipt& m, time_point now, effects_type& out);

  // querying.cpp: queries and their answers
  [[nodiscard]] bool is_for_us(const event_record& record) const;
  bool hear_query(const membership::query& asked, time_point now);
  void tend_queries(time_point now, effects_type& out);
  void take_answer(const member_row& from, std::uint64_t number, const bytes* payload);
  void on_reply(const endpoint& from, const reply& m, effects_type& out);
  void on_reply_receipt(const endpoint& from, const reply_receipt& m);
  void repeat_direct_query(open_query& what, time_point now, effects_type& out);
  void on_direct_query(const direct_query& m, time_point now, effects_type& out);

  // fetching.cpp: events that are too large for a datagram
  [[nodiscard]] std::size_t event_size_max(std::string_view topic) const noexcept;
  void hear_notice(const member_row& origin, const event_record& notice, const endpoint& from, time_point now);
  void tend_fetches(time_point now, effects_type& out);
  void begin_fetch(fetch& what, time_point now, effects_type& out);
  [[nodiscard]] std::vector<endpoint> sources_of(const fetch& what);
  void hold_fetched(time_point now);
  void on_event_request(stream& by, const event_request& m, time_point now, effects_type& out);
  void on_event_reply(std::uint64_t number, items& what, const endpoint& from, time_point now, effects_type& out);

  // joining.cpp: seeds, streams, push-pull
  void expire_seeds(time_point now, effects_type& out);
  void forget_seeds(time_point now);
  [[nodiscard]] bool has_left_from(const endpoint& at) const;
  void announce_to(const endpoint& to, effects_type& out);
  void on_announce(const endpoint& from, const items& with, effects_type& out);
  [[nodiscard]] bool is_admitted(const claim& sender) const;
  stream* open_stream(stream_purpose purpose, const endpoint& to, time_point now, effects_type& out);
  void miss_seed(const endpoint& at, effects_type& out);
  void lose_stream(const stream& lost, effects_type& out);
  void end_stream(std::uint64_t number, effects_type& out);
  void end_foreign(stream& with, effects_type& out);
  bool refuse_misnamed(const stream& with, const node_id& who, effects_type& out);
  void expire_streams(time_point now, effects_type& out);
  void receive_frame(const connection& from, bytes_view frame, time_point now, effects_type& out);
  void send_frame(stream& to, const message_body& body, effects_type& out);
  [[nodiscard]] bool is_introduced_now() const;
  [[nodiscard]] bool counts_from_facts(std::size_t known) const;
  [[nodiscard]] std::uint64_t sent_before(const stream& to) const;
  void send_state(stream& to, bool answer, effects_type& out);
  void on_view_buckets(stream& by, const view_buckets& m, effects_type& out);
  void on_compared(std::uint64_t number, const membership::digests& theirs, time_point now, effects_type& out);
  void on_push_pull(std::uint64_t number, push_pull& m, time_point now, effects_type& out);
  void learn_base(const push_pull_entry& entry, std::uint64_t base, bool introduces, time_point now);
  void exchange_periodically(time_point now, effects_type& out);
  [[nodiscard]] duration push_pull_interval() const noexcept;

  template <class Visit>
  void for_each_timer(Visit visit);

  // --- fixed after construction ---
  /// Datagrams of up to this size pass through practically every network.
  std::size_t size_safe_ = 0;
  config config_;
  identity self_;  ///< only the boot may change: it is raised if another process claims a later one
  std::uint32_t cluster_ = 0;

  // --- this node ---
  phase phase_ = phase::idle;
  std::shared_ptr<const facts> facts_;
  std::uint64_t incarnation_ = 0;
  detail::random random_;
  awareness awareness_;
  std::uint64_t revision_ = 0;
  std::uint64_t round_trips_ = 0;
  observed_address observed_;
  own_address own_address_;
  std::uint64_t address_news_ = 0;
  endpoint source_;                         ///< see `send_from`
  connection asked_;                        ///< where the message came from that is being handled
  std::vector<conflict> shared_addresses_;  ///< found since the last `take_shared_addresses`
  bool farewell_heard_ = false;             ///< a member has acknowledged that this node leaves

  // --- the others ---
  member_table members_;
  suspicions suspicions_;
  probe_ring ring_;
  std::optional<probe> probe_;
  std::vector<check> checks_;
  std::vector<relay> relays_;
  std::uint32_t last_sequence_ = 0;
  std::optional<rival> rival_;
  std::uint32_t detours_ = 0;  ///< probes in a row that were answered, but not by a datagram of the member itself
  bool is_cut_off_ = false;    ///< it was reported that no datagrams pass between this node and the others
  std::uint32_t streams_missed_ = 0;      ///< streams in a row that did not open, although datagrams passed
  bool is_cut_off_from_streams_ = false;  ///< it was reported that no streams open from this node to the others
  std::vector<path_news> path_news_;
  std::vector<way_news> way_news_;

  // --- news ---
  transmit_queue<node_id> claims_;
  transmit_queue<std::uint64_t> events_;
  user_events user_events_;
  ended_processes ended_;
  user_events::unsaid own_unsaid_;     ///< own events, from the oldest one that was not sent often enough
  std::deque<time_point> own_recent_;  ///< when the recent own events were sent (see `own_events_at_a_time`)
  fetches fetches_;
  byte_budget budget_;
  std::uint32_t slow_steps_ = 0;  ///< gossip waits 2 to the power of this times as long
  bool push_wanted_ = false;
  membership::group_news group_news_;
  bool events_first_ = false;  ///< events are packed first into the next datagram

  // --- messages to one member, and queries ---
  messages messages_;
  queries queries_;
  std::uint64_t direct_queries_ = 0;  ///< number of own queries that were sent to their receivers only

  // --- streams and seeds ---
  std::vector<stream> streams_;
  std::vector<wrapped_datagram> wrapped_;
  std::vector<seed> seeds_;
  std::uint64_t next_stream_ = 1;
  std::uint64_t introducer_ = 0;           ///< the stream over which this new node receives its first view; 0: none yet
  std::vector<endpoint> foreign_;          ///< for `take_foreign`; influences no decision
  std::vector<silent_seed> silent_seeds_;  ///< likewise, for `take_silent_seeds`
  std::vector<misnamed_node> misnamed_;    ///< likewise, for `take_misnamed`
  std::uint32_t reconnect_round_ = 0;

  // --- timers; none: not running ---
  std::optional<time_point> probe_at_;
  std::optional<time_point> gossip_at_;
  std::optional<time_point> push_at_;
  std::optional<time_point> compare_at_;
  std::optional<time_point> push_pull_at_;
  std::optional<time_point> reconnect_at_;
  std::optional<time_point> reap_at_;
  std::optional<time_point> leave_at_;
  std::optional<time_point> farewell_at_;
  time_point ran_at_;  ///< time of the last input
  // --- earliest times for the next action of a kind ---
  time_point push_allowed_at_;
  time_point view_repair_allowed_at_;
  time_point event_repair_allowed_at_;
  time_point events_agreed_at_;  ///< when another member last had the same events, or was last asked for the difference
  time_point heal_allowed_at_;
  time_point conflict_allowed_at_;

  counters counters_;
  std::vector<std::byte> buffer_;  ///< every message is built here
};

}  // namespace artillery::membership

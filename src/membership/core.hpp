#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/effects.hpp"
#include "artillery/membership/types.hpp"
#include "membership/maps/map_sharing.hpp"
#include "membership/messaging/event_repair.hpp"
#include "membership/messaging/fetches.hpp"
#include "membership/messaging/loss_tests.hpp"
#include "membership/messaging/messages.hpp"
#include "membership/messaging/queries.hpp"
#include "membership/messaging/unmet_senders.hpp"
#include "membership/messaging/user_events.hpp"
#include "membership/swim/claim_screen.hpp"
#include "membership/swim/disseminator.hpp"
#include "membership/swim/duplicate_names.hpp"
#include "membership/swim/failure_detector.hpp"
#include "membership/swim/join_progress.hpp"
#include "membership/swim/leave_handshake.hpp"
#include "membership/swim/list_verifier.hpp"
#include "membership/swim/local_member.hpp"
#include "membership/swim/reconnector.hpp"
#include "membership/swim/roll_call.hpp"
#include "membership/swim/roster.hpp"
#include "membership/swim/seed_list.hpp"
#include "membership/swim/state_exchange.hpp"
#include "membership/swim/view_repair.hpp"
#include "membership/transport/address_monitor.hpp"
#include "membership/transport/datagram_channel.hpp"
#include "membership/transport/path_monitor.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// One node of a cluster as a pure state machine. Inputs are messages, time and the user's calls; outputs are effects.
/// It is a value: a copy continues independently.
///
/// The core passes each input to the part that has the rule for it, and carries out what that part decides. README.md
/// in this folder explains the parts.
class core {
public:
  using effects_type = effects<event>;

  /// `settings` must be valid (`config::validate`).
  core(config settings, identity who, detail::random random);

  /// Limits the messages that are delivered to the room in the application's queues. `queues` must count a delivered
  /// message from the next input on, or from `end_batch` on. Without `layout`, senders let no topic overtake another.
  void set_queues(queue_lookup queues, layout_lookup layout = {}) {
    messages_.set_queues(std::move(queues), std::move(layout));
  }
  /// Links are opened and accepted only while `has_spare` returns true.
  void limit_descriptors(descriptor_check has_spare) { streams_.limit_descriptors(std::move(has_spare)); }
  /// Promises a call of `end_batch` after the frames of each read, and after one or more calls of `send`. The messages
  /// of a batch then share one receipt, and the work that ends an input.
  void batch_inputs() noexcept { batches_inputs_ = true; }
  void end_batch(time_point now, effects_type& out);

  /// Starts the node, which publishes the address `at`. Call this once.
  void start(const endpoint& at, time_point now, effects_type& out);
  void receive(const connection& from, bytes_view message, time_point now, effects_type& out);
  void link(const connection& which, link_state state, time_point now, effects_type& out);
  /// Replaces `link(down)` if a stream could not be opened, but the peer did not refuse it: this machine lacked the
  /// resources or a route, or nobody answered.
  void not_opened(const connection& which, time_point now, effects_type& out);
  /// Part of a long frame was received or sent, so the stream makes progress.
  void transfer(const connection& which, artillery::transfer what, time_point now, effects_type& out);
  /// Handles all deadlines that have passed. Call it at or after `next_deadline()`; an early call does nothing.
  void expire(time_point now, effects_type& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  // --- the user's calls ---
  std::error_code add_seed(const endpoint& at, time_point now, effects_type& out, seed_kind kind = seed_kind::given);
  /// Returns at most `max` addresses through which this node can find its cluster after a restart: of present members,
  /// then of failed ones, then advisory seeds that did not answer yet. Members that have left are not included.
  [[nodiscard]] std::vector<endpoint> contacts(std::size_t max) const;
  /// Sets whether the first look-up of a seed's name is under way. Add its addresses before you reset this.
  void set_resolving(bool is_resolving, time_point now, effects_type& out);
  [[nodiscard]] std::vector<endpoint> seeds() const { return seeds_.addresses(); }
  /// Waits until this node has joined and has the state of the others. If this returns no error, a notice reports the
  /// result under the number `call`. It may be called before `start`.
  std::error_code wait_synced(std::uint64_t call, time_point now, effects_type& out);
  /// Ends such a wait without a notice. Returns the error for its timeout.
  std::error_code drop_wait(std::uint64_t call) {
    joining_.drop_wait(call);
    return present() == 0 ? errc::not_joined : errc::timed_out;
  }
  /// Begins to leave. `has_left()` becomes true when another member has acknowledged it and all news has been sent, at
  /// the latest after `leave_timeout`. Writes from before the join are delivered first: see `join_progress`.
  std::error_code leave(time_point now, effects_type& out, std::string reason = {});
  /// Publishes a new address of this node, and keeps it.
  std::error_code move_to(const endpoint& at, time_point now, effects_type& out);
  /// Makes this node choose its address itself, from what other members see and from `machine`: the addresses of this
  /// machine with the port of this node, the preferred one first. Call this again whenever they change.
  std::error_code choose_address(std::vector<endpoint> machine, time_point now, effects_type& out);
  /// Sets the address of this machine that datagrams leave from, unless they answer another node. Not set: the system
  /// chooses it.
  void send_from(const endpoint& at) { datagrams_.send_from(at); }
  std::error_code broadcast(std::string topic, bytes payload, time_point now, effects_type& out);
  /// Broadcasts an event that only members with all of `tags` deliver. Without tags, this equals `broadcast`. Returns
  /// `errc::too_large` unless `fits_broadcast`. It is no error if no member has the tags.
  std::error_code broadcast_to(tag_map tags, std::string topic, bytes payload, time_point now, effects_type& out);
  std::error_code set_tags(tag_map tags, time_point now, effects_type& out);
  /// Removes a member that failed or left from the lists of all members.
  std::error_code forget(const node_id& id, time_point now, effects_type& out);
  /// Sends a message to one member. If this returns no error, a notice reports the result under the number
  /// `call`.
  std::error_code send(std::uint64_t call, const node_id& to, std::string topic, bytes payload, const send_options& how,
                       time_point now, effects_type& out);
  /// Drops a message that waits because of `send_options::wait_for_room`.
  void withdraw(std::uint64_t call, const node_id& to, time_point now, effects_type& out);
  /// Sends a query. If this returns no error, notices report its answers and its end under the number `call`.
  std::error_code query(std::uint64_t call, std::string topic, bytes payload, const query_options& options,
                        time_point now, effects_type& out);
  /// Drops an own query. Its further answers are ignored, and nothing more is reported about it.
  void drop_query(std::uint64_t call) { queries_.drop(call); }
  /// Answers the `query` of this number that was delivered here.
  std::error_code answer(const node_id& asker, std::uint64_t number, bytes payload, time_point now, effects_type& out);
  /// Continues the map that an earlier process has saved. Call this before `start`.
  void restore_map(versioned_map saved) { maps_.own().restore(std::move(saved)); }
  /// Changes this node's map. If this returns no error, a notice reports the result under the number `call`, unless
  /// `leave_timeout` ends this node first.
  std::error_code write_map(std::uint64_t call, std::span<const map_change> changes, time_point now, effects_type& out,
                            std::optional<duration> ttl = {});
  /// Answers the notice `map_to_save`.
  void map_saved(std::error_code error, time_point now, effects_type& out);
  /// Returns the notices since the last call, oldest first. Call this after each input.
  [[nodiscard]] std::vector<driver_notice> take_notices() { return std::exchange(notices_, {}); }

  /// True if there is room for another broadcast of this size.
  [[nodiscard]] bool has_room(std::size_t payload_size) const noexcept {
    return gossip_.has_room(payload_size, config_);
  }
  [[nodiscard]] bool has_left() const noexcept { return self_.has_left(); }
  [[nodiscard]] member self() const;
  /// Boot, incarnation and state that this node publishes about itself.
  [[nodiscard]] standing own_standing() const noexcept { return self_.own_standing(); }
  /// All known members, this one first. Failed and left ones are included until their tombstones expire.
  [[nodiscard]] std::vector<member> members() const;
  /// Increases with every change to the members, except to their round trips.
  [[nodiscard]] std::uint64_t revision() const noexcept {
    return self_.revision() + roster_.revision() + paths_.revision();
  }
  /// Increases with every measured round trip.
  [[nodiscard]] std::uint64_t round_trips() const noexcept { return detector_.round_trips(); }
  [[nodiscard]] std::size_t present() const noexcept { return table().present(); }
  /// The address of this node as other members see it; `is_none()` until one has reported it.
  [[nodiscard]] endpoint observed() const { return addresses_.observed(); }
  /// The address at which members see this node, if it chooses its address and this one is not of its machine.
  [[nodiscard]] const endpoint& seen_outside() const noexcept { return addresses_.seen_outside(); }
  /// Increases when the published address or `seen_outside` changes.
  [[nodiscard]] std::uint64_t address_news() const noexcept { return addresses_.revision(); }
  /// Number of connections for messages that are open, or being opened.
  [[nodiscard]] std::size_t links() const noexcept { return messages_.links(); }
  [[nodiscard]] const counters& counted() const noexcept { return counters_; }
  [[nodiscard]] std::uint64_t hash(time_point now) const;

  // --- for checkers ---
  [[nodiscard]] const member_table& table() const noexcept { return roster_.table(); }
  [[nodiscard]] const map_store& maps() const noexcept { return maps_.store(); }
  [[nodiscard]] bool has_news() const noexcept { return gossip_.has_news(); }         ///< still to be sent
  [[nodiscard]] std::uint32_t health() const noexcept { return detector_.health(); }  ///< Lifeguard's; 0: healthy
  [[nodiscard]] std::size_t held() const noexcept;  ///< queue entries, streams, relays, kept events: all that may grow
  /// Events of `origin` up to this number were delivered or skipped here. For this node: the number of events sent.
  [[nodiscard]] std::uint64_t events_base(const node_id& origin) const noexcept {
    return origin == self_.id() ? events_.sent() : events_.base_of(origin);
  }
  /// Checks the invariants of the whole state, in O(state). Throws `detail::broken_invariant`.
  void check_invariants() const;

private:
  // --- every input ---
  [[nodiscard]] step_context make_step(time_point now, effects_type& out);
  void detect_pause(const step_context& step);
  [[nodiscard]] time_point should_have_run(time_point now) const;
  void finish_input(const step_context& step);
  [[nodiscard]] join_progress::parts join_parts() noexcept { return {seeds_, events_, maps_, streams_}; }
  [[nodiscard]] messages::transports transports() noexcept { return {streams_, datagrams_}; }
  void announce_leave(const step_context& step);
  void finish_leave(const step_context& step);

  // --- datagrams and streams ---
  void on_message(const connection& from, bytes_view message, const step_context& step);
  void on_datagram(const endpoint& from, packet& m, const step_context& step);
  void on_frame(const connection& from, bytes_view frame, const step_context& step);
  void on_link_frame(std::uint64_t number, message_body& body, const step_context& step);
  void on_request(stream& by, message_body& body, const step_context& step);
  void on_response(stream& by, packet& m, const step_context& step);
  void on_wrapped(stream& by, const wrapped& m, const step_context& step);
  void drop(std::error_code why, const connection& from);
  void on_opened(stream& by, const step_context& step);
  void on_stream_failed(stream lost, const step_context& step);
  void on_stream_lost(stream lost, const step_context& step);
  void abort_stream(const stream& which, const step_context& step);

  // --- failure detection ---
  void expire_probe(const step_context& step);
  void expire_roll_call(const step_context& step);
  void on_ping(const endpoint& from, const ping& m, const step_context& step);
  void on_ping_request(const endpoint& from, const ping_request& m, const step_context& step);
  void on_datagram_ack(const endpoint& from, const ack& m, const step_context& step);
  void on_ack(const endpoint& from, const ack& m, const step_context& step);
  void on_stranger(const endpoint& from, const stranger& m, const step_context& step);
  [[nodiscard]] ping make_ping(std::uint32_t sequence, std::uint32_t addressee, const step_context& step) const;
  [[nodiscard]] ack make_ack(std::uint32_t sequence, const step_context& step, const endpoint& seen_at = {}) const;
  [[nodiscard]] message_body plain_answer(const ping& m, const step_context& step) const;
  void send_ping(const connection& to, std::uint32_t sequence, std::uint32_t addressee, const member_row* target,
                 const step_context& step);
  node_id add_accusation(datagram_writer& writer, const member_row* receiver, const step_context& step) const;
  bool check_member(const member_row& row, const step_context& step);
  void check_twin(const std::optional<check>& what, const step_context& step);
  void send_farewells(const step_context& step);

  // --- claims ---
  bool receive_claim(claim heard, claim_source how, const claim_sender& sender, const step_context& step);
  void apply(const claim& heard, claim_source how, const step_context& step);
  void insert_member(const claim& heard, const standing& first, claim_source how, const step_context& step);
  void restart_member(member_row& row, const claim& heard, const step_context& step);
  void update_member(member_row& row, const standing& next, const claim& heard, const step_context& step);
  void on_joined(member_row& row, const step_context& step);
  [[nodiscard]] bool counts_from_facts(std::size_t known) const;
  void suspect(const member_row& row, const step_context& step);
  void declare_failed(member_row& row, const step_context& step, bool is_gossiped = true);
  void reap(const step_context& step);
  void carry_out(self_action action, const step_context& step);
  bool publish_address(const endpoint& address, const step_context& step);

  // --- dissemination and anti-entropy ---
  [[nodiscard]] disseminator::content news() noexcept { return {roster_, events_}; }
  void send_with_news(const connection& to, datagram_writer writer, const node_id& included, const step_context& step);
  void measure_paths(const disseminator::round& sent, const step_context& step);
  [[nodiscard]] digests own_digests(const step_context& step) const;
  void compare(const digests& theirs, const endpoint& from, const step_context& step);
  void on_push_pull(stream& by, const push_pull& m, const step_context& step);
  void try_seeds(const step_context& step);

  // --- user events ---
  [[nodiscard]] std::error_code may_publish(const std::string& topic) const;
  void publish_event(std::string topic, bytes payload, std::shared_ptr<const question> asks, const step_context& step);
  void on_event(event_record& record, const endpoint& from, const step_context& step);
  void on_event_summary(const endpoint& from, const event_summary& m, const step_context& step);
  void expire_events(const step_context& step);
  void deliver(std::vector<event> ready, const step_context& step);

  // transport/; first, since `config_` no longer has the keys
  datagram_channel datagrams_;
  stream_table streams_;
  path_monitor paths_;
  address_monitor addresses_;

  config config_;
  detail::random random_;
  counters counters_;
  time_point ran_at_;                   ///< time of the last input
  std::vector<driver_notice> notices_;  ///< influence no decision, and are not hashed

  // messaging/
  user_events events_;
  event_repair event_repair_;
  unmet_senders unmet_;
  fetches fetches_;
  messages messages_;
  bool batches_inputs_ = false;
  bool is_in_batch_ = false;
  queries queries_;
  loss_tests loss_tests_;

  // maps/
  map_sharing maps_;

  // swim/
  local_member self_;
  roster roster_;
  duplicate_names names_;
  list_verifier verifier_;
  claim_screen screen_;
  failure_detector detector_;
  roll_call roll_call_;
  disseminator gossip_;
  view_repair view_repair_;
  state_exchange exchange_;
  seed_list seeds_;
  reconnector reconnector_;
  leave_handshake leave_;
  join_progress joining_;
};

}  // namespace artillery::membership

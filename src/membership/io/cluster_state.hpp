#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/membership.hpp"
#include "membership/core.hpp"
#include "membership/io/group_receiver.hpp"
#include "membership/io/named_seeds.hpp"
#include "membership/io/query_streams.hpp"
#include "membership/io/snapshot_keeper.hpp"
#include "membership/io/topic_streams.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "net/host/interfaces.hpp"
#include "net/recurring.hpp"

namespace artillery::membership {

/// A node of another cluster that sent nothing for this long is no longer reported. Seeds are retried more often.
inline constexpr duration foreign_over_after = std::chrono::minutes{2};

/// A seed that was not missed for this long has answered, or was removed. `config::seed_retry_max` is shorter.
inline constexpr duration silent_seed_over_after = std::chrono::hours{1};

/// Copy of the core's state for calls from any thread. It is updated after each input. Thread-safe.
class shared_view {
public:
  explicit shared_view(const core& from) { post(from, true); }

  void post(const core& from, bool all);
  void bound_to(const endpoint& at);
  void remark_on_address(std::string remark);
  [[nodiscard]] std::vector<member> members() const;
  [[nodiscard]] member self() const;
  [[nodiscard]] endpoint bound() const;
  [[nodiscard]] endpoint observed() const;
  [[nodiscard]] std::string address_remark() const;
  [[nodiscard]] counters counted() const;
  [[nodiscard]] std::size_t present() const;
  void foreign(std::vector<endpoint> nodes);
  [[nodiscard]] std::vector<endpoint> foreign() const;

private:
  /// Facts are shared and immutable, so copying a row only adds a reference.
  using rows = std::vector<member_row>;

  mutable std::mutex mutex_;
  member self_;
  std::shared_ptr<const rows> rows_;
  std::size_t present_ = 0;
  endpoint bound_;
  endpoint observed_;
  std::string address_remark_;
  counters counters_;
  std::vector<endpoint> foreign_;
};

/// The implementation of `cluster`: the driver of its core, and the operations that wait for results.
struct cluster::state final : net::driver<core, event> {
  using done = detail::completion<void(std::error_code)>;

  state(asio::any_io_executor executor, config given, identity who, detail::random random);

  void ready(std::uint64_t number, detail::completion<void(std::error_code, endpoint)> waiting);
  void join(std::uint64_t number, done waiting);
  void leave(std::uint64_t number, std::string reason, done waiting);
  /// A broadcast to send. It waits while there is no room for it.
  struct waiting_broadcast {
    std::uint64_t number;
    std::string topic;
    bytes payload;
    done waiting;
  };
  void broadcast(waiting_broadcast what);
  void cancel_broadcast(std::uint64_t number);
  void send(std::uint64_t number, const node_id& to, std::string topic, bytes payload, const send_options& how,
            done waiting);
  std::error_code query(std::uint64_t number, std::string topic, bytes payload, const query_options& how);
  void drop_query(std::uint64_t number);
  std::error_code answer(const node_id& asker, std::uint64_t number, bytes payload);
  void add_seed(const endpoint& at, seed_kind kind = seed_kind::given);
  void add_seed(net::host_name name);
  void set_tags(tag_map tags);
  std::error_code forget(const node_id& id);
  void set_advertise(const endpoint& at);
  /// The error of a call while the driver is not running: why it stopped, or `errc::not_running` before the start.
  [[nodiscard]] std::error_code ended() const;

  // constant
  const config options;
  const identity who;

  // thread-safe
  shared_view seen;

  // only on the strand
  net::event_queue<event> events;
  detail::waiting_list<void(std::error_code, endpoint)> starting;
  detail::waiting_list<void(std::error_code)> joining;
  detail::waiting_list<void(std::error_code)> leaving;
  detail::waiting_list<void(std::error_code)> sending;
  query_streams answers;
  topic_streams topics;

private:
  std::error_code on_start() override;
  void on_stop(std::error_code why) override;
  void on_event(event what) override {
    if (const auto* two = std::get_if<conflict>(&what)) log_conflict(*two);
    if (!topics.take(what)) events.push(std::move(what));
  }
  void after_input(time_point now) override;
  // defined in problems.cpp: problems that the log reports with their remedies
  void log_conflict(const conflict& what);
  void log_path(const path_news& what) const;
  void log_way(const way_news& what) const;
  bool log_other_key(const member& other) const;
  void log_misnamed(const misnamed_node& which, time_point now);
  // defined in surroundings.cpp: this machine's addresses, the group
  void open_group();
  [[nodiscard]] std::vector<endpoint> own_addresses() const;
  [[nodiscard]] endpoint first_address() const;
  void choose_address();
  void choose_source();
  void watch_addresses();
  void look_for_bound_address();
  void report_address();
  /// Returns `errc::would_overflow` if the broadcast must wait.
  std::error_code try_broadcast(const waiting_broadcast& what);
  void go_on_broadcasting();
  void look_names_up();
  [[nodiscard]] std::string seed_to_report(const silent_seed& which) const;
  void read_snapshot();
  void keep_snapshot();
  [[nodiscard]] std::vector<endpoint> contacts() const;

  void note_foreign(const std::vector<endpoint>& nodes, time_point now);

  net::recurring<endpoint> foreign_{foreign_over_after};
  net::recurring<endpoint> silent_seeds_{silent_seed_over_after};
  net::recurring<node_id> misnamed_{silent_seed_over_after};  // by the id in the certificate
  bool is_confined_ = false;  // it was logged that this node is bound to loopback, though it has other seeds
  std::uint64_t posted_revision_ = 0;
  std::uint64_t posted_round_trips_ = 0;
  std::uint64_t posted_address_news_ = 0;
  std::vector<net::host_name> names_given_;  // added before the driver ran
  std::shared_ptr<named_seeds> names_;
  std::shared_ptr<group_receiver> group_;
  std::shared_ptr<net::interface_watch> addresses_;
  endpoint advertise_;                         // configured; may change
  bool has_bound_address_ = false;             // this machine has the address to which the node is bound
  std::string lost_address_;                   // message that it has lost that address; empty: it has not
  bool is_offline_ = false;                    // this machine has no address for other machines
  endpoint published_;                         // as last logged
  endpoint seen_outside_;                      // likewise, without the port: see `core::seen_outside`
  std::shared_ptr<snapshot_keeper> snapshot_;  // null: none is configured
  std::deque<waiting_broadcast> broadcasts_;
  bool going_on_ = false;
  std::set<std::string> conflicts_logged_;
};

}  // namespace artillery::membership

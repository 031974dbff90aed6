#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "worlds/operations/site.hpp"

namespace artillery::sim::operations {

/// The applications' messages, queries and events, which share membership with the procedures of their nodes.
///
/// Two members count as connected if both have run without a fault for a minute. One of them may have a firewall.
class peer_traffic {
public:
  /// "A seed that restarts is back in the cluster within about 30 s."
  static constexpr duration connected_after = std::chrono::minutes{1};

  explicit peer_traffic(site& where);
  peer_traffic(const peer_traffic&) = delete;
  peer_traffic& operator=(const peer_traffic&) = delete;

  /// The members that run now have just served together, so they count as connected soon.
  void on_cluster_formed() noexcept { formed_at_ = site_.now(); }
  /// Starts many large messages from one member to another at once.
  void send_bulk(const step& what);
  /// Whether the run has any traffic that is judged.
  [[nodiscard]] bool has_promises() const;
  void stop_events() noexcept { sends_events_ = false; }
  /// Call it when the last events have had time to arrive.
  void check_events();

private:
  /// A process of a host, by the time of its start.
  using process_id = std::pair<std::size_t, time_point>;
  using path = std::pair<process_id, process_id>;  ///< from a sender to a receiver
  struct process_record {
    node_id node;
    time_point joined_at = time_point::max();  ///< when it first reported another member
    std::uint64_t messages = 0;
    std::uint64_t events = 0;
    std::map<std::size_t, std::size_t> open_messages{};  ///< for each receiving host
  };
  struct received {
    std::uint64_t last_message = 0;
    std::set<std::uint64_t> events;
    bool has_gap = false;
  };

  void each_pause(duration pause, void (peer_traffic::*what)());
  [[nodiscard]] std::vector<host_record*> awake_hosts();
  [[nodiscard]] static process_id process_of(const host_record& at);
  [[nodiscard]] process_record& record_of(const host_record& at);
  [[nodiscard]] bool are_connected(const host_record& one, const host_record& other, time_point since) const;
  [[nodiscard]] static bytes payload_of(const host_record& from, std::uint64_t number, std::size_t padding = 0);

  void send_messages();
  void send_message(host_record& from, host_record& to);
  void on_failed_message(const host_record& from, const host_record& to, time_point sent_at, std::error_code error);
  void broadcast();
  void ask();
  void search();
  void on_event(host_record& at, const membership::event& what);
  void on_payload(host_record& at, const bytes& payload, bool is_event);

  site& site_;
  detail::random random_;
  time_point formed_at_ = time_point::max();
  bool sends_events_ = true;
  std::map<process_id, process_record> processes_;
  std::map<path, received> received_;
};

}  // namespace artillery::sim::operations

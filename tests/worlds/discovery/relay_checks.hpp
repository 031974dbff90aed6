#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "worlds/discovery/discovery_network.hpp"
#include "worlds/discovery/discovery_violations.hpp"

namespace artillery::sim {

/// Checks what hosts behind relays find, and what relays send. There is one function for each invariant.
class relay_checks {
public:
  /// Identifies a service: (node, instance).
  using key = std::pair<node_id, node_id>;
  struct offer {
    host owner = 0;
    bool alive = false;
    time_point dead_since;
  };

  relay_checks(const discovery_network& network, duration transit_max, discovery_violations& found_wrong)
      : network_{network}, transit_max_{transit_max}, violations_{found_wrong} {}

  // --- the true state ---
  void started(host at, const node_id& as);
  void died(host at, time_point now);
  void announced(host at, const node_id& instance);
  void withdrawn(host at, const node_id& instance, time_point now);
  void seeks(host at, std::uint64_t request, time_point now) { seeks_[request] = {at, now, {}, 0}; }

  // --- events and frames of hosts ---
  void happened(host at, const discovery::core_event& what, time_point now);
  void sending(host at, const endpoint& to, const discovery::frame& what, std::size_t size, time_point now);
  void hearing(host at, const discovery::frame& what, std::size_t size);

  // --- checked after all faults ---
  void everything_is_found(host at, time_point now);
  void the_seek_was_answered(std::uint64_t request, duration within, const char* invariant, time_point now);

  std::uint64_t found = 0;
  std::uint64_t forwarded = 0;
  std::uint64_t seeks_answered = 0;
  std::uint64_t seeks_timed_out = 0;

private:
  /// Identifies a frame: all its copies are equal in this.
  using frame_name = std::tuple<node_id, std::uint64_t, std::uint32_t>;
  struct seek {
    host at = 0;
    time_point started;
    std::optional<time_point> answered;
    int ends = 0;
  };
  /// What one life of a host has received and sent.
  struct life {
    node_id id;
    std::set<key> seen;
    std::map<frame_name, std::uint8_t> hops_left;                     ///< largest hop limit of the copies received
    std::map<std::pair<frame_name, endpoint>, time_point> forwarded;  ///< to everyone on a link
    std::map<std::uint64_t, std::int64_t> may_answer;                 ///< by query: bytes
    std::deque<std::pair<time_point, frame_name>> lately;             ///< frames of others, sent within a second
  };

  void told_sought(host at, const discovery::sought& what, time_point now);
  void addresses_are_true(host at, const offer& of, const discovery::service& what, time_point now);
  void forwards_once(host at, life& self, const frame_name& which, const endpoint& to, time_point now);
  void hops_run_out(host at, const life& self, const frame_name& which, std::uint8_t hop_limit, time_point now);
  void relays_are_quiet(host at, life& self, const frame_name& which, time_point now);
  void answers_are_no_larger(host at, life& self, std::uint64_t query, std::size_t size, time_point now);

  const discovery_network& network_;
  duration transit_max_;
  discovery_violations& violations_;
  std::map<key, offer> offers_;
  std::map<host, life> lives_;
  std::map<std::uint64_t, seek> seeks_;
};

}  // namespace artillery::sim

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "replication/client/client_core.hpp"
#include "replication/core.hpp"
#include "sim/protocols/chain_store.hpp"
#include "worlds/explorer/explore_chain_monitor.hpp"
#include "worlds/explorer/explore_choice.hpp"
#include "worlds/explorer/explore_network.hpp"

namespace artillery::sim {

/// Number of faults and expired deadlines that are still possible in a small chain.
struct chain_budget {
  static constexpr std::uint8_t unlimited = 255;

  std::uint8_t cuts = 0;            ///< streams that break
  std::uint8_t client_crashes = 0;  ///< of the writing client
  std::uint8_t replica_crashes = 0;
  std::uint8_t restarts = 0;         ///< of crashed replicas, which are then unknown to the chain
  std::uint8_t hastened = 0;         ///< deadlines that pass while something is in progress
  std::uint8_t idle = 8;             ///< deadlines that pass while nothing is in progress
  std::uint8_t retries = unlimited;  ///< pauses before a retry that end
};

/// Size of a small chain, and its possible faults.
struct chain_scope {
  std::size_t replicas = 2;
  /// Writes of one client, in this order. It does not wait for answers.
  std::vector<replication::write> writes = {};
  /// Number of strong reads by another client, each at any replica.
  std::uint8_t reads = 0;
  /// If set, reads come from the replicas' own processes instead. Each takes three steps, and anything may happen
  /// between them.
  bool steps_reads = false;
  /// If set, a replica sends the output of several inputs together, instead of after each input.
  bool gathers = false;
  chain_budget budget = {};
};

/// A chain of real cores with real clients, for the explorer.
///
/// It starts with all links open and a session. Each node has its own clock, which advances only to the node's
/// deadlines. A pause before a retry may end at any moment. Other deadlines pass only when nothing is in progress and a
/// client still waits, or earlier, as often as the budget allows (`hastened`). Clocks of different nodes are never
/// compared, since no lease ends here.
///
/// A stream that breaks loses any suffix of either direction, and both ends are notified at any later time. All reads
/// are alike, so they are sent in one order. Whenever no message is in transit, the replicas must be equal.
class chain_setup {
public:
  struct replica_actor {
    replication::core core;
    chain_store objects;
    time_point now;
    replication::serving_state published;
    bool unsent = false;  // a flush follows
    std::uint64_t hash = 0;
  };
  struct client_actor {
    replication::client_core core;
    time_point now;
    std::uint64_t hash = 0;
  };
  /// A read from a replica's own process.
  struct stepping_read {
    enum class phase : std::uint8_t { noted, fetched, waiting };
    std::uint8_t operation = 0;
    std::uint8_t replica = 0;
    phase at = phase::noted;
    replication::read_note noted;
    replication::stored found;
  };
  /// States share the nodes that are equal in them. A step copies only the node that it changes.
  struct state {
    std::vector<std::shared_ptr<const replica_actor>> members;    // for those that are down: their last state
    std::vector<std::shared_ptr<const replica_actor>> strangers;  // later processes of the replicas, by position
    std::vector<std::shared_ptr<const client_actor>> clients;     // null: crashed
    std::vector<bool> down;                                       // members that have crashed
    explore_network network;
    explore_chain_monitor monitor{0};
    std::vector<stepping_read> stepping;
    std::uint8_t writes_asked = 0;
    std::uint8_t reads_asked = 0;
    chain_budget left;
  };

  explicit chain_setup(chain_scope scope) : scope_{std::move(scope)} {}

  [[nodiscard]] state initial() const;
  void choices(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] std::optional<std::string> apply(state& at, const explore_choice& choice) const;
  [[nodiscard]] std::optional<std::string> check_end(const state& at) const;
  [[nodiscard]] std::uint64_t hash(const state& at) const;
  [[nodiscard]] std::string describe(const state& at, const explore_choice& choice) const;

private:
  using kind = explore_choice::kind;

  static constexpr std::uint8_t ask_write = 0;
  static constexpr std::uint8_t ask_read = 1;
  static constexpr std::uint8_t step_flush = 0;
  static constexpr std::uint8_t step_read = 1;
  static constexpr std::uint8_t expire_retry = 0;
  static constexpr std::uint8_t expire_idle = 1;

  // how the cores are driven
  struct read_answer {
    replication::request_id request;
    std::error_code error;
    replication::read_result result;
  };
  struct write_answer {
    replication::request_id request;
    std::error_code error;
    replication::write_result result;
  };
  /// Results of one step of a node, except for what it sent.
  struct outcome {
    std::vector<read_answer> reads;
    std::vector<write_answer> writes;
    std::optional<std::string> fault;
  };
  class replica_sink;
  class client_sink;
  [[nodiscard]] std::size_t nodes() const noexcept { return scope_.replicas + clients(); }
  [[nodiscard]] std::size_t clients() const noexcept { return scope_.reads > 0 && !scope_.steps_reads ? 2 : 1; }
  [[nodiscard]] bool is_replica(std::size_t node) const noexcept { return node < scope_.replicas; }
  [[nodiscard]] replication::view view() const;
  [[nodiscard]] std::shared_ptr<replica_actor> make_replica(std::size_t position, std::uint64_t incarnation) const;
  [[nodiscard]] std::shared_ptr<client_actor> make_client(std::size_t index) const;
  /// Returns the process of the replica that runs at this position; null if it is down.
  [[nodiscard]] static std::shared_ptr<const replica_actor>* running(state& at, std::size_t position) noexcept;
  [[nodiscard]] static const replica_actor* running(const state& at, std::size_t position) noexcept;
  template <class Call>
  void run_replica(state& at, std::size_t position, outcome& came_to, bool flushes, Call call) const;
  template <class Call>
  void run_client(state& at, std::size_t index, outcome& came_to, Call call) const;
  void receive(state& at, std::size_t node, const connection& from, const explore_network::arrival& what,
               outcome& came_to) const;
  void expire(state& at, std::size_t node, outcome& came_to) const;
  [[nodiscard]] std::optional<time_point> deadline(const state& at, std::size_t node) const;
  [[nodiscard]] time_point clock(const state& at, std::size_t node) const;
  /// Whether the node's next deadline is the end of a pause before a retry.
  [[nodiscard]] bool retries(const state& at, std::size_t node) const;
  void ask(state& at, const explore_choice& choice, outcome& came_to) const;
  void flush(state& at, std::size_t position, outcome& came_to) const;
  void step(state& at, std::size_t read, outcome& came_to) const;
  void crash(state& at, std::size_t node, bool keeps_sent) const;
  void restart(state& at, std::size_t position, outcome& came_to) const;

  // explore_chain.cpp
  void settle(state& at) const;
  void add_arrivals(const state& at, std::vector<explore_choice>& out) const;
  void add_requests(const state& at, std::vector<explore_choice>& out) const;
  void add_faults(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] bool settled(const state& at) const;
  [[nodiscard]] std::optional<std::string> judge(state& at, const outcome& came_to) const;
  [[nodiscard]] std::optional<std::string> check_members(const state& at) const;
  [[nodiscard]] std::string name_of(std::size_t node) const;

  chain_scope scope_;
};

}  // namespace artillery::sim

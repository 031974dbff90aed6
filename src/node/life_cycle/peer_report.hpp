#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/node_id.hpp"
#include "node/life_cycle/lineage.hpp"
#include "node/size_record.hpp"

namespace artillery::detail {

/// A node's copy of the replicated log.
enum class log_copy : std::uint8_t {
  none,        ///< the chain has no log, as far as the node knows
  absent,      ///< the node runs no log
  stopped,     ///< its log has ended, but the files are a complete copy
  incomplete,  ///< its state machine catches up, or has failed
  complete
};

/// How far a confirmed recovery at a node has come.
enum class recovery_stage : std::uint8_t { none, compares, acts };

/// What a node reports about its part in a chain. All decisions on copies and votes are made from these reports.
struct peer_report {
  /// Older releases report less: see `peer_survey`.
  enum class release : std::uint8_t { before_0_4, of_0_4, current };
  release runs = release::current;

  // --- the chain ---
  size_record known{};
  detail::lineage lineage{};
  std::uint64_t view_epoch = 0;  ///< of its newest view
  std::size_t voters = 0;        ///< number of voters in that view if the node is one of them; otherwise 0
  /// The ids of that view's nodes that no longer take part, and the names and addresses of the absent ones.
  std::vector<std::string> missing{};
  std::string pending{};  ///< see `node_status::pending_changes`

  /// At a replica: the nodes without a replica that vote, or that it is about to make a voter.
  std::vector<node_id> named_voters{};
  /// The voters of the newest view that the node knows, or has accepted as a voter.
  std::vector<node_id> newest_voters{};
  std::uint64_t voters_epoch = 0;  ///< of that view

  // --- the node ---
  std::size_t replicas_min = 1;
  bool can_host = false;  ///< it can have a replica, and does not leave
  bool is_leaving = false;
  recovery_stage recovery = recovery_stage::none;
  bool is_blocked = false;  ///< its disk or its store does not work
  bool is_sound = false;    ///< it is not blocked, and can write its vote
  bool is_durable = false;  ///< its replica writes to a disk
  bool keeps_vote = false;  ///< it has a directory
  /// Where it could vote; 0: nowhere. Not set up to release 0.5, where votes go only to replicas.
  std::optional<std::uint16_t> voter_port{};

  // --- its copy ---
  std::uint64_t epoch = 0;      ///< in which it is a replica; otherwise 0
  bool has_size = false;        ///< as a replica, it has committed `known.size`, and has no later size
  replication::version last{};  ///< newest record
  std::uint64_t commit = 0;
  log_copy log = log_copy::none;
  bool holds_log = false;  ///< it has entries or a state machine that may exist nowhere else

  /// Whether its release knows nothing of sizes.
  [[nodiscard]] bool is_older() const noexcept { return runs == release::before_0_4; }
  [[nodiscard]] bool has_log() const noexcept { return log == log_copy::complete; }
  /// Writes in memory, and those that a state machine has applied, are lost when the node joins another chain.
  [[nodiscard]] bool can_set_aside() const noexcept { return is_durable && log == log_copy::none && !holds_log; }
};

using peer_reports = std::map<node_id, peer_report>;

/// What a survey shows. A node that was asked has *answered*, is *silent*, or is *gone* and appears nowhere.
struct survey_result {
  peer_reports answered;  ///< includes the node that has asked
  /// Silence proves neither that a node has a copy or a vote, nor that it lacks one.
  std::vector<node_id> silent{};
  peer_reports earlier{};  ///< the last answers of silent nodes: see `call_survey`
};

[[nodiscard]] bytes encode_peer_report(const peer_report& report);
/// Also reads the answers of older releases to the same question. Returns no value for a malformed one.
[[nodiscard]] std::optional<peer_report> decode_peer_report(std::string_view text);

/// Reads an answer on `node_config::copy_topic`. Releases up to 0.3 do not name the epoch of their newest record.
void read_copy_answer(std::string_view text, std::uint64_t unnamed_epoch, peer_report& into);
/// Removes a number and the character after it. Returns 0 if there is none.
[[nodiscard]] std::uint64_t take_decimal(std::string_view& text) noexcept;

}  // namespace artillery::detail

#include "log/apply/foreign_data.hpp"

#include "artillery/error.hpp"

namespace artillery::replication::machines {

namespace {

constexpr const char* drop_data_and_files =
    "move the state machine's data and the node's subdirectory 'chain/machine' away (but keep a directory that was "
    "restored from this chain's backup)";

/// `steps`: what must go before the node can join. The log's files may be the only copy of the chain's data.
log_ending refuse_foreign(const std::string& cause, const char* steps = drop_data_and_files) {
  return {errc::foreign_data, cause +
                                  ". Nothing was deleted. To continue with this state machine's data, for example as "
                                  "the only copy, begin a new cluster with empty node directories, and call "
                                  "replicated_log::async_adopt here. To use this chain's data instead, " +
                                  steps + ", and start the node with an empty state machine, without async_adopt"};
}

std::string machine_has_entries(std::uint64_t index) {
  return "the state machine has entries up to " + std::to_string(index) + ", but ";
}

}  // namespace

log_ending lost_position(const position& own, const position& last, std::uint64_t journal_end) {
  const std::string found = "this node has entries up to " + std::to_string(own.index) + ", but ";
  if (own.log != 0 && own.log != last.log) return refuse_foreign(found + "they are not from this chain's log");
  if (own.index > last.index) return refuse_foreign(found + "the chain's log ends at " + std::to_string(last.index));
  return refuse_foreign(found + "the chain was continued without the last of them" +
                        (own.index > journal_end ? ", or the state machine's data is a copy from another node" : ""));
}

log_ending other_history(std::uint64_t index) {
  return refuse_foreign(
      machine_has_entries(index) +
      "its marker or its history id shows that they are not those of this chain. Its data may be from before a "
      "restore or a force, or from another cluster");
}

log_ending missing_history(std::uint64_t index) {
  log_ending refusal = refuse_foreign(machine_has_entries(index) +
                                      "no history id, although this node has stored one. Its data may be from another "
                                      "cluster, or from an older version of the program");
  refusal.problem += ". If only the id was lost, remove the file 'chain/machine/identified' in the node's directory";
  return refusal;
}

log_ending applied_skip(std::uint64_t index) {
  return refuse_foreign("this node has applied entry " + std::to_string(index) +
                        ", but an operator has skipped that entry while this node was away");
}

log_ending lost_skip(std::uint64_t index) {
  return refuse_foreign("this node has skipped entry " + std::to_string(index) +
                        ", but the chain was continued from a copy without that decision");
}

log_ending unidentified_database(const std::string& database) {
  return {errc::foreign_data,
          database +
              " needs a snapshot, but its marker does not show whether its data is of this chain. Nothing was "
              "deleted. To load the snapshot, move the database away, and start the node again"};
}

log_ending unknown_state(std::uint64_t index) {
  return refuse_foreign(machine_has_entries(index) +
                        "the node's directory has no files of a log, so they may be of another chain. Check that this "
                        "is the directory that belongs to the state machine");
}

log_ending unreplicated_data() {
  return {errc::foreign_data,
          "the state machine has data, but no marker or index. So that data was never replicated, or is left from an "
          "unfinished load of a snapshot. Nothing was deleted. To use this chain's data, move only the state machine's "
          "data away, and start the node again. To keep that data instead, it must begin a new cluster: start a node "
          "with an empty directory, an expect of 1 or more, and log_config::adopt"};
}

log_ending unadopted_data(const std::string& cause) {
  return {errc::foreign_data,
          "the state machine's data was never replicated, and was not adopted: " + cause +
              ". Nothing was deleted. To replicate it, begin a new cluster with empty node directories. To use this "
              "chain's data instead, move only the state machine's data away, and start the node again"};
}

log_ending damaged_marker(const std::string& database) {
  return {errc::foreign_data,
          database +
              " has a marker that is damaged, or of a newer version of artillery. Nothing was deleted. Check that open "
              "returns exactly what apply has stored, and check the disk. To load a snapshot of another node, move the "
              "database away, and start the node again"};
}

log_ending older_than_adoption(std::uint64_t index, std::uint64_t adopted_at) {
  return refuse_foreign(machine_has_entries(index) + "the chain's log began with another database at entry " +
                        std::to_string(adopted_at));
}

log_ending refused_adoption(const std::string& cause, bool is_marked) {
  log_ending refusal = refuse_foreign("the state machine's data was not adopted: " + cause);
  refusal.problem += ". If the state machine is empty, or already belongs to this chain, only ";
  if (is_marked) refusal.problem += "remove the file 'chain/machine/adopting' in the node's directory, and ";
  refusal.problem += "start it without that call";
  return refusal;
}

log_ending adoption_beside_log() {
  log_ending refusal = refuse_foreign(
      "the state machine's data was not adopted: the node's directory already has entries of a log",
      "remove the file 'chain/machine/adopting' in the node's directory, move only the state machine's data away");
  refusal.problem += ". A state machine that already belongs to this chain can stay";
  return refusal;
}

std::string unchecked_state(std::uint64_t index) {
  return "the state machine continues after entry " + std::to_string(index) +
         ", but the log's files lack that entry, so only its index was checked. If the chain was forced or restored "
         "since then, start this node with an empty state machine";
}

}  // namespace artillery::replication::machines

#include "chains/backup/restore_checks.hpp"

#include <algorithm>

#include "artillery/replication/slots.hpp"
#include "chains/fuller_copy.hpp"
#include "replication/chain/branch_history.hpp"

namespace artillery::chains {

namespace {

constexpr const char* other_cluster_remedy =
    "If this is the right backup, add --other-cluster (`allows_other_cluster`)";

replication::disk_problem restore_refusal(errc code, const std::string& cause, const std::string& remedy) {
  return {code, cause + "; nothing was changed. " + remedy};
}

}  // namespace

replication::disk_problem restore_checks::check_chain(const status& surveyed) const {
  const std::string name = "shard " + std::to_string(chain);
  if (chain >= surveyed.chains.size())
    return restore_refusal(errc::invalid_argument, "there is no " + name, "Expected 0 to " + std::to_string(count - 1));
  const bool lacks_table = std::ranges::any_of(surveyed.health.findings, [](const finding& each) {
    return each.code == finding_code::table_unavailable || each.code == finding_code::table_mismatch;
  });
  if (lacks_table || surveyed.chains[chain].view.epoch == 0)
    return restore_refusal(errc::not_serving, "the placement table gives no view of " + name,
                           "Follow `artillery status` first");
  if (surveyed.chains[chain].copies == 0) return {};
  return restore_refusal(errc::chain_in_use, "a replica of " + name + " answers, so its data is not lost",
                         "To return to an earlier state, restore all shards into a new cluster");
}

replication::disk_problem restore_checks::check_header(const replication::backup_info& backup) const {
  const auto name = [](replication::chain_share share) {
    return "shard " + std::to_string(share.index) + " of " + std::to_string(share.count);
  };
  if (const replication::chain_share own{chain, count}; backup.chain != own.number()) {
    const auto other = replication::chain_share::of_number(backup.chain);
    return restore_refusal(errc::invalid_argument,
                           "the backup is of " + (other ? name(*other) : "no shard") + ", not of " + name(own),
                           "Use the file chain-" + std::to_string(chain) + ".backup of this cluster");
  }
  if (how.allows_other_cluster || backup.cluster.empty() || backup.cluster == cluster) return {};
  return restore_refusal(errc::wrong_cluster,
                         "the backup is of the cluster '" + backup.cluster + "', not of '" + cluster + "'",
                         other_cluster_remedy);
}

/// An engine is loaded from the restored log. Without an engine, the log needs room for its compaction.
replication::space_claim restore_checks::claim(std::uint64_t written, bool has_engine) const noexcept {
  const std::uint64_t size = std::min(how.size, replication::disk_usage::unlimited);
  return {.used = written,
          .unwritten = replication::excess_of(has_engine ? 2 * size : size, written),
          .copy = has_engine ? 0 : size};
}

replication::disk_problem restore_checks::check_space(const replication::disk_usage& disk, bool has_engine) const {
  const replication::space_claim own = claim(0, has_engine);
  const replication::other_claims& others = disk.others;
  const std::uint64_t for_copies =
      std::max(others.still_to_copy, replication::excess_of(std::max(own.copy, others.largest_copy), others.copied));
  const std::uint64_t needed = own.unwritten + others.unwritten + for_copies + disk.margin_with(others.used);
  if (needed <= disk.free) return {};
  return restore_refusal(
      errc::disk_full,
      "the restore needs at least " + std::to_string((needed >> 20U) + 1) +
          " MiB of free disk space, including room for the compactions of this node's shards, but only " +
          std::to_string(disk.free >> 20U) + " MiB are free",
      "Free space, or restore at another node");
}

replication::disk_problem restore_checks::check_content(const replication::backup_info& backup, std::uint64_t epoch,
                                                        const status& surveyed) const {
  if (replication::disk_problem problem = check_chain(surveyed)) return problem;
  const chain_status& known = surveyed.chains[chain];
  if (backup.log_index != 0 || epoch > known.view.epoch) {
    return restore_refusal(errc::invalid_argument,
                           std::string{"the backup is of another cluster, and has "} +
                               (backup.log_index != 0 ? "a replicated log" : "later versions than this shard"),
                           "Use a backup of this cluster, or restore this one into a new cluster");
  }
  if (!how.allows_other_cluster && known.view.epoch - epoch >= replication::epoch_jump_min) {
    return restore_refusal(
        errc::wrong_cluster,
        "the backup is of another cluster, or from before this one was restored or its table was rebuilt",
        other_cluster_remedy);
  }
  return {};
}

replication::disk_problem restore_checks::check_copies(const replication::version& last, const node_id& self,
                                                       const survey_answers& answers,
                                                       const std::vector<host_status>& hosts) const {
  const auto copy = copy_beyond(last, chain, self, answers, hosts);
  if (!copy || how.allows_older_copy) return {};
  const auto holder = std::ranges::find(hosts, copy->node, &host_status::id);
  std::string later = holder == hosts.end() ? to_string(copy->node) : holder->name;
  if (copy->node == self) later = "this node";
  later += copy->last ? " has a copy up to record " + std::to_string(*copy->last)
                      : " has not reported how far its copy reaches";
  if (copy->last && *copy->last <= last.seq) later += " of a later epoch";
  return restore_refusal(errc::stale_epoch,
                         "the backup ends with record " + std::to_string(last.seq) + ", but " + later,
                         "To continue with that copy, run `artillery recover` there."
                         " To use the backup, add --older-copy (`allows_older_copy`)");
}

}  // namespace artillery::chains

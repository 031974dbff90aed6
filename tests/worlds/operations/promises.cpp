#include "worlds/operations/promises.hpp"

namespace artillery::sim::operations {

namespace {

constexpr std::string_view disk_page = "docs/operating/disk-and-memory.md";
constexpr std::string_view guarantees_page = "docs/concepts/guarantees.md";
constexpr std::string_view life_cycle_page = "docs/operating/life-cycle.md";
constexpr std::string_view membership_page = "docs/embedding/membership.md";
constexpr std::string_view durable_words =
    "It is not lost as long as one of the chain's current replicas has an intact disk.";

}  // namespace

quotation source_of(promise which) noexcept {
  switch (which) {
    case promise::durability: return {guarantees_page, durable_words};
    case promise::linearizability:
      return {guarantees_page,
              "Each write and each strong read takes effect at one instant between its start and its completion."};
    case promise::refusal: return {guarantees_page, "The error of a failed write tells you whether a retry is safe."};
    case promise::leave:
      return {life_cycle_page,
              "A node that the cluster still needs keeps serving until another one has taken its place"};
    case promise::floor: return {life_cycle_page, "at least two copies of each chain with a size of three or more"};
    case promise::votes: return {life_cycle_page, "Votes move first, and wait for no copy."};
    case promise::progress: return {life_cycle_page, "A copy continues while votes move."};
    case promise::restart:
      return {life_cycle_page, "You promise that the node returns with its directory, and it stops at once."};
    case promise::drain: return {life_cycle_page, "A *drain* moves all replicas and the vote away from a node."};
    case promise::fullest_copy:
      return {"docs/operating/recovery.md",
              "If another node has a more complete copy, the command names it, and you continue there."};
    case promise::recovery:
      return {guarantees_page,
              "The cluster recovers from all these failures automatically once their cause has ended."};
    case promise::copies: return {life_cycle_page, "The *size* of a chain is the number of its replicas and voters"};
    case promise::failover:
      return {life_cycle_page,
              "When a host fails, writes pause for a [failover](tuning.md#failover), and then continue without it."};
    case promise::room:
      return {life_cycle_page, "how to replace, add, remove and stop nodes while the cluster serves requests"};
    case promise::retry: return {disk_page, "A new replica gives up a copy that does not fit, and retries later."};
    case promise::overload:
      return {guarantees_page, "| `would_overflow` | No. | Send fewer requests, and retry after a pause. |"};
    case promise::messages:
      return {membership_page,
              "A message arrives at most once. Reliable ones, the default, arrive in order, and the call completes "
              "when they are in the receiver's queue."};
    case promise::queries:
      return {membership_page,
              "Each member can answer once. The query ends when all have answered, or when its timeout expires."};
    case promise::events:
      return {membership_page,
              "The events of one sender on one topic arrive in order, at most once. A `gap` reports missing events."};
    case promise::identity:
      return {life_cycle_page, "A node refuses to start from a copy of a running node's directory"};
  }
  return {};
}

quotation source_of(exemption which) noexcept {
  const auto words = [which]() -> std::string_view {
    switch (which) {
      case exemption::last_disk_lost: return durable_words;
      case exemption::permanent_loss:
        return "only after the permanent loss of a majority, a whole chain or the placement table.";
      case exemption::recovered_history:
        return "You [recover](../operating/recovery.md) a chain, or rebuild the placement table.";
      case exemption::rolled_back:
        return "You put back an older copy of a voter's data directory. Two chains may then serve at once, unnoticed.";
      case exemption::paused_machine:
        return "can cause stale strong reads and overlapping lock holders. Use fencing tokens and `--no-leases`.";
      case exemption::full_disks: return "Writes fail immediately unless they only delete, and new locks may fail.";
      case exemption::damaged_stores: return "If the last intact copy is damaged or lost, restore a backup.";
      case exemption::incomplete_log: return "or has not caught up with it, is not a copy of the entries.";
    }
    return {};
  };
  return {guarantees_page, words()};
}

}  // namespace artillery::sim::operations

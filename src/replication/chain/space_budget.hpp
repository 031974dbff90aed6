#pragma once

#include <cstdint>
#include <map>

#include "replication/chain/disk_usage.hpp"

namespace artillery::replication {

/// The space of one file system. Each replica and each replicated log on it has an *account*, and states its claim.
///
/// Compactions return the space that they take, so all accounts together keep room for only the largest one. A
/// compaction may use what the earlier ones leave, and so may a learner. See "Full disks" in
/// docs/internals/replication.md.
class space_budget {
public:
  using account = std::uint64_t;

  /// Opens the account if necessary.
  void claim(account who, const space_claim& what);
  /// Takes a measurement by the account. The newest one applies to all.
  void measured(account who, const disk_usage& usage);
  void close(account who);
  /// Returns whether all accounts should decide again, since much has changed after the last such result.
  [[nodiscard]] bool take_news() noexcept;

  /// Returns the account's last measurement, with the newest free space and the claims of the others.
  [[nodiscard]] disk_usage usage_of(account who) const;
  [[nodiscard]] bool is_empty() const noexcept { return accounts_.empty(); }

private:
  struct entry {
    space_claim claim;
    disk_usage usage;
    std::uint64_t turn = 0;           // orders the compactions in progress
    std::uint64_t learning_turn = 0;  // orders the learners
  };

  std::map<account, entry> accounts_;
  disk_usage newest_;
  std::uint64_t turns_ = 0;
  std::uint64_t announced_spare_ = 0;
  bool has_news_ = false;
};

}  // namespace artillery::replication

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rollback_proof.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// Returns the text of a node that stops its chains for this cause.
[[nodiscard]] std::string lost_table(const std::string& cause);

/// Notices that the table is another one than before, or went back in time. It could then give one epoch two views.
class table_guard {
public:
  /// The arguments are those of `stored_layout`.
  explicit table_guard(std::uint64_t cluster, std::uint64_t backup = 0) noexcept
      : cluster_{cluster, 0}, backup_{backup} {}

  /// Returns true if the rows are of a table that replaces this node's. The guard then checks against that table, so
  /// the caller must drop the replies to all earlier reads.
  [[nodiscard]] bool adopt_rebuilt(const table_rows& rows, std::uint64_t source, bool has_halted, const step& at);
  /// A replica has found this epoch on its disk.
  void note_epoch(std::size_t chain, std::uint64_t epoch, const step& at);
  /// Notes the proofs that other nodes publish. Returns true if one is new: the caller must then read all rows.
  [[nodiscard]] bool note_proofs(const host_list& hosts, const step& at);
  /// Returns why this node must stop, with the remedy. Empty if the rows can be used.
  [[nodiscard]] std::string check(request_id request, const table_rows& rows, std::uint64_t source, const step& at);
  /// Likewise, for all rows. `stored`: chains that have a directory at this node.
  [[nodiscard]] std::string check_whole(request_id request, const table_rows& rows,
                                        const std::set<std::size_t>& stored);
  /// Likewise, for the newest record of this node's replica. The rows may have any age. `check` uses the record, too.
  [[nodiscard]] std::string check_record(std::size_t chain, const table_rows& rows, const step& at);
  /// Likewise, for an error. A table outside may itself notice that it went back.
  [[nodiscard]] static std::string check_error(const table_reply& reply);

  /// Replaces `check` at a halted node: looks for a `proof`, and reads all rows whenever the table has changed.
  /// `rows` is null after an error.
  void seek_proof(request_id request, const table_rows* rows, step& at);

  [[nodiscard]] const rollback_proof& proof() const noexcept { return proof_; }
  [[nodiscard]] std::uint64_t cluster() const noexcept { return cluster_.value; }
  [[nodiscard]] std::uint64_t backup() const noexcept { return backup_; }

private:
  /// The highest value so far. Reads overtake each other, so only those that were sent later must reach it.
  template <class Value>
  struct mark {
    Value value{};
    request_id binds_from = 0;

    [[nodiscard]] bool is_missed_by(const Value& found, request_id request) const noexcept {
      return found < value && request >= binds_from;
    }
    void raise(const Value& found, const step& at) noexcept {
      if (value < found) *this = {found, at.next_request};
    }
  };

  struct row_mark {
    mark<replication::version> version;
    std::uint32_t checksum = 0;
  };

  struct witness {
    std::string name;
    rollback_proof proof;
    request_id binds_from = 0;
  };

  [[nodiscard]] std::string check_witnesses(request_id request, const table_rows& rows) const;
  [[nodiscard]] bool lacks_write(request_id request, const table_rows& rows, const step& at);
  [[nodiscard]] std::string find_other_table(request_id request, const cluster_row& found, std::uint64_t source,
                                             const step& at) const;

  mark<std::uint64_t> cluster_;
  std::uint64_t backup_;
  std::map<std::string, row_mark> rows_;
  std::map<std::size_t, mark<std::uint64_t>> epochs_;
  std::map<std::size_t, rollback_proof> records_;  // the newest one of each replica at this node
  std::map<node_id, witness> witnesses_;
  rollback_proof proof_;
  std::optional<replication::version> searched_;  // `table_rows::changed` at the last search for a proof
};

}  // namespace artillery::chains

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chains/step.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// Returns by how much a node may delay a new copy, if the change does not concern it.
[[nodiscard]] duration copy_delay_of_bystander(std::size_t chains) noexcept;

/// This node's copy of the whole table. It may be old, so no lease depends on it.
class table_copy {
public:
  /// Takes the result of any read. `rows` is null after an error.
  /// Returns whether the copy was replaced.
  bool on_read(request_id request, const table_reply& reply, const table_rows* rows, const step& at);
  /// How soon a node needs the changes that do not concern it. A bystander waits longer with many chains.
  enum class interest : std::uint8_t { bystander, founder, planner };
  /// Reads the table again if it has changed.
  void flush(interest as, step& at);
  /// Asks for a new copy. Returns the argument for `is_from`.
  [[nodiscard]] request_id refresh(const step& at) noexcept { return wanted_from_ = at.next_request; }

  [[nodiscard]] const table_rows& rows() const noexcept { return rows_; }
  [[nodiscard]] bool exists() const noexcept { return read_by_ != 0; }
  /// Whether this request reads the whole table.
  [[nodiscard]] bool awaits(request_id request) const noexcept { return request == reading_; }
  [[nodiscard]] bool is_from(request_id request) const noexcept { return read_by_ >= request; }
  [[nodiscard]] std::uint64_t source() const noexcept { return source_; }

  /// Returns why the table has not answered for some time; empty if it answers.
  [[nodiscard]] std::string outage(time_point now) const;
  /// What its last answer has warned of.
  [[nodiscard]] const std::string& warning() const noexcept { return warning_; }

private:
  table_rows rows_;
  std::uint64_t source_ = 0;
  request_id read_by_ = 0;
  request_id reading_ = 0;
  request_id wanted_from_ = 1;
  time_point asked_at_ = time_point::min();

  replication::version newest_change_;
  replication::version newest_notice_;
  std::optional<time_point> outdated_at_;  // when a read first showed a change that the copy lacks
  std::optional<time_point> answered_at_;
  std::string failure_;  // of a read since then
  std::string warning_;
};

}  // namespace artillery::chains

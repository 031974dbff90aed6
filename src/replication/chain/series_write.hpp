#pragma once

#include <cstddef>
#include <optional>

#include "replication/chain/write_path.hpp"
#include "replication/wire/put_series.hpp"

namespace artillery::replication {

/// One attempt of a series at the head. It makes a record for each put that is not in the log yet (R10), until one is
/// refused. So the puts in the log are always the first ones of the series.
class series_write {
public:
  explicit series_write(const write_request& request);

  /// Fills the empty record `next`. Returns false if there is none. Throws `store_failure`.
  [[nodiscard]] bool evaluate_next(record& next, const write_step& step);
  /// Call one of these after each record, and after an exception.
  void appended() noexcept {
    ++done_;
    has_progress_ = true;
  }
  void store_failed(const store_failure& why, const write_step& step);
  /// Reports how many puts are in the log, when the last of them is committed. If this attempt has added none and some
  /// are left, reports the refusal of the next one.
  void answer(asker who, const write_step& step) const;

private:
  [[nodiscard]] bool take_fresh_put(const write_step& step);
  [[nodiscard]] reply_status evaluate_put(record& next, const write_step& step) const;
  void prefetch(const direct_store& objects);
  [[nodiscard]] sessions::lookup look_up(std::size_t put, const write_step& step) const;

  const write_request& request_;
  bytes plan_;
  std::optional<series_reader> puts_;  // nothing: the plan is malformed
  key_value current_;
  std::size_t done_ = 0;
  std::size_t prefetched_ = 0;
  bool has_progress_ = false;
  bool is_refused_by_session_ = false;
  reply_status refusal_ = reply_status::ok;
};

}  // namespace artillery::replication

#include "chains/table/table_writes.hpp"

#include <algorithm>

#include "chains/table/rows.hpp"

namespace artillery::chains {

table_write table_writes::probe() {
  const std::string key{changed_key};
  return {{{key, replication::version{}}, {key, replication::version{1, 1}}}, {{key, bytes{}}}};
}

void table_writes::on_written(const table_reply& reply, time_point now) {
  if (!reply.error) return failure_.clear();
  if (failure_.empty() || now >= last_failed_at_ + failure_kept_for) first_failed_at_ = now;
  last_failed_at_ = now;
  failure_ = reply.problem.empty() ? reply.error.message() : reply.problem;
}

bool table_writes::take_due_probe(std::size_t nodes, step& at) {
  if (!at.settings.probes_table) return false;
  if (!probed_at_) probed_at_ = at.now();
  const duration usual = std::max(probe_interval, probe_interval * static_cast<duration::rep>(nodes) / 100);
  if (!at.is_due(*probed_at_ + (failure_.empty() ? usual : probe_timeout))) return false;
  probed_at_ = at.now();
  return true;
}

std::string table_writes::refusal(time_point now) const {
  const bool lasts = last_failed_at_ >= first_failed_at_ + refusal_after && now < last_failed_at_ + failure_kept_for;
  return lasts ? failure_ : std::string{};
}

}  // namespace artillery::chains

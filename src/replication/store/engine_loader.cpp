#include "replication/store/engine_loader.hpp"

#include <exception>
#include <utility>

namespace artillery::replication {

void dry_store::apply(std::string_view key, const stored& written) {
  try {
    if (!first_) first_ = engine_->read_range({}, 1);
  } catch (const std::exception&) {
    first_.emplace();  // the engine is examined after the log was read
  }
  if (first_->empty()) return;
  const object& first = first_->front();
  has_seen_first_ = has_seen_first_ || (first.newest.version == written.version && first.key.text() == key);
}

stored engine_loader::fetch(std::string_view key) const {
  if (const auto found = batch_.find(key); found != batch_.end()) return found->second;
  return is_cleared_ ? engine_.fetch(key) : stored{};
}

void engine_loader::apply(std::string_view key, const stored& written) {
  constexpr std::size_t batch_size_max = std::size_t{1} << 20U;
  constexpr std::size_t overhead = 64;
  batch_.insert_or_assign(std::string{key}, written);
  batch_size_ += key.size() + (written.value ? written.value->size() : 0) + overhead;
  if (batch_size_ >= batch_size_max) write_batch({});
}

void engine_loader::clear() {
  batch_.clear();
  batch_size_ = 0;
  is_cleared_ = false;
}

void engine_loader::finish(const version& base) {
  write_batch(base);
  engine_.sync();
}

/// Evidence (durable), for clearing the engine: the log has all its objects (`needs_load`). An engine without a
/// position must begin with an object of this log, which shows an interrupted load.
void engine_loader::write_batch(const version& newest) {
  if (!std::exchange(is_cleared_, true)) engine_.clear();
  std::vector<object> changes;
  changes.reserve(batch_.size());
  for (auto& [key, written] : std::exchange(batch_, {})) changes.push_back({bytes{key}, std::move(written)});
  batch_size_ = 0;
  engine_.write(changes, newest);
}

}  // namespace artillery::replication

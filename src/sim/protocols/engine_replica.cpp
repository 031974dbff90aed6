#include "sim/protocols/engine_replica.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "base/assert.hpp"
#include "replication/store/engine_loader.hpp"
#include "replication/store/store_failure.hpp"

namespace artillery::sim {

using namespace replication;

engine_replica::engine_replica(std::shared_ptr<simulated_engine> behind, std::shared_ptr<chain_store> model,
                               detail::random random, duration write_takes_max,
                               std::function<void(const kept_item&)> disk)
    : engine_{std::move(behind)},
      model_{std::move(model)},
      objects_{engine_},
      buffer_{*engine_buffer::of(objects_)},
      queue_{buffer_, std::move(disk)},
      random_{std::move(random)},
      write_takes_max_{write_takes_max} {
  constexpr std::uint64_t age_max = 100'000;  // microseconds
  buffer_.end_batches_after(std::chrono::microseconds{random_.below(2) == 0 ? 0 : random_.below(age_max)});
}

// --- the store ---

stored engine_replica::fetch(std::string_view key) const {
  stored found = objects_.fetch(key);
  const stored expected = model_->fetch(key);
  ARTILLERY_INVARIANT(found.value == expected.value && (!found.value || found.version == expected.version));
  return found;
}

/// Below the place at which the engine was found, it may lack versions that the model has. Nobody may read them.
stored engine_replica::fetch_at(std::string_view key, std::uint64_t watermark) const {
  stored found = objects_.fetch_at(key, watermark);
  const stored expected = model_->fetch_at(key, watermark);
  ARTILLERY_INVARIANT(watermark < resumed_at_ || found.value == expected.value);
  return found;
}

void engine_replica::expect_room() const {
  if (engine_->stalls && writing_ != nullptr) throw store_failure{store_failure::kind::copying, "the engine stalls"};
}

void engine_replica::apply(std::string_view key, const stored& written) {
  expect_room();
  objects_.apply(key, written);
  model_->apply(key, written);
}

void engine_replica::commit(std::string_view key, std::uint64_t seq) {
  objects_.commit(key, seq);
  model_->commit(key, seq);
}

void engine_replica::apply_committed(std::string_view key, const stored& written) {
  expect_room();
  objects_.apply_committed(key, written);
  model_->apply_committed(key, written);
}

std::vector<object> engine_replica::copy_part(std::size_t part, std::uint64_t watermark) const {
  return objects_.copy_part(part, watermark);
}

copied_range engine_replica::copy_range(std::size_t part, std::string_view from, std::uint64_t watermark) const {
  return objects_.copy_range(part, from, watermark);
}

void engine_replica::clear() {
  objects_.clear();
  model_->clear();
  resumed_at_ = 0;
}

// --- the driver ---

void engine_replica::resume(const restored& found, const store& of_log) {
  const engine_fit fit = buffer_.resume(found);
  ARTILLERY_INVARIANT(fit != engine_fit::damaged && fit != engine_fit::foreign);
  if (fit == engine_fit::rebuilt && found.base.seq != 0) {
    engine_loader loader{*engine_};
    for (const object& each : of_log.scan({}, key_order{}, of_log.size())) loader.apply(each.key.text(), each.newest);
    loader.finish(found.base);
    static_cast<void>(buffer_.resume(found));
  }
  resumed_at_ = engine_->last_applied().seq;
  for (const object& each : objects_.copy_part(0, resumed_at_)) model_->apply_committed(each.key.text(), each.newest);
}

void engine_replica::after_step(const core& of, time_point now) {
  auto next = queue_.end_step(of.committed(), of.engine_may_have(), now);
  if (next == nullptr) return;
  writing_ = std::move(next);
  ends_at_ =
      now +
      duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(write_takes_max_.count()) + 1))};
}

std::optional<time_point> engine_replica::next_deadline() const {
  return writing_ != nullptr ? std::optional{ends_at_} : queue_.next_deadline();
}

bool engine_replica::end_write(time_point now) {
  if (writing_ == nullptr || now < ends_at_) return false;
  if (engine_->stalls) {
    ends_at_ = now + std::chrono::milliseconds{100};
    return false;
  }
  const auto written = std::exchange(writing_, nullptr);
  if (random_.chance(1, 20)) {
    queue_.disk_is_full(now);
    return true;
  }
  buffer_.write(*written);
  queue_.written();
  return true;
}

}  // namespace artillery::sim

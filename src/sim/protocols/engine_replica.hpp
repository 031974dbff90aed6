#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "base/random.hpp"
#include "replication/core.hpp"
#include "replication/store/engine_queue.hpp"
#include "sim/protocols/chain_store.hpp"
#include "sim/protocols/simulated_engine.hpp"

namespace artillery::sim {

/// The part of a simulated replica that keeps its objects in an engine: the library's store and queue, and a model that
/// shows what each read must return.
class engine_replica final : public replication::store {
public:
  engine_replica(std::shared_ptr<simulated_engine> behind, std::shared_ptr<chain_store> model, detail::random random,
                 duration write_takes_max, std::function<void(const replication::kept_item&)> disk);

  // --- as the store of the core ---
  [[nodiscard]] replication::stored fetch(std::string_view key) const override;
  using store::fetch;
  [[nodiscard]] replication::stored fetch_at(std::string_view key, std::uint64_t watermark) const override;
  void apply(std::string_view key, const replication::stored& written) override;
  void commit(std::string_view key, std::uint64_t seq) override;
  void apply_committed(std::string_view key, const replication::stored& written) override;
  [[nodiscard]] std::vector<replication::object> copy_part(std::size_t part, std::uint64_t watermark) const override;
  [[nodiscard]] replication::copied_range copy_range(std::size_t part, std::string_view from,
                                                     std::uint64_t watermark) const override;
  void clear() override;
  [[nodiscard]] bool is_ordered() const override { return true; }
  [[nodiscard]] std::vector<replication::object> scan(const replication::key_range& range, replication::key_order order,
                                                      std::size_t count_max) const override {
    return objects_.scan(range, order, count_max);
  }
  [[nodiscard]] std::size_t size() const override { return model_->size(); }

  // --- as the driver ---
  /// Replaces the model by a copy of it.
  void compare_with(std::shared_ptr<chain_store> model) noexcept { model_ = std::move(model); }
  /// Continues after a restart with what the log had.
  void resume(const replication::restored& found, const store& of_log);
  [[nodiscard]] const replication::engine_buffer& buffered() const noexcept { return buffer_; }
  [[nodiscard]] replication::engine_queue& queue() noexcept { return queue_; }
  /// Begins to write a batch if there is one. Call this after each step.
  void after_step(const replication::core& of, time_point now);
  /// Returns when a write ends or begins.
  [[nodiscard]] std::optional<time_point> next_deadline() const;
  /// Ends a write that is due. Returns whether there was one.
  bool end_write(time_point now);

private:
  [[nodiscard]] replication::engine_buffer* buffer() noexcept override { return &buffer_; }
  void expect_room() const;

  std::shared_ptr<simulated_engine> engine_;
  std::shared_ptr<chain_store> model_;
  replication::engine_store objects_;
  replication::engine_buffer& buffer_;
  replication::engine_queue queue_;
  detail::random random_;
  duration write_takes_max_;
  std::uint64_t resumed_at_ = 0;
  std::shared_ptr<const replication::engine_buffer::batch> writing_;
  time_point ends_at_{};
};

}  // namespace artillery::sim

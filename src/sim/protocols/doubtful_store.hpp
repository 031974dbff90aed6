#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "base/random.hpp"
#include "replication/core_effects.hpp"
#include "replication/store/guarded_store.hpp"
#include "sim/protocols/chain_store.hpp"

namespace artillery::sim {

/// Failures of the store that a user gave to a replica.
struct store_doubts {
  std::uint32_t throws =
      0;             ///< calls that throw, in thousandths, either before or after they have done their work; 0: none
  duration until{};  ///< time in the run after which nothing throws
  bool is_ordered = false;  ///< the store can scan; otherwise the guard sorts its keys

  [[nodiscard]] bool is_any() const noexcept { return throws != 0; }
};

/// A user's store that may fail and has old contents, behind the guard that replicas use. Every result of the guard is
/// compared with that of a reliable store that receives the same calls.
class doubtful_store final : public replication::store {
public:
  /// `sound`: the reliable store. Readers on other threads of the simulated process use it, too.
  doubtful_store(std::shared_ptr<chain_store> sound, const store_doubts& doubts, detail::random random);
  ~doubtful_store() override;

  [[nodiscard]] replication::stored fetch(std::string_view key) const override;
  using store::fetch;
  [[nodiscard]] replication::stored fetch_at(std::string_view key, std::uint64_t watermark) const override;
  void apply(std::string_view key, const replication::stored& written) override;
  void commit(std::string_view key, std::uint64_t seq) override;
  void apply_committed(std::string_view key, const replication::stored& written) override;
  [[nodiscard]] std::size_t parts() const override;
  [[nodiscard]] std::vector<replication::object> copy_part(std::size_t part, std::uint64_t watermark) const override;
  void clear() override;
  [[nodiscard]] bool is_ordered() const override { return true; }
  [[nodiscard]] std::vector<replication::object> scan(const replication::key_range& range, replication::key_order order,
                                                      std::size_t count_max) const override {
    return guard_.scan(range, order, count_max);
  }
  [[nodiscard]] std::size_t size() const override { return sound_->size(); }

  /// See `turn::for_new_writes`.
  [[nodiscard]] replication::store& for_new_writes() noexcept { return new_writes_; }
  /// Replaces the reliable store by another one with the same contents.
  void compare_with(std::shared_ptr<chain_store> sound) noexcept { sound_ = std::move(sound); }

  // --- the driver's part ---
  void at(time_point now) noexcept;
  [[nodiscard]] std::optional<time_point> next_settling() const noexcept { return guard_.next_settling(); }
  void settle(time_point now) { guard_.settle(now); }
  [[nodiscard]] bool may_copy() const noexcept { return guard_.may_copy(); }
  void begin_copy(const replication::copy_request& what) {
    job_ = guard_.begin_copy(what.part, what.from, what.watermark);
  }
  /// Returns nothing if the store threw.
  [[nodiscard]] std::optional<replication::copied_range> end_copy();

private:
  class users_store;
  class new_writes final : public replication::store {
  public:
    explicit new_writes(doubtful_store& all) noexcept : all_{all} {}
    [[nodiscard]] replication::stored fetch(std::string_view key) const override { return all_.fetch(key); }
    using store::fetch;
    [[nodiscard]] replication::stored fetch_at(std::string_view key, std::uint64_t at) const override {
      return all_.fetch_at(key, at);
    }
    void apply(std::string_view key, const replication::stored& written) override;
    void apply_committed(std::string_view key, const replication::stored& written) override;
    void commit(std::string_view key, std::uint64_t seq) override { all_.commit(key, seq); }
    [[nodiscard]] std::vector<replication::object> copy_part(std::size_t part, std::uint64_t at) const override {
      return all_.copy_part(part, at);
    }
    void clear() override { all_.clear(); }
    [[nodiscard]] bool is_ordered() const override { return true; }
    [[nodiscard]] std::vector<replication::object> scan(const replication::key_range& range,
                                                        replication::key_order order,
                                                        std::size_t count_max) const override {
      return all_.scan(range, order, count_max);
    }
    [[nodiscard]] std::size_t size() const override { return all_.size(); }

  private:
    doubtful_store& all_;
  };

  std::shared_ptr<chain_store> sound_;
  std::unique_ptr<users_store> users_;
  replication::guarded_store guard_;
  new_writes new_writes_{*this};
  replication::guarded_store::copy_job job_;
  std::optional<replication::version> lost_;  // of the commit in progress; written again if the store fails
};

}  // namespace artillery::sim

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/engine.hpp"

// A log that was restored from a backup, or written without an engine, contains all objects. They may not fit into
// memory, so a replica with an engine reads such a log twice: into a `dry_store`, and then into an `engine_loader`.

namespace artillery::replication {

/// A store that only a `replay` uses. It receives committed versions, and cannot be copied from.
class replay_target : public store {
public:
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t /*watermark*/) const final { return fetch(key); }
  void commit(std::string_view /*key*/, std::uint64_t /*seq*/) final {}
  [[nodiscard]] std::vector<object> copy_part(std::size_t /*part*/, std::uint64_t /*watermark*/) const final {
    return {};
  }
  [[nodiscard]] std::size_t size() const final { return 0; }
};

/// Discards all objects, and only notes whether the engine's first object is among them.
class dry_store final : public replay_target {
public:
  /// `beside` may be null if the store is not used.
  explicit dry_store(const engine* beside) noexcept : engine_{beside} {}

  [[nodiscard]] stored fetch(std::string_view /*key*/) const override { return {}; }
  using store::fetch;
  void apply(std::string_view key, const stored& written) override;
  void clear() override {}

  /// For an engine without a position, this shows that its objects are from an interrupted load of this log.
  [[nodiscard]] bool has_seen_first_object() const noexcept { return has_seen_first_; }

private:
  const engine* engine_;
  std::optional<std::vector<object>> first_;  // read when the first object of the log arrives
  bool has_seen_first_ = false;
};

/// Replaces the content of an engine, with one batch in memory. The calls block, and pass on the engine's exceptions.
class engine_loader final : public replay_target {
public:
  explicit engine_loader(engine& into) noexcept : engine_{into} {}

  [[nodiscard]] stored fetch(std::string_view key) const override;
  using store::fetch;
  void apply(std::string_view key, const stored& written) override;
  void clear() override;

  /// Makes the objects durable, as the state after the record `base`. Until then, the engine has no position.
  void finish(const version& base);

private:
  void write_batch(const version& newest);

  engine& engine_;
  std::map<std::string, stored, std::less<>> batch_;
  std::size_t batch_size_ = 0;
  bool is_cleared_ = false;
};

}  // namespace artillery::replication

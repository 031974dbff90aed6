#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/engine.hpp"
#include "base/random.hpp"

namespace artillery::sim {

/// A storage engine whose disk loses the newest batches in a crash, unless they were synced.
class simulated_engine final : public replication::engine {
public:
  struct state {
    std::map<std::string, replication::stored, std::less<>> objects;
    replication::version newest;
  };

  [[nodiscard]] replication::stored fetch(std::string_view key) const override;
  [[nodiscard]] std::vector<replication::object> read_range(std::string_view from,
                                                            std::size_t bytes_max) const override;
  [[nodiscard]] std::size_t size() const override { return now_.objects.size(); }

  [[nodiscard]] replication::version last_applied() const override { return now_.newest; }
  void write(std::span<const replication::object> changes, const replication::version& newest) override;
  void sync() override;
  void clear() override;

  /// Ends the process. A random number of the batches that were not synced is lost.
  void crash(detail::random& random);
  /// Returns another engine with the same contents.
  [[nodiscard]] std::shared_ptr<simulated_engine> copy() const;
  [[nodiscard]] const state& current() const noexcept { return now_; }
  /// What any crash leaves at least.
  [[nodiscard]] const state& synced() const noexcept { return synced_; }

  /// While this is set, no batch ends, and the replica takes no further record once a batch waits.
  bool stalls = false;

private:
  struct batch {
    bool clears = false;
    std::vector<replication::object> changes;
    replication::version newest;

    void apply(state& to) const;
  };

  state now_;
  state synced_;
  std::vector<batch> unsynced_;
};

}  // namespace artillery::sim

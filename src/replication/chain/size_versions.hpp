#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "replication/model/reserved.hpp"

namespace artillery::replication {

/// The versions of the chain's size in a replica's store. Only a committed one has any effect.
class size_versions {
public:
  void note(const stored& written) {
    if (auto size = written.value ? decode_chain_size(*written.value) : std::nullopt)
      uncommitted_.emplace_back(written.version.seq, *std::move(size));
  }
  void commit_to(std::uint64_t watermark) {
    while (!uncommitted_.empty() && uncommitted_.front().first <= watermark) {
      committed_ = std::move(uncommitted_.front().second);
      uncommitted_.erase(uncommitted_.begin());
    }
  }

  [[nodiscard]] const chain_size& committed() const noexcept { return committed_; }
  [[nodiscard]] bool has_uncommitted() const noexcept { return !uncommitted_.empty(); }

private:
  chain_size committed_;
  std::vector<std::pair<std::uint64_t, chain_size>> uncommitted_;  // by their seqs, oldest first
};

}  // namespace artillery::replication

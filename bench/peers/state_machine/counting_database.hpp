#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/disk_state_machine.hpp"
#include "member_load.hpp"

namespace peers {

/// A database that counts its entries, and commits each group with one write. It loses its count with the process.
class counting_database final : public artillery::replication::disk_state_machine {
public:
  explicit counting_database(const std::filesystem::path& folder) : disk_state_machine{folder} {}

  opened open() override {
    commits_.open(directory() / "marker");
    return {marker_, count_ != 0};
  }
  void close() override { commits_.close(); }
  void apply(std::span<const artillery::replication::committed_entry> entries, std::string_view marker,
             std::vector<artillery::bytes>& results) override {
    marker_ = marker;
    if (!(commits_.seekp(0) << marker).flush()) fail_member("apply", "it cannot write");
    count_ += entries.size();
    results.resize(entries.size());
  }
  void sync() override {}
  void save(const std::filesystem::path& /*snapshot*/, artillery::replication::save_context& /*context*/) override {
    fail_member("save", "no member may fall so far behind");
  }
  void load(const std::filesystem::path& /*snapshot*/, artillery::replication::load_context& /*context*/) override {
    fail_member("load", "no member may fall so far behind");
  }

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }

private:
  std::ofstream commits_;
  std::string marker_;
  std::atomic<std::uint64_t> count_{0};
};

}  // namespace peers

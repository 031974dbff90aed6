#pragma once

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication/state_machine.hpp"
#include "net/file/durable_file.hpp"

/// Joins the beginnings of all entries, up to their commas. The result of an entry is the whole state.
class listing_machine final : public artillery::replication::state_machine {
public:
  /// `path`: the file that `sync` writes; empty for a state machine in memory.
  explicit listing_machine(std::string path) : path_{std::move(path)} { std::ifstream{path_} >> list_; }

  void apply(std::span<const artillery::replication::committed_entry> entries,
             std::vector<artillery::bytes>& results) override {
    for (const auto& each : entries) {
      list_ += each.data.text().substr(0, each.data.text().find(',') + 1);
      results.emplace_back(list_);
    }
  }
  std::uint64_t last_applied() override { return static_cast<std::uint64_t>(std::ranges::count(list_, ',')); }
  void write_snapshot(artillery::replication::snapshot_writer& out) override { out.write_text(list_); }
  void load_snapshot(std::uint64_t /*index*/, artillery::replication::snapshot_reader& in) override {
    list_ = in.read_text();
  }
  bool sync() override {
    if (path_.empty()) return false;
    if (const auto error = artillery::net::replace_file(path_, list_)) throw std::system_error{error, path_};
    return true;
  }

private:
  std::string path_;
  std::string list_;
};

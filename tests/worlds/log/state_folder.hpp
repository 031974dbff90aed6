#pragma once

#include <algorithm>
#include <string>

#include "sim/protocols/simulated_files.hpp"

namespace artillery::sim {

/// Fills the folder of a simulated snapshot, with the same text in two files.
inline void write_state_folder(simulated_files& disk, const std::string& path, const std::string& text) {
  for (const char* each : {"", "/tables", "/unused"}) disk.make_folder(path + each);
  for (const char* each : {"/current", "/tables/1"}) disk.append(path + each, as_bytes(text + std::string(100, ' ')));
  disk.append(path + "/tables/empty", {});
}

/// Whether the folder is as it was written with this text.
[[nodiscard]] inline bool has_state_folder(const simulated_disk& disk, const std::string& path,
                                           const std::string& text) {
  simulated_files expected;
  write_state_folder(expected, path, text);
  return std::ranges::all_of(expected.simulated_disk::files, [&](const auto& each) {
    return disk.files.contains(each.first) && disk.files.at(each.first).seen == each.second.seen;
  });
}

}  // namespace artillery::sim

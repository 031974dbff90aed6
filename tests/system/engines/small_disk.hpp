#pragma once

#include <sched.h>
#include <sys/mount.h>

#include <string>
#include <utility>

#include "system/engines/file_engine.hpp"

namespace engine_tests {

/// A small file system that only this process sees. It needs root.
struct small_disk {
  explicit small_disk(std::string at, const char* size = "size=1m") : path{std::move(at)} {
    fs::create_directory(path);
    exists = ::unshare(CLONE_NEWNS) == 0 && ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
             ::mount("none", path.c_str(), "tmpfs", 0, size) == 0;
  }
  small_disk(const small_disk&) = delete;
  small_disk& operator=(const small_disk&) = delete;
  ~small_disk() { ::umount2(path.c_str(), MNT_DETACH); }

  /// Warns that the test is skipped, if it must be.
  [[nodiscard]] bool is_missing() const {
    if (!exists) WARN("skipped: no permission to mount a file system");
    return !exists;
  }
  /// Starts a node with its directory here.
  artillery::node& start(node_world::storing_nodes& of, std::size_t expect) const {
    node_config config = of.all.config(expect);
    config.directory = path + "/node";
    return *of.all.start(config).node;
  }

  std::string path;
  bool exists = false;
};

}  // namespace engine_tests

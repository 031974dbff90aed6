#pragma once

#include <array>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "net/file/log_files.hpp"

namespace peers::storage {

/// Three files to which the same bytes are appended at the same time, each by a thread of its own. They are made like
/// those of a replica's log.
class synced_files {
public:
  /// `synced` is called on one of the threads when all three files have the bytes on disk.
  synced_files(const std::string& directory, std::function<void()> synced);
  ~synced_files();
  synced_files(const synced_files&) = delete;
  synced_files& operator=(const synced_files&) = delete;

  /// Call it again only after `synced`.
  void append(std::string group);

private:
  static constexpr std::size_t count = 3;

  void serve(artillery::net::log_files& file);

  std::function<void()> synced_;
  std::mutex mutex_;
  std::condition_variable woken_;
  std::string group_;
  std::uint64_t groups_ = 0;
  std::size_t left_ = 0;  // files that do not have the group yet
  bool is_ending_ = false;
  std::array<std::unique_ptr<artillery::net::log_files>, count> files_;
  std::array<std::thread, count> threads_;
};

}  // namespace peers::storage

#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "net/file/locked_directory.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

namespace node_world {

/// Nodes in this process, each with a directory that outlives it.
class storing_nodes {
public:
  watched& start(const std::string& name, std::size_t expect,
                 std::shared_ptr<artillery::replication::store> objects = nullptr) {
    node_config config = all.config(expect);
    config.objects = std::move(objects);
    config.name = name;
    config.directory = scratch_.file(name);
    return all.start(config);
  }
  void put(watched& at, const std::string& key, const std::string& value) {
    const auto [error, written] = all.result_of<artillery::replication::write_result>(
        [&](auto done) { at.node->async_put(key, value, artillery::call_options{15s}, std::move(done)); });
    INFO(error.message());
    REQUIRE_FALSE(error);
  }
  std::string read(watched& at, const std::string& key) {
    const auto [error, result] = all.result_of<artillery::replication::read_result>([&](auto done) {
      at.node->async_read(key, artillery::replication::strong, artillery::call_options{15s}, std::move(done));
    });
    INFO(error.message());
    REQUIRE_FALSE(error);
    return result.found() ? std::string{result.value->text()} : std::string{};
  }
  /// Ends a node at once, and waits until its directory is free.
  void kill(watched& one) {
    const std::string data = scratch_.file(one.node->self().name) + "/chain";
    one.node.reset();
    REQUIRE(all.until([&] { return one.ended.has_value(); }));
    const auto is_free = [&] { return !artillery::net::locked_directory{}.open(data); };
    if (std::filesystem::exists(data)) REQUIRE(all.until(is_free));
  }
  [[nodiscard]] std::string folder(const std::string& name) const { return scratch_.file(name); }
  /// Changes the first item after the header of a node's log.
  void damage(const std::string& name) const {
    constexpr std::streamoff place = 150;
    std::fstream log{scratch_.file(name) + "/chain/log-0000000000000001",
                     std::ios::in | std::ios::out | std::ios::binary};
    log.seekp(place);
    log.write("damaged", 7);
    REQUIRE(log.good());
  }

  /// Leaves a node's directory as it is when its process ends right after it has moved a damaged log away.
  void move_log_aside(const std::string& name) const {
    const std::string folder = scratch_.file(name) + "/chain";
    std::filesystem::create_directory(folder + "/damaged-1");
    std::vector<std::filesystem::path> logs;
    for (const auto& each : std::filesystem::directory_iterator{folder}) {
      if (each.path().filename().string().starts_with("log-")) logs.push_back(each.path());
    }
    REQUIRE_FALSE(logs.empty());
    for (const auto& each : logs) std::filesystem::rename(each, folder + "/damaged-1/" + each.filename().string());
  }

  /// Lets every further write to a node's log fail, as on a disk that breaks: its descriptor becomes read-only.
  void break_disk(const std::string& name) const {
    for (const auto& each : std::filesystem::directory_iterator{"/proc/self/fd"}) {
      std::error_code is_closed;
      const std::string file = std::filesystem::read_symlink(each.path(), is_closed).string();
      if (!file.starts_with(scratch_.file(name) + "/chain/log-")) continue;
      const int read_only = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
      CHECK(::dup2(read_only, std::stoi(each.path().filename().string())) >= 0);
      ::close(read_only);
    }
  }

  world all;

private:
  support::scratch_directory scratch_;
};

}  // namespace node_world

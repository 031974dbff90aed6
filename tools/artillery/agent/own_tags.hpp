#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <string>
#include <system_error>

#include "agent/events/agent_log.hpp"
#include "agent/tag_file.hpp"
#include "artillery/node.hpp"
#include "config/agent_options.hpp"
#include "net/disk_calls.hpp"

namespace tool::agent {

/// The agent's tags: those of its configuration, with the changes of `artillery tags`. For each key the later change
/// wins. With a directory, the changes survive a restart. Not thread-safe.
class own_tags {
public:
  using tag_map = artillery::membership::tag_map;
  /// Receives an empty text, or one that explains why the tags are in force but not stored.
  using stored = std::function<void(const std::string& problem)>;

  /// Reads the stored changes. If they cannot be used, logs that and starts with the configured tags.
  own_tags(const agent_options& options, bool has_keys, asio::any_io_executor executor, agent_log& log);
  own_tags(const own_tags&) = delete;
  own_tags& operator=(const own_tags&) = delete;
  /// Waits until the changes are stored, unless the disk hangs.
  ~own_tags();

  [[nodiscard]] const tag_map& current() const noexcept { return record_.current; }
  /// Adds a tag that is never stored. A tag of the user with this key wins. Errors as for `set`.
  [[nodiscard]] std::error_code publish(artillery::node& node, const std::string& key, const std::string& value);
  /// Call it before any change. The file is written only while the node has locked the directory.
  void node_started();
  /// Replaces the tags, and calls `done` when they are stored. Returns the error of `node::set_tags`: then nothing has
  /// changed, and `done` is not called.
  [[nodiscard]] std::error_code set(artillery::node& node, tag_map tags, stored done);
  /// Applies the differences between `configured` and the former configuration. Errors as for `set`.
  [[nodiscard]] std::error_code configure(artillery::node& node, const tag_map& configured);

private:
  [[nodiscard]] std::error_code apply(artillery::node& node, tag_map tags) const;
  void store(stored done);

  const std::string directory_;  ///< empty: nothing is stored
  agent_log& log_;
  tag_record record_;
  tag_map published_;
  bool is_file_outdated_ = false;  ///< the configuration has changed while the agent was down
  artillery::net::disk_calls writer_;
};

}  // namespace tool::agent

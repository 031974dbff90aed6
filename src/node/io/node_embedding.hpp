#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "artillery/node.hpp"
#include "node/io/node_observers.hpp"

namespace artillery::detail {

/// What the component `admin` needs of a node beyond its public interface. Any thread may call these functions.
struct node_embedding {
  /// Returns a second handle. Pass it to `unshare` before its destructor, at the latest in
  /// `node_observer::on_destroyed`.
  [[nodiscard]] static node share(const node& at);
  static void unshare(node& shared) noexcept;

  [[nodiscard]] static node_observers& observers_of(const node& at) noexcept;
  [[nodiscard]] static const node_config& config_of(const node& at) noexcept;
  /// Returns the tags that the program has set, without those that the node adds.
  [[nodiscard]] static membership::tag_map tags_of(const node& at);

  /// Like the members of `node`, for a thread that may outlive the node. They return the members that are cut off.
  static std::vector<cut_off_member> use_key(cluster_keys& keys, const std::vector<membership::member>& all,
                                             const node_id& self, std::uint8_t id, key_change how);
  static std::vector<cut_off_member> retire_key(cluster_keys& keys, const std::vector<membership::member>& all,
                                                const node_id& self, std::uint8_t id, key_change how);
  /// Logs a warning that names these members, and returns its text. The text is empty if there are none.
  static std::string warn_of_lockout(const node& at, const std::vector<cut_off_member>& lost);
};

}  // namespace artillery::detail

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::sim {

/// A wrong MTU at one host. A large frame is lost, and so are all later frames in that direction of its stream.
class narrow_paths {
public:
  enum class direction : std::uint8_t { in, out };

  /// Returns whether the path to a peer loses large packets now. If empty, no path does.
  std::function<bool(const endpoint& peer, direction)> is_narrow;

  void connected(const connection& which) {
    if (is_narrow) peers_[which.number] = which.peer;
  }
  [[nodiscard]] bool loses(std::uint64_t stream, direction way, std::size_t size) {
    if (!is_narrow) return false;
    if (size > packet_size_max && is_narrow(peers_[stream], way)) blocked_.emplace(stream, way);
    return blocked_.contains({stream, way});
  }

private:
  static constexpr std::size_t packet_size_max = 1400;

  std::map<std::uint64_t, endpoint> peers_;
  std::set<std::pair<std::uint64_t, direction>> blocked_;
};

}  // namespace artillery::sim

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "library.hpp"
#include "own_network.hpp"
#include "peer.hpp"

namespace peers {

/// A cluster of nodes of one library. Each node is a process, and the cluster has its own network.
class crowd {
public:
  /// Starts no nodes yet. Standard error of the programs goes to files in `directory`.
  crowd(library of, std::size_t size, const std::string& directory);
  ~crowd();
  crowd(const crowd&) = delete;
  crowd& operator=(const crowd&) = delete;

  /// Starts all nodes that are not running.
  void start();
  void start(peer& one);
  /// Lets this node join through another one that is running.
  void join(const peer& one);

  [[nodiscard]] library of() const noexcept { return of_; }
  [[nodiscard]] const own_network& network() const noexcept { return network_; }
  [[nodiscard]] std::vector<std::unique_ptr<peer>>& peers() noexcept { return peers_; }
  [[nodiscard]] peer& at(std::size_t index) const noexcept { return *peers_[index]; }
  /// Address and port of a node.
  [[nodiscard]] const std::string& place(std::size_t index) const noexcept { return places_[index]; }
  [[nodiscard]] std::size_t size() const noexcept { return peers_.size(); }

  [[nodiscard]] bool all_ready() const;
  [[nodiscard]] bool views_full() const;
  /// Time at which the last other node reported this event about `about` since then. Nothing until all have reported
  /// it.
  [[nodiscard]] std::optional<artillery::time_point> all_told(std::string_view kind, const peer& about,
                                                              artillery::time_point since) const;
  /// Time of the first such report.
  [[nodiscard]] std::optional<artillery::time_point> first_told(std::string_view kind, const peer& about,
                                                                artillery::time_point since) const;
  /// Number of failures reported since then, without those about the nodes in `except`.
  [[nodiscard]] std::size_t failures_told(artillery::time_point since, const std::vector<const peer*>& except) const;

private:
  library of_;
  own_network network_;
  std::vector<std::string> places_;
  std::vector<std::unique_ptr<peer>> peers_;
};

}  // namespace peers

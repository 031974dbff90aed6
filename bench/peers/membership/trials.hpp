#pragma once

#include <chrono>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "crowd.hpp"
#include "patience.hpp"
#include "samples.hpp"

namespace peers {

/// Time in which a new cluster finishes its initial gossip.
inline constexpr std::chrono::seconds settling{5};

struct settings {
  std::vector<library> libraries;
  std::vector<std::size_t> sizes{8, 32, 64};
  int rounds = 5;                  ///< simultaneous starts of all nodes, and mass failures
  int events = 200;                ///< for each cluster size
  int kills = 20;                  ///< and the same number of leaves
  std::chrono::seconds quiet{60};  ///< length of measurements in which nothing changes
  std::vector<std::string> only;   ///< groups to run; empty: all
};

/// The measurements, in groups. Those that use much processor time run on one cluster after the other, in rounds. Those
/// that mostly wait run on one cluster of each library at the same time, so that all have the same conditions.
class trials {
public:
  trials(settings wanted, std::string directory, int interrupt);

  /// Runs all requested groups. Throws tool::failure if nodes do not do what they were asked to do.
  void run();
  [[nodiscard]] const std::vector<sample>& samples() const noexcept { return samples_; }

  [[nodiscard]] static std::vector<std::string> groups();

private:
  using crowds = std::vector<std::unique_ptr<crowd>>;

  void views();
  void idle();
  void events();
  void kills();
  void mass();
  void leaves();
  void loss();
  void stopped();
  void starved();

  /// Size for measurements that need only one: 32, or the largest.
  [[nodiscard]] std::size_t usual_size() const;
  [[nodiscard]] static std::vector<crowd*> all_of(const crowds& them);
  [[nodiscard]] std::unique_ptr<crowd> gather(library of, std::size_t size) const;
  [[nodiscard]] artillery::duration join_all(crowd& of) const;
  /// Starts one cluster of each library, with full views.
  [[nodiscard]] crowds assemble(std::size_t size, const std::vector<library>& libraries) const;
  /// Likewise, for the libraries with their default settings.
  [[nodiscard]] crowds assemble(std::size_t size) const { return assemble(size, line_ups(size).front()); }
  /// Returns the sets of libraries that run side by side: first all with their defaults, then each other one alone.
  [[nodiscard]] std::vector<std::vector<library>> line_ups(std::size_t size) const;
  void measure_idle(const crowds& them);
  /// Sends events in each cluster in turn. Keeps their delays and, unless datagrams are lost, their cost.
  void send_events(const crowds& among, bool under_loss);
  /// Restarts the node in each cluster, and waits until all nodes know it.
  void bring_back(const crowds& among, std::size_t victim, bool measured);
  void wait_for_full_views(const crowds& among) const;
  void kill_all_but(std::size_t survivors, measure counted);
  void lose(unsigned percent, measure counted);
  void keep(measure what, const crowd& of, double value);

  settings wanted_;
  std::string directory_;
  patience<crowd> patience_;
  std::mt19937_64 payloads_{1};
  std::vector<sample> samples_;
};

}  // namespace peers

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "sim/protocols/membership_host.hpp"
#include "state_trials.hpp"
#include "support/percentile.hpp"

namespace peers {

namespace {

namespace membership = artillery::membership;
namespace sim = artillery::sim;
using namespace std::chrono_literals;

/// What a member sends for one change, and the median time until all have it.
struct change_cost {
  double messages = 0;
  double bytes = 0;
  double time_ms = 0;
};

/// A simulated cluster without faults, in which the first `writers` members have a map.
class simulated_maps final : public sim::membership_observer {
public:
  simulated_maps(std::size_t members, std::size_t writers) : writers_{std::min(members, writers)} {
    for (sim::host which = 0; which < members; ++which) {
      add_member(which);
      world_.run_for(5ms);
    }
    await_all("all members", [&](const membership::core& each) { return each.present() + 1 == members; });
    await_all("the end of gossip", [](const membership::core& each) { return !each.has_news(); });
    for (sim::host which = 0; which < writers_; ++which) {
      write(which);
      world_.run_for(10ms);
    }
    await_all("all maps", [this](const membership::core& each) {
      return each.counted().maps_received + each.counted().map_writes >= writers_;
    });
    world_.run_for(5s);
  }

  change_cost measure() {
    constexpr int changes = 30;
    const artillery::time_point began = world_.now();
    const sim::world_counters first = world_.counters();
    std::vector<double> times;
    for (int i = 0; i < changes; ++i) {
      times.push_back(in_ms(spread_change(random_.below(writers_))));
      world_.run_for(1s);
    }
    const sim::world_counters busy = world_.counters();
    world_.run_for(world_.now() - began);
    const auto above_idle = [&](std::uint64_t sim::world_counters::* count) {
      const auto idle = static_cast<double>(world_.counters().*count - busy.*count);
      return (static_cast<double>(busy.*count - first.*count) - idle) / changes / static_cast<double>(world_.hosts());
    };
    using counted = sim::world_counters;
    return {above_idle(&counted::datagrams_sent) + above_idle(&counted::frames_sent),
            above_idle(&counted::datagram_bytes_sent) + above_idle(&counted::frame_bytes_sent), support::median(times)};
  }

  void delivered(std::size_t, const membership::event&, artillery::time_point) override {}
  void sent_datagram(std::size_t, std::size_t, artillery::time_point) override {}

private:
  void add_member(sim::host which) {
    constexpr std::uint32_t inputs_per_check = 1U << 16U;
    const auto at = artillery::endpoint::v4(10, static_cast<std::uint8_t>(which >> 8U),
                                            static_cast<std::uint8_t>(which), 1, membership::config::default_port);
    std::vector<artillery::endpoint> seeds;
    if (which > 0) seeds.push_back(world_.at(0));
    membership::config settings = membership::config::lan();
    settings.name = std::to_string(which);
    membership::core made{std::move(settings), {random_.identity(), 1}, artillery::detail::random{random_.next()}};
    world_.add(at, std::make_unique<sim::membership_host>(which, std::move(made), at, seeds, *this, inputs_per_check));
  }

  void write(sim::host owner) {
    std::string value = std::to_string(++writes_);
    value.resize(64);
    const std::vector<membership::map_change> changes{{"status", artillery::bytes{value}}};
    const auto call = [&](membership::core& node, artillery::time_point now, membership::core::effects_type& out) {
      if (const auto error = node.write_map(writes_, changes, now, out)) throw std::system_error{error, "write"};
    };
    world_.call(owner, [&](sim::program& host, artillery::time_point now, artillery::network_effects& out) {
      static_cast<sim::membership_host&>(host).run(call, now, out);
    });
  }

  artillery::duration spread_change(sim::host owner) {
    const artillery::time_point began = world_.now();
    const std::uint64_t name = membership::shorten(core_of(owner).self().id).value;
    const auto old = core_of(owner).maps().base_of(name).stamp;
    write(owner);
    await_all("a change", [&](const membership::core& each) { return each.maps().base_of(name).stamp > old; });
    return world_.now() - began;
  }

  void await_all(const std::string& what, const std::function<bool(const membership::core&)>& holds) {
    for (sim::host which = 0; which < world_.hosts(); ++which) {
      if (world_.run_until([&] { return holds(core_of(which)); }, 5min)) continue;
      throw std::runtime_error{"a simulated member timed out after 5 min, waiting for " + what};
    }
  }

  const membership::core& core_of(sim::host which) {
    return static_cast<const sim::membership_host*>(world_.running(which))->core();
  }

  std::size_t writers_;
  sim::world world_{1};
  artillery::detail::random random_{world_.seed_for("members")};
  std::uint64_t writes_ = 0;
};

}  // namespace

void measure_simulated(std::vector<std::size_t> sizes, std::size_t writers, results::run& run) {
  std::ranges::sort(sizes);
  change_cost smallest;
  for (const std::size_t members : sizes) {
    const change_cost cost = simulated_maps{members, writers}.measure();
    if (members == sizes.front()) smallest = cost;
    const double growth = std::log(static_cast<double>(members)) / std::log(static_cast<double>(sizes.front()));
    const auto limit = [&](double base) {
      return members > sizes.front() ? std::optional{base * growth} : std::nullopt;
    };
    const std::string label = ", " + std::to_string(members) + " simulated members";
    run.add(own_row("Messages per change and member" + label, "", cost.messages, limit(smallest.messages)));
    run.add(own_row("Payload per change and member" + label, "bytes", cost.bytes, limit(smallest.bytes)));
    run.add(own_row("Median time for a change to reach all members" + label, "ms", cost.time_ms));
  }
}

}  // namespace peers

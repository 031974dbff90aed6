#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "floor_row.hpp"
#include "membership/wire/message.hpp"
#include "state_cluster.hpp"
#include "state_trials.hpp"
#include "support/file_descriptor.hpp"
#include "support/percentile.hpp"
#include "system_failure.hpp"

namespace peers {

namespace {

namespace membership = artillery::membership;
using artillery::clock;
using namespace std::chrono_literals;

/// Sends pings of the protocol to one member. Members show only smoothed round trips, which hide single delays.
class pinger {
public:
  pinger(const crowd& processes, std::size_t index) {
    for (const report& each : processes.at(index).reports()) {
      if (each.kind == "tag") ping_.addressee = static_cast<std::uint32_t>(std::stoul(each.about));
    }
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port = htons(artillery::parse_endpoint(processes.place(index)).value().port());
    processes.network().enter();
    socket_ = support::file_descriptor{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    if (!socket_ || ::connect(socket_.number(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0)
      demo::throw_system_error("cannot open a socket for pings");
  }

  /// Returns the time until the ack, or a second if there is none.
  artillery::duration round_trip() {
    ++ping_.sequence;
    std::vector<std::byte> buffer;
    membership::datagram_writer writer{buffer, cluster_, membership::datagram_size_least};
    writer.begin(ping_);
    const artillery::bytes_view datagram = writer.seal();
    const auto began = clock::now();
    ::send(socket_.number(), datagram.data(), datagram.size(), 0);
    for (pollfd input{socket_.number(), POLLIN, 0}; ::poll(&input, 1, 1'000) > 0;) {
      if (receives_ack()) return clock::now() - began;
    }
    return 1s;
  }

private:
  [[nodiscard]] bool receives_ack() const {
    std::array<std::byte, membership::datagram_size_most> buffer{};
    const auto size = ::recv(socket_.number(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0) return false;
    const auto answer = membership::read_datagram({buffer.data(), static_cast<std::size_t>(size)}, cluster_);
    const auto* const ack = std::get_if<membership::ack>(&answer.value.body);
    return !answer.error && ack != nullptr && ack->sequence == ping_.sequence;
  }

  support::file_descriptor socket_;
  std::uint32_t cluster_ = artillery::detail::cluster_tag(membership::config::lan().cluster);
  membership::ping ping_;
};

/// Returns the round trips to all members while `load` runs, in ms.
std::vector<double> round_trips_during(const state_cluster& cluster, const std::function<void()>& load) {
  std::vector<pinger> pingers;
  for (std::size_t i = 0; i < cluster.members(); ++i) pingers.emplace_back(cluster.processes(), i);
  std::vector<double> times;
  {
    const std::jthread pinging{[&](const std::stop_token& stop) {
      for (std::size_t i = 0; !stop.stop_requested(); ++i) {
        times.push_back(in_ms(pingers[i % pingers.size()].round_trip()));
        std::this_thread::sleep_for(5ms);
      }
    }};
    load();
  }
  return times;
}

/// Lets one member after the other rewrite its map, each when the last write is at all. Returns the writes a second.
double rewrite_maps(state_cluster& cluster, const write_shape& shape) {
  const auto began = clock::now();
  std::size_t writes = 0;
  while (clock::now() < began + 8s) {
    const std::string event = cluster.write(writes++ % cluster.members(), shape);
    cluster.require("a map of 1 MiB", [&] { return cluster.last_arrival(event).has_value(); });
  }
  return static_cast<double>(writes) * 1e3 / in_ms(clock::now() - began);
}

double suspicions_in(const state_cluster& cluster) {
  std::ptrdiff_t count = 0;
  for (std::size_t i = 0; i < cluster.members(); ++i)
    count += std::ranges::count(cluster.processes().at(i).reports(), "suspected", &report::kind);
  return static_cast<double>(count);
}

}  // namespace

void measure_probes(const process_site& site, results::run& run) {
  constexpr std::size_t members = 8;
  const double timeout_ms = in_ms(membership::config::lan().probe_timeout);
  const double indirect_probe_ms = timeout_ms / 5;  // the earliest time at which a member asks for indirect probes
  for (const write_shape& shape : {write_shape{"key", 16, 65'536}, write_shape{"key", 16'384, 64}}) {
    state_cluster cluster{library::ours, members, shape, site};
    const std::vector<double> idle = round_trips_during(cluster, [&] { cluster.wait(2s); });
    double rate = 0;
    const std::vector<double> busy = round_trips_during(cluster, [&] { rate = rewrite_maps(cluster, shape); });
    cluster.wait(membership::config::lan().probe_interval);  // the last probes end
    const std::string label = ", maps of 1 MiB in " + std::to_string(shape.keys) + " keys";
    results::row rewrites = own_row("Rewrites per second" + label, "ops/s", rate);
    rewrites.better = results::higher;
    run.add(rewrites);
    results::row loaded = own_row("Probe latency (p99) during rewrites" + label, "ms", support::percentile(busy, 0.99),
                                  indirect_probe_ms);
    loaded.percentiles = results::percentiles_of(busy);
    run.add(loaded);
    results::row unloaded = bench::floor_row(loaded, "idle cluster", support::percentile(idle, 0.99));
    unloaded.percentiles = results::percentiles_of(idle);
    run.add(unloaded);
    run.add(own_row("Slowest probe during rewrites" + label, "ms", support::percentile(busy, 1), timeout_ms));
    run.add(own_row("Suspicions during rewrites" + label, "", suspicions_in(cluster), 0));
  }
}

}  // namespace peers

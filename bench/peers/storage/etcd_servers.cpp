#include <algorithm>

#include "servers.hpp"

namespace peers::storage {

etcd_servers::etcd_servers(const place& at, durability mode)
    : at_{at}, row_{.system = "etcd", .guarantees = guarantees_text(2, replicas, mode, true)} {
  const std::string program = first_program_of({PEERS_DIRECTORY "/storage-peers/usr/bin/etcd"});
  const auto url = [](std::uint16_t port) { return "http://127.0.0.1:" + std::to_string(port); };
  const port_list peer_ports = unused_ports(replicas);
  std::string members;
  for (std::size_t i = 0; i < replicas; ++i)
    members += (i == 0 ? "m" : ",m") + std::to_string(i) + '=' + url(peer_ports[i]);
  for (std::size_t i = 0; i < replicas; ++i) {
    running_.emplace_back(
        std::vector<std::string>{program, "--name=m" + std::to_string(i), "--data-dir=" + at.new_directory() + "/etcd",
                                 "--listen-client-urls=" + url(ports_[i]), "--advertise-client-urls=" + url(ports_[i]),
                                 "--listen-peer-urls=" + url(peer_ports[i]),
                                 "--initial-advertise-peer-urls=" + url(peer_ports[i]), "--initial-cluster=" + members,
                                 "--logger=zap", "--log-level=error",
                                 mode == durability::fsync ? "--unsafe-no-fsync=false" : "--unsafe-no-fsync"},
        at.directory + "/etcd.log");
  }
  for (const std::uint16_t port : ports_) {
    at.wait_until("etcd to start", [&] {
      row_.version = ask_etcd(port).version;
      return !row_.version.empty();
    });
  }
}

contender etcd_servers::under(const workload& work) const {
  auto leader = ports_.end();
  at_.wait_until("a leader of etcd", [&] {
    leader = std::ranges::find_if(ports_, [](std::uint16_t port) { return ask_etcd(port).is_leader; });
    return leader != ports_.end();
  });
  return {row_, etcd_clients({*leader}, work), pids_of(running_)};
}

}  // namespace peers::storage

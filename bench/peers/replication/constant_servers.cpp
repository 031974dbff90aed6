#include "constant_servers.hpp"

#include <string>
#include <vector>

#include "bare_chain.hpp"

namespace peers::replication {

constant_servers::constant_servers(const storage::place& at, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    all_.ports.push_back(storage::unused_ports(1));
    demo::child& started = running_.emplace_back(
        std::vector<std::string>{CONSTANT_SERVER, std::to_string(all_.ports.back())}, at.directory + "/constant.log");
    storage::wait_until_ready(started, at.interrupt);
    all_.processes.push_back(started.pid());
  }
}

}  // namespace peers::replication

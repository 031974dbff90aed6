#include "constant_servers.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "exit_code.hpp"
#include "load.hpp"

namespace peers::replication {

constant_servers::constant_servers(const storage::place& at, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    demo::child& started =
        running_.emplace_back(std::vector<std::string>{CONSTANT_SERVER}, at.directory + "/constant.log");
    std::optional<std::string> port = started.take_line();
    for (; !port; port = started.take_line()) {
      if (!started.running()) throw tool::failure{tool::exit_code::failed, CONSTANT_SERVER " did not start"};
      storage::pause(at.interrupt, std::chrono::milliseconds{2});
    }
    all_.ports.push_back(static_cast<std::uint16_t>(std::stoi(*port)));
    all_.processes.push_back(started.pid());
  }
}

}  // namespace peers::replication

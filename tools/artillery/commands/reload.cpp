#include <nlohmann/json.hpp>
#include <string>

#include "commands/commands.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

exit_code run(const reload_options& options) {
  const std::string path = options.common.socket_path();
  control::client agent = options.wait
                              ? control::connect_when_there(path, artillery::clock::now() + options.common.timeout)
                              : control::client{path};
  nlohmann::json reply = agent.request({{"op", "reload"}}, options.common.timeout).head;
  reply.erase("ok");
  output::print(options.common.format, reply, output::printable(output::field_text(reply, "explanation")) + '\n');
  return exit_code::done;
}

}  // namespace tool

#include <algorithm>
#include <chrono>

#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/arrival.hpp"
#include "control/client.hpp"

namespace tool {

namespace {

struct join_options {
  common_options common;
  std::vector<std::string> seeds;
  bool wait = false;
};

exit_code run_join(const join_options& options) {
  const artillery::time_point deadline = artillery::clock::now() + options.common.timeout;
  const auto time_left = [deadline] {
    return std::max<artillery::duration>(deadline - artillery::clock::now(), std::chrono::milliseconds{1});
  };
  const std::string path = options.common.socket_path();
  control::client client = options.wait ? control::connect_when_there(path, deadline) : control::client{path};
  if (!options.seeds.empty()) (void)client.request({{"op", "join"}, {"seeds", options.seeds}}, time_left());
  if (options.wait) (void)client.request({{"op", "wait_synced"}}, time_left());
  return exit_code::done;
}

}  // namespace

void add_join_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<join_options>();
  CLI::App* join =
      app.add_subcommand("join", "Give the agent addresses of members to join through, or wait until it has joined");
  join->footer(
      R"(The agent tries the addresses until a member answers. `artillery members` shows the members that it found.

Examples:
  artillery join 10.0.0.6
  artillery join db.example:7946 [fd00::6]:7946
  artillery join --wait --timeout 30s && artillery state list)");
  join->add_option("SEED", options->seeds, "Host name or address, with or without a port")->type_name("HOST[:PORT]");
  join->add_flag("--wait", options->wait,
                 "Wait until the agent has joined and has the shared state of the other members, at most --timeout");
  add_timeout_option(*join, options->common);
  add_common_options(*join, options->common);
  join->callback([options, &chosen] {
    if (options->seeds.empty() && !options->wait) throw CLI::RequiredError("SEED (or --wait)");
    chosen = make_command<run_join>(*options);
  });
}

}  // namespace tool

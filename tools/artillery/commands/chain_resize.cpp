#include "commands/chain_resize.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "artillery/node/types.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/wait_reporter.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

struct chain_resize_options {
  common_options common;
  std::size_t size = 0;
  std::size_t root = 0;  ///< 0: follows from `size`
  std::vector<std::string> keep;
  bool wait = false;
};

struct chain_wait_options {
  common_options common;
};

/// Settling includes copying all data to the new replicas.
constexpr artillery::duration settle_timeout = std::chrono::hours{1};

/// Sends a request, shows the pending changes that the agent reports, and returns its last reply.
json follow_pending_changes(control::client& agent, json request, artillery::duration timeout) {
  const artillery::time_point deadline = artillery::clock::now() + timeout;
  json reply = agent.request(std::move(request), timeout).head;
  wait_reporter progress;
  while (reply.value("more", false)) {
    progress.show(field_text(reply, "pending_changes"));
    reply = agent.next_part(deadline - artillery::clock::now()).head;
  }
  reply.erase("ok");
  return reply;
}

json request_resize(const chain_resize_options& options) {
  control::client agent{options.common.socket_path()};
  json request{{"op", "resize"}, {"size", options.size}, {"wait", options.wait}, {"keep", options.keep}};
  if (options.root != 0) request["root"] = options.root;
  try {
    return follow_pending_changes(agent, std::move(request), options.common.timeout);
  } catch (const control::refusal&) {
    throw;
  } catch (const failure& lost) {
    if (lost.code() != exit_code::unreachable && lost.code() != exit_code::timed_out) throw;
    throw failure{exit_code::outcome_unknown,
                  std::string{lost.what()} + ". The resize may have begun: run the command again"};
  }
}

constexpr const char* settled_text = "all replicas and votes are in place\n";

/// Returns no text for an empty list.
std::string node_list_line(std::string label, const json& names) {
  constexpr std::size_t named_max = 12;
  if (names.empty()) return {};
  for (std::size_t index = 0; index < names.size() && index < named_max; ++index)
    label += (index == 0 ? ": " : ", ") + names[index].get<std::string>();
  if (names.size() > named_max) label += " and " + std::to_string(names.size() - named_max) + " more";
  return label + '\n';
}

std::string settled_nodes_text(const json& reply) {
  const json replicas = reply.value("replicas", json::array());
  const json others = reply.value("other_nodes", json::array());
  if (!reply.value("needs_drain", false))
    return node_list_line("replicas, which must keep running", replicas) +
           node_list_line("spares and clients, which may be stopped", others);
  return node_list_line("replicas of the root", replicas) + node_list_line("other nodes", others) +
         "any node may still hold data: run `artillery drain` at a node before you stop it\n";
}

exit_code run_chain_resize(const chain_resize_options& options) {
  json reply = request_resize(options);
  if (reply.contains("notice")) output::print_message(field_text(reply, "notice"));
  reply.erase("notice");
  const std::string size = field_text(reply, "size");
  const std::string former = field_text(reply, "former_size");
  const std::string text = size == former ? "the size is " + size : "the size changed from " + former + " to " + size;
  output::print(options.common.format, reply,
                text + "; " +
                    (options.wait ? settled_text + settled_nodes_text(reply)
                                  : "run `artillery chain wait` before you stop a node\n"));
  return exit_code::done;
}

exit_code run_chain_wait(const chain_wait_options& options) {
  control::client agent{options.common.socket_path()};
  output::print(options.common.format, follow_pending_changes(agent, {{"op", "wait_settled"}}, options.common.timeout),
                settled_text);
  return exit_code::done;
}

void add_chain_resize(CLI::App& chain, std::optional<command>& chosen) {
  auto options = std::make_shared<chain_resize_options>();
  CLI::App* resize = chain.add_subcommand("resize", "Set the number of replicas and voters, while the chain serves");
  resize->footer(
      R"(The chain stores its size, which overrides --expect and --copies from then on. To grow, first start the new
agents with --expect 2 or more. After a shrink, the dropped agents are spares: stop them when the resize has finished.
With sharding, N is the number of copies of each shard: run `artillery drain` before you stop an agent.

The command is idempotent, and replaces an unfinished resize. After --timeout, it exits with code 4, and the resize
continues. Exit code 1: it was refused, or a concurrent resize took precedence. Exit code 5: run the command again.

Examples:
  artillery resize 3 --wait
  artillery resize 1 --keep a --wait
  artillery resize 3 --root 5           with sharding: three copies of the data, and five voters)");
  const auto parse = number_between<std::size_t>(1, artillery::node_config::expect_max);
  const std::string range = "1 to " + std::to_string(artillery::node_config::expect_max);
  add_parsed_option(*resize, "N", options->size, parse, range, "The new size, " + range)
      ->type_name("NUMBER")
      ->required();
  resize->add_flag("--wait", options->wait, "Wait until all replicas and votes are in place");
  resize
      ->add_option("--keep", options->keep,
                   "A node that must be a replica afterwards (with sharding: of the root); may be given several times. "
                   "By default, a shrinking chain keeps this agent if it is a replica")
      ->type_name("NAME|ID")
      ->allow_extra_args(false);
  add_parsed_option(*resize, "--root", options->root, parse, range,
                    "With sharding, the size of the root; by default N, but 3 for two copies on three or more nodes")
      ->type_name("N");
  options->common.timeout = artillery::resize_options{}.timeout;
  add_timeout_option(*resize, options->common);
  const CLI::Option* timeout =
      resize->get_option("--timeout")->description("How long to wait for the answer; with --wait, the default is 1h");
  add_common_options(*resize, options->common);
  resize->callback([options, timeout, &chosen] {
    if (options->wait && timeout->empty()) options->common.timeout = settle_timeout;
    chosen = make_command<run_chain_resize>(*options);
  });
}

void add_chain_wait(CLI::App& chain, std::optional<command>& chosen) {
  auto options = std::make_shared<chain_wait_options>();
  CLI::App* wait = chain.add_subcommand("wait", "Wait until replicas and voters match the size, and no replica moves");
  wait->footer("After --timeout, the command prints the pending changes, and exits with code 4.");
  options->common.timeout = settle_timeout;
  add_timeout_option(*wait, options->common);
  add_common_options(*wait, options->common);
  wait->callback([options, &chosen] { chosen = make_command<run_chain_wait>(*options); });
}

}  // namespace

void add_resize_command(CLI::App& app, std::optional<command>& chosen) {
  add_chain_resize(app, chosen);
}

void add_chain_resize_commands(CLI::App& chain, std::optional<command>& chosen) {
  add_chain_resize(chain, chosen);
  add_chain_wait(chain, chosen);
}

}  // namespace tool

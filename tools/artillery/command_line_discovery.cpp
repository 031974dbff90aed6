#include <algorithm>
#include <memory>

#include "command_line.hpp"
#include "local_address.hpp"
#include "notation.hpp"

namespace tool {

namespace {

namespace discovery = artillery::discovery;

constexpr std::size_t types_max = 16;  // for which a beacon browses

std::optional<std::uint16_t> parse_udp_port(const std::string& text) {
  const auto number = parse_number(text);
  return number && *number > 0 && *number <= 65535 ? std::optional{static_cast<std::uint16_t>(*number)} : std::nullopt;
}

void add_discovery_options(CLI::App& app, discovery_options& options, const std::string& port_names) {
  const auto parse_cluster = [](const std::string& text) {
    return text.empty() || text.size() > discovery::config::cluster_max ? std::nullopt : std::optional{text};
  };
  add_parsed_option(app, "--cluster", options.cluster, parse_cluster, "1 to 255 bytes",
                    "Name of the cluster; only services of the same cluster are found")
      ->envname("ARTILLERY_CLUSTER")
      ->type_name("TEXT")
      ->default_str(options.cluster);
  add_parsed_option(app, port_names, options.port, parse_udp_port, "1 to 65535",
                    "UDP port for discovery by broadcast, the same on all machines")
      ->type_name("PORT")
      ->default_str(std::to_string(options.port));
  app.add_option("--interface", options.interfaces,
                 "Use only this network interface, such as eth0; may be given several times")
      ->type_name("NAME")
      ->expected(1)
      ->take_all();
  add_remote_link_option(app, options.remote_links);
  add_provider_option(app, options.providers);
  add_key_option(app, options.key_file);
  add_format_option(app, options.format);
}

std::string parse_type(const std::string& text) {
  if (const std::string problem = discovery::validate_type(text); !problem.empty())
    throw CLI::ValidationError("TYPE", "invalid type '" + text + "': " + problem);
  return text;
}

void add_discover(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<discover_options>();
  CLI::App* discover = app.add_subcommand("discover", "List services on the network, and show changes");
  discover->footer(
      R"(On a terminal, shows a table that updates itself. Otherwise prints a line for each service that is found, changed or
lost. Needs no agent. Agents announce themselves as artillery-node in their cluster, local-<user> by default.

)" + provider_help() +
      R"(

Examples:
  artillery discover
  artillery discover printer --once -o json
  artillery discover db --count 1 --timeout 30s      wait for a service
  artillery discover --cluster shop artillery-node   list the agents of a cluster)");
  const auto add_types = [options](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) options->types.push_back(parse_type(text));
  };
  discover->add_option_function<std::vector<std::string>>("TYPE", add_types, "Only services of these types")
      ->type_name("TEXT");
  discover->add_option_function<std::vector<std::string>>("--type", add_types, "The same as TYPE")
      ->type_name("TEXT")
      ->expected(1)
      ->take_all();
  discover->add_flag("--once", options->once,
                     "Look for services for two seconds (or --timeout), list them, and end; exit code 4 if there are "
                     "none");
  add_stream_options(*discover, options->stream, nullptr);
  add_discovery_options(*discover, options->common, "--discovery-port,--port");
  discover->callback([options, &chosen] {
    if (options->types.size() > types_max)
      throw CLI::ValidationError(
          "TYPE", std::to_string(options->types.size()) + " types: expected at most " + std::to_string(types_max));
    chosen = *options;
  });
}

void add_service_options(CLI::App& app, discovery::service& what) {
  const auto parse_name = [](const std::string& text) { return text.empty() ? std::nullopt : std::optional{text}; };
  add_parsed_option(app, "--name", what.name, parse_name, "1 to 63 bytes",
                    "Name for people, 1 to 63 bytes; by default the name of this machine")
      ->type_name("TEXT");
  app.add_option("--protocol", what.protocol, "Protocol of the service, such as tcp, udp or http")
      ->type_name("TEXT")
      ->default_str("tcp");
  const auto add_addresses = [&what](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const auto at = parse_address_here(text);
      if (!at || at->is_none())
        throw CLI::ValidationError("--address", "invalid address '" + text +
                                                    "': expected a numeric address, or a network interface of this "
                                                    "machine, with a port, such as 10.0.0.5:8080 or eth0:8080");
      what.endpoints.push_back(*at);
    }
  };
  CLI::Option* address =
      app.add_option_function<std::vector<std::string>>("--address", add_addresses,
                                                        "Address of the service; may be given several times, best "
                                                        "first")
          ->type_name("ADDRESS:PORT")
          ->expected(1)
          ->take_all();
  app.add_option_function<std::string>(
         "--port",
         [&what](const std::string& text) {
           const auto port = parse_udp_port(text);
           if (!port) throw CLI::ValidationError("--port", "invalid value '" + text + "': expected 1 to 65535");
           // Both, so that hosts which have only IPv6 find the service, too, and others reach it by IPv4.
           what.endpoints = {artillery::endpoint::v4(0, 0, 0, 0, *port), artillery::endpoint::v6({}, *port)};
         },
         "Port of the service, at the addresses of this machine; takes the place of --address")
      ->type_name("PORT")
      ->excludes(address);
  app.add_option_function<std::vector<std::string>>(
         "--txt",
         [&what](const std::vector<std::string>& texts) {
           require_one_value_per_key("--txt", texts);
           for (const std::string& text : texts) {
             const std::size_t equals = std::min(text.find('='), text.size());
             what.txt.push_back({text.substr(0, equals), text.substr(std::min(equals + 1, text.size()))});
           }
         },
         "Attribute of the service; may be given several times")
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->take_all();
  const auto parse_load = [](const std::string& text) {
    const auto load = parse_number(text);
    return load && *load <= 255 ? std::optional{static_cast<std::uint8_t>(*load)} : std::nullopt;
  };
  add_parsed_option(app, "--load", what.load, parse_load, "0 to 255",
                    "Load of the service, from 0 (idle) to 255; `artillery seek` prefers a low one")
      ->type_name("N")
      ->default_str("0");
  const auto parse_ttl = [](const std::string& text) {
    const auto ttl = parse_duration(text);
    return ttl && *ttl >= discovery::service::ttl_min && *ttl <= discovery::service::ttl_max ? ttl : std::nullopt;
  };
  add_parsed_option(app, "--ttl", what.ttl, parse_ttl, "1s to 1h, such as 10s, 5m",
                    "How long others list the service after this machine has failed; by default about 36 s")
      ->type_name("DURATION");
}

void add_announce(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<announce_options>();
  CLI::App* announce = app.add_subcommand("announce", "Announce a service until the command is interrupted");
  announce->footer(
      R"(Prints the instance id of the service. After SIGINT, SIGTERM or SIGHUP, withdraws the service and ends with 0. A second
signal ends the command at once. Needs no agent.

With COMMAND, runs that program, announces the service while the program runs, and ends with its exit code.

)" + provider_help() +
      R"(

Examples:
  artillery announce printer --port 631 --name "Third floor"
  artillery announce db --address 10.0.0.5:5432 --txt role=primary --load 20
  artillery announce web --port 8000 -- python3 -m http.server 8000)");
  announce->add_option("TYPE", options->what.type, "Type of the service, such as printer")
      ->type_name("TEXT")
      ->required();
  CLI::Option* program = add_words(*announce, "COMMAND", "Program to run, and its arguments; write -- before it");
  add_service_options(*announce, options->what);
  add_discovery_options(*announce, options->common, "--discovery-port");
  announce->callback([options, program, &chosen] {
    options->command = program->results();
    discovery::service& what = options->what;
    if (!can_announce(options->common.providers))
      throw CLI::ValidationError("--provider",
                                 "the provider dns only finds services. To make this one known, enter its "
                                 "address at your name server, or name another provider");
    (void)parse_type(what.type);
    if (what.name.empty()) what.name = host_name().substr(0, discovery::service::name_max);
    if (what.protocol.empty()) what.protocol = "tcp";
    if (what.endpoints.empty())
      throw CLI::ValidationError("--port", "give the port of the service, or its address with --address ADDRESS:PORT");
    if (const std::string problem = what.validate(); !problem.empty())
      throw CLI::ValidationError("the service cannot be announced", problem);
    chosen = *options;
  });
}

void add_seek(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<seek_options>();
  CLI::App* seek = app.add_subcommand("seek", "Find one service, and print its address");
  seek->footer(
      R"(Prints the address as HOST:PORT. If several services answer, prefers the one with the lowest load. Needs no agent.

)" + provider_help() +
      R"(

Examples:
  artillery seek printer
  server=$(artillery seek db --timeout 10s) && psql "postgresql://$server/shop"
  artillery seek db -o json)");
  seek->add_option("TYPE", options->type, "Type of the service")->type_name("TEXT")->required();
  const auto parse_timeout = [](const std::string& text) {
    const auto time = parse_duration(text);
    const bool is_allowed = time && *time >= std::chrono::milliseconds{1} && *time <= std::chrono::hours{1};
    return is_allowed ? time : std::nullopt;
  };
  add_parsed_option(*seek, "--timeout", options->timeout, parse_timeout, "1ms to 1h, such as 500ms, 2s, 1m",
                    "How long to look for a service; exit code 4 if there is none")
      ->type_name("DURATION")
      ->default_str(to_text(options->timeout));
  seek->add_flag("--all-addresses", options->all_addresses,
                 "Print all addresses of the service, a line for each, best first");
  add_discovery_options(*seek, options->common, "--discovery-port,--port");
  seek->callback([options, &chosen] {
    (void)parse_type(options->type);
    chosen = *options;
  });
}

/// Lets each option take one value each time that it is given. Otherwise an option that may be given several times
/// takes the words after it, so that `--txt a=b -- program` has no program.
void take_one_value_each(CLI::App& command) {
  for (CLI::Option* option : command.get_options())
    if (option->nonpositional()) option->allow_extra_args(false);
}

}  // namespace

CLI::Option* add_provider_option(CLI::App& app, std::vector<provider_choice>& providers) {
  const auto take = [&providers](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      std::string problem;
      auto choice = parse_provider(text, problem);
      if (!choice) throw CLI::ValidationError("--provider", problem);
      providers.push_back(std::move(*choice));
    }
  };
  return app
      .add_option_function<std::vector<std::string>>(
          "--provider", take,
          "Use only this way to find and announce services, instead of links; may be given several times")
      ->type_name(provider_forms())
      ->expected(1)
      ->take_all();
}

CLI::Option* add_remote_link_option(CLI::App& app, std::vector<artillery::endpoint>& links) {
  const auto take = [&links](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const auto at = parse_address(text);
      if (!at)
        throw CLI::ValidationError("--remote-link", "invalid address '" + text +
                                                        "': expected a numeric address with or without a port, such as "
                                                        "10.0.0.5");
      links.push_back(*at);
    }
  };
  return app
      .add_option_function<std::vector<std::string>>(
          "--remote-link", take,
          "Address of a machine that broadcasts do not reach, for example over a VPN: discovery also sends to it. "
          "That machine needs this one's address, too; may be given several times")
      ->type_name("ADDRESS[:PORT]")
      ->expected(1)
      ->take_all();
}

void add_discovery_commands(CLI::App& app, std::optional<command>& chosen) {
  add_discover(app, chosen);
  add_announce(app, chosen);
  add_seek(app, chosen);
  for (const char* name : {"discover", "announce", "seek"}) take_one_value_each(*app.get_subcommand(name));
}

}  // namespace tool

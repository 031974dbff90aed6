#include "command_line/network_options.hpp"

#include "artillery/discovery/types.hpp"
#include "command_line/shared_options.hpp"
#include "network/local_address.hpp"

namespace tool {

std::optional<std::uint16_t> parse_port(const std::string& text) {
  return number_between<std::uint16_t>(1)(text);
}

std::string parse_type(const std::string& text) {
  if (const std::string problem = artillery::discovery::validate_type(text); !problem.empty())
    throw CLI::ValidationError("TYPE", "invalid type '" + text + "': " + problem);
  return text;
}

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
          "Address of a host that broadcasts do not reach, for example over a VPN: discovery also sends to it. "
          "That host needs this one's address, too; may be given several times")
      ->type_name("ADDRESS[:PORT]")
      ->expected(1)
      ->take_all();
}

CLI::Option* add_key_option(CLI::App& app, std::string& file) {
  return app
      .add_option("--key", file,
                  "File with the cluster key, made by `artillery key generate`: everything is encrypted, and only "
                  "those who have the key can take part")
      ->type_name("FILE")
      ->check([](const std::string& path) {
        return std::string{path.empty() ? "expected the path of a key file: without it, nothing would be encrypted"
                                        : ""};
      });
}

void add_discovery_options(CLI::App& app, discovery_options& options, const std::string& port_names) {
  const auto parse_cluster = text_up_to(artillery::discovery::config::cluster_max);
  add_parsed_option(app, "--cluster", options.cluster, parse_cluster, "1 to 255 bytes",
                    "Name of the cluster; only services of the same cluster are found")
      ->envname("ARTILLERY_CLUSTER")
      ->type_name("TEXT")
      ->default_str(options.cluster);
  add_parsed_option(app, port_names, options.port, parse_port, "1 to 65535",
                    "UDP port for discovery by broadcast, the same on all hosts")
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

void take_one_value_each(CLI::App& app) {
  for (CLI::Option* option : app.get_options())
    if (option->nonpositional()) option->allow_extra_args(false);
}

}  // namespace tool

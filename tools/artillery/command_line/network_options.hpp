#pragma once

#include <CLI/App.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/endpoint.hpp"
#include "network/discovery_options.hpp"
#include "network/providers.hpp"

namespace tool {

/// Parses a port from 1 to 65535.
[[nodiscard]] std::optional<std::uint16_t> parse_port(const std::string& text);
/// Returns `text` if it is a valid type of services. Otherwise throws `CLI::ValidationError`.
[[nodiscard]] std::string parse_type(const std::string& text);

/// Adds --provider NAME[:ARGUMENT], which may be given several times.
CLI::Option* add_provider_option(CLI::App& app, std::vector<provider_choice>& providers);
/// Adds --remote-link ADDRESS[:PORT], which may be given several times.
CLI::Option* add_remote_link_option(CLI::App& app, std::vector<artillery::endpoint>& links);
/// Adds --key FILE, for commands that use the network by themselves.
CLI::Option* add_key_option(CLI::App& app, std::string& file);
/// Adds the options of a command that finds or announces services without an agent.
void add_discovery_options(CLI::App& app, discovery_options& options, const std::string& port_names);

/// Lets each option take one value each time that it is given. Otherwise an option that may be given several times
/// takes the words after it, so that `--txt a=b -- program` has no program.
void take_one_value_each(CLI::App& app);

}  // namespace tool

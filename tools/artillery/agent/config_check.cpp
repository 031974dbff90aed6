#include <nlohmann/json.hpp>
#include <string>

#include "agent/agent.hpp"
#include "agent/configuration.hpp"
#include "agent/data_layout.hpp"
#include "config/agent_file.hpp"
#include "network/local_address.hpp"
#include "node/zone_tag.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

exit_code run(const config_check_options& options) {
  agent_options read = config::read_agent_options(options.file, options.words);
  if (const std::string option = agent::option_without_directory(read); !option.empty()) {
    output::print_message("warning: " + option + " needs --dir, which the file does not set. The systemd service does");
    read.directory = options.file + ".no-directory";  // so that the other settings are checked
  }
  agent::check_file(read, nullptr);
  for (const std::string& name : {read.bind_interface, read.advertise_interface}) {
    if (!name.empty() && !is_interface(name))
      output::print_message("warning: '" + name +
                            "' is neither a numeric address nor a network interface of this host (" +
                            interface_names() + "). The agent would wait for such an interface");
  }
  if (const std::string doubt = artillery::detail::misspelled_zone(read.tags); !doubt.empty())
    output::print_message("warning: " + doubt);
  nlohmann::json settings = nlohmann::json::object();
  output::listing shown;
  for (const auto& [name, line] : read.config.lines) {
    settings[name] = read.config.values.at(name);
    for (const std::string& value : read.config.values.at(name)) shown.add(config::manual_name_of(name), value);
  }
  for (const std::string& name : read.config.overridden)
    shown.add(config::manual_name_of(name), "(overridden by the command line)");
  output::print(options.format, {{"valid", true}, {"settings", settings}, {"overridden", read.config.overridden}},
                output::printable(options.file) + " is valid\n" + shown.text());
  return exit_code::done;
}

}  // namespace tool

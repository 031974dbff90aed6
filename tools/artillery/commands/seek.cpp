#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "commands/commands.hpp"
#include "commands/discovery_run.hpp"
#include "discovery_json.hpp"
#include "notation.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

using artillery::discovery::service;

std::string absence(const seek_options& options, const discovery_run& run) {
  const std::string others = run.possible_causes();
  return "no service of the type " + options.type + " answered within " + to_text(options.timeout) + ' ' + run.where() +
         (others.empty() ? "" : ". " + others);
}

std::string addresses_text(const service& found, bool all) {
  std::string text;
  for (const artillery::endpoint& at : found.endpoints) {
    if (text.empty() || all) text += artillery::to_string(at) + '\n';
  }
  return text;
}

}  // namespace

exit_code run(const seek_options& options) {
  discovery_run discovery{options.common};
  std::optional<service> found;
  discovery.beacon().async_seek(options.type, options.timeout, [&](std::error_code error, service answer) {
    if (error && error != artillery::errc::timed_out) return;  // the beacon has failed, and its run says why
    if (!error) found = std::move(answer);
    discovery.end(exit_code::done);
  });
  const exit_code result = discovery.run();
  if (!found) throw failure{exit_code::timed_out, absence(options, discovery)};
  output::print(options.common.format, service_json(*found, {}), addresses_text(*found, options.all_addresses));
  return result;
}

}  // namespace tool

// Measures discovery between hosts on one link, which are network namespaces: how soon a published service is seen,
// without and with loss, how many goodbyes are missed, what idle hosts send, and how soon a service is sought and
// found. With --peers, the same for Avahi and python-zeroconf.
//
//   ./dev bench discovery --peers [--ipv6] [--only publish,loss,idle,seek] [--services 200] [--rounds 3] [--seeks 50]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <stdexcept>
#include <string>

#include "figures.hpp"
#include "measure_and_print.hpp"
#include "own_network.hpp"
#include "package_version.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"
#include "trials.hpp"

namespace {

using namespace peers::discovery;

void measure_all(results::run& run, const settings& wanted) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty())
    throw std::runtime_error{"network namespaces need " + missing};
  for (const product of : wanted.products) {
    for (const std::string& word : command_of(of, "", "", "")) {
      if (word.empty() || ::access(word.c_str(), F_OK) == 0) continue;
      throw std::runtime_error{word + " does not exist; './dev bench discovery --peers' builds it"};
    }
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  trials trials{wanted, scratch.path(), interrupt.number()};
  trials.run();
  run.rows = rows_of(trials.samples());
  // Avahi's daemon is only unpacked. Its client library is installed, and comes from the same source package.
  peers::record_package_version(run, to_string(product::avahi), "libavahi-client3");
  peers::record_package_version(run, to_string(product::zeroconf), "python3-zeroconf");
}

}  // namespace

int main(int count, char** words) {
  settings wanted;
  bool with_peers = false;
  CLI::App app{"Measures discovery between hosts on one link. Needs root.", "bench_discovery"};
  app.add_flag("--peers", with_peers, "Also measure Avahi and python-zeroconf");
  app.add_option("--services", wanted.services, "Services published without loss")->check(CLI::Range(1, 10'000));
  app.add_option("--rounds", wanted.rounds, "Rounds of services published with loss")->check(CLI::Range(1, 1'000));
  app.add_option("--seeks", wanted.seeks, "New nodes that seek a service")->check(CLI::Range(1, 10'000));
  app.add_option("--only", wanted.only, "Only these measures")->delimiter(',')->check(CLI::IsMember(trials::groups()));
  app.add_flag("--ipv6", wanted.ipv6, "Give the hosts IPv6 addresses besides those of IPv4");
  try {
    app.parse(count, words);
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  }
  wanted.products = {product::ours, product::floor};
  if (with_peers) wanted.products.assign(all_products.begin(), all_products.end());
  auto run = results::start_run("discovery", {{"services", std::to_string(wanted.services)},
                                              {"file_system", "not used"},
                                              {"addresses", wanted.ipv6 ? "IPv4 and IPv6" : "IPv4"}});
  const auto runs = [&](const char* group) { return wanted.only.empty() || std::ranges::contains(wanted.only, group); };
  if (runs("loss")) run.context.settings["rounds_with_loss"] = std::to_string(wanted.rounds);
  if (runs("seek")) run.context.settings["seeks"] = std::to_string(wanted.seeks);
  return bench::measure_and_print(run, [&] { measure_all(run, wanted); });
}

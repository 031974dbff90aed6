// Measures discovery between hosts on one link, which are network namespaces: how soon a published service is seen,
// without and with loss, how many goodbyes are missed, what idle hosts send, and how soon a service is sought and
// found. With --peers, the same for Avahi and python-zeroconf.
//
//   ./dev bench discovery --peers [--quick] [--ipv6] [--only publish,loss,idle,seek] [-o table|json]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "bench_row.hpp"
#include "figures.hpp"
#include "own_network.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"
#include "trials.hpp"

namespace {

using namespace peers::discovery;

int run(const settings& wanted, const std::string& format) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_discovery: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  for (const product of : wanted.products) {
    for (const std::string& word : command_of(of, "", "", "")) {
      if (word.empty() || ::access(word.c_str(), F_OK) == 0) continue;
      std::fprintf(stderr, "bench_discovery: %s does not exist; './dev bench discovery --peers' builds it\n",
                   word.c_str());
      return 1;
    }
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  trials trials{wanted, scratch.path(), interrupt.number()};
  trials.run();
  const auto rows = rows_of(trials.samples());
  if (format == "json") {
    std::printf("%s\n", bench::to_json(rows).dump(2).c_str());
  } else {
    std::printf("%s%s", bench::to_table(rows).c_str(), bench::to_percentile_table(rows).c_str());
  }
  return bench::tell_missed(rows) ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  settings wanted;
  bool with_peers = false;
  bool quick = false;
  std::string format = "table";
  CLI::App app{"Measures discovery between hosts on one link. Needs root.", "bench_discovery"};
  app.add_flag("--peers", with_peers, "Also measure Avahi and python-zeroconf");
  app.add_flag("--quick", quick, "Take fewer measurements, and none of idle hosts");
  app.add_option("--only", wanted.only, "Only these measures")->delimiter(',')->check(CLI::IsMember(trials::groups()));
  app.add_flag("--ipv6", wanted.ipv6, "Give the hosts IPv6 addresses besides those of IPv4");
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  CLI11_PARSE(app, count, words);
  wanted.products = {product::ours, product::floor};
  if (with_peers) wanted.products.assign(all_products.begin(), all_products.end());
  if (quick) {
    wanted.services = 50;
    wanted.rounds = 1;
    wanted.seeks = 10;
    if (wanted.only.empty()) wanted.only = {"publish", "loss", "seek"};
  }
  try {
    return run(wanted, format);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_discovery: %s\n", failed.what());
    return 1;
  }
}

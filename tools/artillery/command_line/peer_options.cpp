#include "command_line/peer_options.hpp"

#include <string>

#include "bench/peers/peer_url.hpp"
#include "bench/workload.hpp"
#include "command_line/parsed_option.hpp"

namespace tool {

void add_peer_options(CLI::App& app, bench::peer_options& options) {
  const auto take_url = [&options](const std::string& text) {
    (void)bench::parse_peer_url(text);
    options.address = text;
  };
  CLI::Option* target = app.add_option_function<std::string>(
      "--target", take_url,
      "Measure another system: redis://HOST:PORT, valkey://HOST:PORT or etcd://HOST:PORT[,HOST:PORT...]");
  target->type_name("URL");
  add_parsed_option(
      app, "--redis-wait", options.wait,
      [](const std::string& text) { return bench::find_named<bench::redis_wait>(bench::redis_wait_names, text); },
      "auto, none, replicas or fsync",
      "What a write to Valkey or Redis waits for: only the primary, all replicas (WAIT), or fsync on all (WAITAOF)")
      ->type_name("auto|none|replicas|fsync")
      ->default_str("auto")
      ->needs(target);
  app.add_flag("--allow-eviction", options.allows_eviction,
               "Measure a Valkey or Redis that evicts keys when it is full, also those of other clients")
      ->needs(target);
}

}  // namespace tool

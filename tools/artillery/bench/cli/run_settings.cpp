#include "bench/cli/run_settings.hpp"

#include <nlohmann/json.hpp>

#include "bench/cli/ycsb_workload.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"

namespace tool::bench {

namespace {

bool has_one_value_size(const bench_options& wanted) {
  return wanted.record.field_length.spread == length_distribution::constant;
}

/// Returns the options as texts, without those for which `properties_of` is more exact.
std::map<std::string, std::string> option_texts(const bench_options& wanted) {
  const nlohmann::json options = options_report(wanted);
  std::map<std::string, std::string> texts;
  for (const auto& each : options.items()) texts[each.key()] = output::field_text(options, each.key().c_str());
  if (wanted.mix.follows_ycsb) texts.erase("workload");
  if (!has_one_value_size(wanted)) texts.erase("value-size");
  return texts;
}

}  // namespace

nlohmann::json options_report(const bench_options& wanted) {
  nlohmann::json options{{"workload", shares_text(wanted.mix)},
                         {"distribution", distribution_names.at(static_cast<std::size_t>(wanted.mix.spread))},
                         {"objects", wanted.objects},
                         {"value-size", wanted.record.value_size_max()},
                         {"clients", wanted.clients},
                         {"depth", wanted.depth},
                         {"consistency", to_text(wanted.consistency)},
                         {"seed", wanted.seed},
                         {"timeout", to_text(wanted.common.timeout)}};
  if (wanted.peer.address.empty()) options["read-at"] = read_place_names.at(static_cast<std::size_t>(wanted.read_at));
  if (wanted.threads != 1) options["threads"] = wanted.threads;
  if (wanted.length) options["duration"] = to_text(*wanted.length);
  if (wanted.operations) options["operations"] = *wanted.operations;
  if (wanted.warmup.count() != 0) options["warmup"] = to_text(wanted.warmup);
  std::string rates;
  for (const std::uint64_t each : wanted.rates) rates += (rates.empty() ? "" : ",") + std::to_string(each);
  if (!rates.empty()) options["rate"] = rates;
  return options;
}

std::string repeating_command(const bench_options& wanted) {
  std::string line = "artillery bench";
  for (const auto& each : option_texts(wanted)) line += " --" + each.first + ' ' + each.second;
  if (wanted.mix.follows_ycsb) {
    for (const auto& each : properties_of(wanted.mix, wanted.record)) line += " -p " + each.first + '=' + each.second;
  }
  if (wanted.keeps_objects) line += " --no-delete";
  if (!wanted.key_file.empty()) line += " --key FILE";
  return wanted.peer.address.empty() ? line : line + peer_arguments(wanted.peer);
}

std::map<std::string, std::string> comparable_settings(const bench_options& wanted) {
  std::map<std::string, std::string> settings = option_texts(wanted);
  for (const char* each : {"rate", "read-at", "seed", "timeout"}) settings.erase(each);
  if (wanted.mix.follows_ycsb) settings.merge(properties_of(wanted.mix, wanted.record));
  return settings;
}

std::string load_title(const bench_options& wanted) {
  const bool is_scrambled = wanted.mix.follows_ycsb && wanted.mix.spread == distribution::zipfian;
  return shares_text(wanted.mix) + (is_scrambled ? "; scrambled " : "; ") +
         std::string{distribution_names.at(static_cast<std::size_t>(wanted.mix.spread))} + "; " +
         std::to_string(wanted.objects) + " objects of " + (has_one_value_size(wanted) ? "" : "up to ") +
         std::to_string(wanted.record.value_size_max()) + " bytes; " + std::to_string(wanted.clients) +
         (wanted.clients == 1 ? " client" : " clients") + " with pipeline depth " + std::to_string(wanted.depth);
}

}  // namespace tool::bench

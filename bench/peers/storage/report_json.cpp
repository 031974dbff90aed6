#include "report_json.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "run_facts.hpp"

namespace peers::storage {
namespace {

nlohmann::json rounds_json(const side& of) {
  nlohmann::json all = nlohmann::json::array();
  for (const measurement& each : of.rounds) {
    nlohmann::json made;
    made["operations"] = static_cast<std::size_t>(each.operations);
    made["per_second"] = each.per_second;
    for (const auto& [name, figure] :
         {std::pair{"p50_us", each.median}, std::pair{"p99_us", each.slowest}, std::pair{"server_us", each.processor},
          std::pair{"load_share", each.load_share}, std::pair{"thread_share", each.thread_share},
          std::pair{"writes_per_second", each.writes_per_second}}) {
      if (figure > 0) made[name] = figure;
    }
    all.push_back(std::move(made));
  }
  return all;
}

nlohmann::json row_json(const comparison& one, std::size_t busy) {
  nlohmann::json made;
  made["measure"] = one.measure;
  made["unit"] = one.unit;
  made["ours"] = one.ours();
  made["beside"] = one.beside;
  made["theirs"] = one.theirs();
  made["ratio"] = one.ratio();
  made["met"] = one.met();
  if (one.wanted.least) made["at_least"] = *one.wanted.least;
  if (one.wanted.most) made["at_most"] = *one.wanted.most;
  if (const auto share = one.wanted_of_floor()) made["at_least_of_floor"] = *share;
  if (one.wanted.is_set()) {
    made["given_up"] = one.is_given_up();
    made["in_every_round"] = one.wanted.in_every_round;
  }
  made["samples"]["ours"] = bench::distribution_of(one.our_samples);
  made["samples"]["theirs"] = bench::distribution_of(one.their_samples);
  made["samples"]["ratio"] = bench::distribution_of(one.ratios());
  if (!one.floor_samples.empty()) {
    made["floor"] = one.floor();
    made["share_of_floor"] = one.share_of_floor();
    made["floor_ratio"] = one.floor_ratio();
    made["samples"]["floor"] = bench::distribution_of(one.floor_samples);
  }
  for (const side& each : one.source.sides) made["rounds"][each.name] = rounds_json(each);
  made["busy_threads"] = busy;
  made["other_programs"] = one.source.other_programs;
  bench::add_run_facts(made);
  return made;
}

}  // namespace

std::string json_text(const std::vector<comparison>& all, std::size_t busy) {
  nlohmann::json rows = nlohmann::json::array();
  for (const comparison& one : all) rows.push_back(row_json(one, busy));
  return rows.dump(2);
}

}  // namespace peers::storage

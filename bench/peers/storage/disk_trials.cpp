#include "disk_trials.hpp"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>

#include "bare_chain.hpp"
#include "data_directory.hpp"
#include "exit_code.hpp"
#include "process_usage.hpp"
#include "redis_writer.hpp"
#include "servers.hpp"

namespace peers::storage {

using namespace std::chrono_literals;
using artillery::clock;
using artillery::duration;
using artillery::time_point;

namespace {

constexpr const char* bare_sync = "append+sync";
constexpr const char* bare_with_one_thread = "bare chain, one thread";
constexpr const char* bare_with_two_threads = "bare chain, disk thread";

/// Answers by the tail save a message. With several writes in flight, the second connection costs more.
writer_maker fastest_clients(const bare_chain& of, const load& with) {
  return with.clients * with.depth == 1 ? of.clients_of_tail() : redis_writers(of.port(), {});
}

void add_durable_rows(std::vector<comparison>& to, const trial& found, const load& with, const std::string& redis) {
  const std::vector<double> floor = found.samples(found.faster(bare_with_one_thread, bare_with_two_threads));
  const auto row = [&](const std::string& name, const target& wanted) {
    return comparison{found.load, "/s", found.samples("ours"), name, found.samples(name), wanted, found, floor};
  };
  const target beside_etcd = with.clients * with.depth > 1 ? target{.least = 3} : target{};
  if (!found.samples("etcd").empty()) to.insert(to.end(), {row("etcd", beside_etcd), row(redis, {.least = 1})});
  add_row(to, row(bare_sync, {}), found.samples("other"));
}

/// The 99th percentiles of the latency in milliseconds, for each copy.
struct latencies_around_copies {
  std::vector<double> during;
  std::vector<double> before;
};

latencies_around_copies write_until_copied(const place& at, const program& build, std::size_t copies) {
  constexpr duration limit_for_each = 120s;
  const payload what{.keys = 100'000, .value_size = 1000};
  const artillery_servers chain{at, build, replicas, what};
  fill(chain.clients(), at.interrupt, what.keys);
  chain.wait_until_at_rest();
  latencies_around_copies found;
  latencies_around_copies writes;  // all of this round
  bool is_copying = false;
  time_point deadline = clock::now() + limit_for_each;
  const auto see = [&](time_point asked, time_point ended, std::size_t /*writes*/) {
    (is_copying ? writes.during : writes.before).push_back(1000 * seconds(ended - asked));
  };
  write_while(chain.clients(), {16, 1}, at.interrupt, see, [&] {
    if (clock::now() > deadline) throw tool::failure{tool::exit_code::failed, "no replica has copied its objects"};
    const bool was_copying = std::exchange(is_copying, chain.is_copying());
    // The replicas may copy one shortly after the other. That is one round, since few writes come between them.
    if (!was_copying || is_copying || writes.before.size() < 1000) return true;
    found.during.push_back(percentile(writes.during, 0.99));
    found.before.push_back(percentile(writes.before, 0.99));
    writes = {};
    deadline = clock::now() + limit_for_each;
    return found.during.size() < copies;
  });
  return found;
}

}  // namespace

std::vector<comparison> durable_writes(const place& at, const std::vector<load>& loads, turn_plan plan, beside others) {
  const payload what;
  std::vector<std::pair<std::string, std::unique_ptr<servers>>> products;
  for (const program& build : at.builds)
    products.emplace_back(build.name, std::make_unique<artillery_servers>(at, build, replicas, what));
  if (others == beside::peers) {
    products.emplace_back("etcd", std::make_unique<etcd_servers>(at, replicas, what));
    products.emplace_back(at.redis.name, std::make_unique<redis_servers>(at, replicas, what));
  }
  const bare_chain alone{at, "sync"};
  const bare_chain threaded{at, "thread"};
  plan.turn = 70ms;  // a sync can take milliseconds
  std::vector<comparison> rows;
  for (const load& with : loads) {
    std::vector<contender> all;
    for (const auto& [name, product] : products) all.push_back({name, product->clients(), product->processes()});
    all.push_back({bare_with_one_thread, fastest_clients(alone, with), alone.processes()});
    all.push_back({bare_with_two_threads, fastest_clients(threaded, with), threaded.processes()});
    all.push_back({.name = bare_sync, .by_itself = [&](duration length) {
                     return append_and_sync(at.directory, with.clients * with.depth, what.object_size(), length);
                   }});
    add_durable_rows(rows, take_turns("durable writes, " + with.text(), all, with, plan, at.interrupt), with,
                     at.redis.name);
  }
  return rows;
}

std::vector<comparison> restarts(const place& at, std::size_t objects, std::size_t rounds, beside others) {
  const payload what{.keys = objects};
  std::vector<std::unique_ptr<restartable_servers>> products;
  trial found{"objects loaded at a restart"};
  for (const program& build : at.builds) {
    products.push_back(std::make_unique<artillery_servers>(at, build, 1, what));
    found.sides.push_back({build.name});
  }
  if (others == beside::peers) {
    products.push_back(std::make_unique<redis_servers>(at, 1, what));
    found.sides.push_back({at.redis.name});
  }
  for (const auto& each : products) {
    fill(each->clients(), at.interrupt, objects);
    each->wait_until_at_rest();
  }
  const other_programs disturbance;
  const auto count = static_cast<double>(objects);
  for (std::size_t round = 0; round < rounds; ++round) {
    for (std::size_t i = 0; i < products.size(); ++i) {
      found.sides[i].rounds.push_back({.operations = count, .per_second = count / seconds(products[i]->restart())});
      products[i]->wait_until_at_rest();
    }
  }
  found.other_programs = disturbance.share();
  comparison row{found.load, "/s", found.samples("ours"), "a million", {1e6}, {}, found};
  if (others == beside::peers) {
    row.beside = at.redis.name;
    row.their_samples = found.samples(at.redis.name);
  }
  std::vector<comparison> rows;
  add_row(rows, row, found.samples("other"));
  return rows;
}

std::vector<comparison> writes_during_copies(const place& at, std::size_t rounds) {
  std::vector<comparison> rows;
  for (const program& build : at.builds) {
    const other_programs disturbance;
    const latencies_around_copies found = write_until_copied(at, build, rounds);
    const bool is_ours = &build == &at.builds.front();
    rows.push_back({std::string{"99 % of writes during a checkpoint"} + (is_ours ? "" : ", other build"), "ms",
                    found.during, "other times", found.before,
                    is_ours ? target{.most = 3, .in_every_round = true} : target{},
                    trial{.other_programs = disturbance.share()}});
  }
  return rows;
}

std::vector<comparison> growth(const place& at, std::size_t overwrites) {
  constexpr std::size_t steps = 10;
  constexpr double mebibyte = 1 << 20;
  constexpr double fixed_disk = 128;  // MiB
  const payload what{.keys = 5000};
  const artillery_servers chain{at, at.builds.front(), replicas, what};
  double first_memory = 0;
  double most_disk = 0;
  double memory = 0;
  for (std::size_t step = 1; step <= steps; ++step) {
    fill(chain.clients(), at.interrupt, overwrites / steps);
    double disk = 0;
    memory = 0;
    for (const pid_t each : chain.processes()) memory = std::max(memory, demo::usage_of(each).own_mebibytes);
    for (const std::string& each : chain.directories())
      disk = std::max(disk, static_cast<double>(size_of(each)) / mebibyte);
    if (step == 2) first_memory = memory;
    most_disk = std::max(most_disk, disk);
    std::fprintf(stderr, "growth: %zu writes, a process has up to %.1f MiB of memory and %.1f MiB on disk\n",
                 step * (overwrites / steps), memory, disk);
  }
  const double live = static_cast<double>(what.keys * what.object_size()) / mebibyte;
  return {{"memory of a process after all overwrites", "MiB", {memory}, "after a fifth", {first_memory}, {.most = 1.1}},
          {"disk use of a replica", "MiB", {most_disk}, "allowed", {2.5 * live + fixed_disk}, {.most = 1.0}}};
}

}  // namespace peers::storage

#include "targets.hpp"

#include <chrono>
#include <deque>
#include <optional>

#include "artillery_clients.hpp"
#include "bare_chain.hpp"
#include "bare_relay.hpp"
#include "chain_servers.hpp"
#include "constant_servers.hpp"
#include "disk_trials.hpp"
#include "process_usage.hpp"
#include "redis_clients.hpp"
#include "redis_writer.hpp"

namespace peers::replication {
namespace {

using storage::comparison;
using storage::payload;
using storage::place;
using storage::redis_writers;
using rows = std::vector<comparison>;

constexpr storage::load one_deep_client{1, 64};
constexpr std::size_t other_replicas = storage::replicas - 1;

// A side has the name of its build, and one of these.
constexpr const char* own_client = ", own client";
constexpr const char* shared_client = ", shared client";
constexpr const char* redis_port = ", Redis port";

/// One chain of each build, and the contenders that take turns with them.
class contest {
public:
  explicit contest(const place& at) : at_{at} {
    for (const storage::program& build : at.builds) {
      const chain_servers& chain = chains_.emplace_back(at, build, storage::replicas);
      storage::fill(redis_writers(chain.all().ports.front(), {}), at.interrupt, payload{}.keys);
    }
  }

  /// Starts the peer, with the same objects. This also waits until its replicas are connected.
  const storage::redis_servers& start_peer() {
    const storage::redis_servers& made = peer_.emplace(at_, storage::replicas, payload{}, /*is_durable=*/false);
    storage::fill(made.clients(), at_.interrupt, payload{}.keys);
    return made;
  }

  void add(const storage::contender& another) { contenders_.push_back(another); }
  /// Adds a contender for each build. `clients_of` gets its chain.
  template <class Clients>
  void add_builds(const std::string& way, Clients clients_of) {
    for (const chain_servers& chain : chains_) add({chain.cluster() + way, clients_of(chain), chain.all().processes});
  }

  void run(const std::string& name, const storage::load& with, const storage::turn_plan& plan) {
    found_ = take_turns(name, contenders_, with, plan, at_.interrupt);
  }

  /// Adds the row of our rate with this way of access. `floor` may be empty.
  void compare(const std::string& way, const std::string& beside, const std::string& floor,
               const storage::target& wanted) {
    add_row(rows_,
            {found_.load + way, "/s", found_.samples("ours" + way), beside, found_.samples(beside), wanted, found_,
             found_.samples(floor)},
            found_.samples("other" + way));
  }
  /// Likewise for the processor time of all servers.
  void compare_server_times(const std::string& way, const std::string& beside, const std::string& floor,
                            const storage::target& wanted) {
    const auto times = [this](const std::string& of) { return found_.samples(of, &storage::measurement::processor); };
    add_row(
        rows_,
        {found_.load + ": server time", "us", times("ours" + way), beside, times(beside), wanted, found_, times(floor)},
        times("other" + way));
  }

  [[nodiscard]] const storage::trial& found() const noexcept { return found_; }
  [[nodiscard]] const rows& results() const noexcept { return rows_; }

private:
  const place& at_;
  std::deque<chain_servers> chains_;
  std::optional<storage::redis_servers> peer_;
  std::vector<storage::contender> contenders_;
  storage::trial found_;
  rows rows_;
};

auto own_writers(const payload& what = {}) {
  return [what](const chain_servers& of) { return storage::artillery_writers(of.cluster(), of.replicas(), what); };
}

auto own_readers(storage::client_use use) {
  return [use](const chain_servers& of) { return storage::artillery_readers(of.cluster(), of.replicas(), use); };
}

auto writers_at_head(std::optional<std::size_t> waits_for, const payload& what = {}) {
  return [waits_for, what](const chain_servers& of) { return redis_writers(of.all().ports.front(), waits_for, what); };
}

rows writes_held_by_all(const place& at, const settings& wanted, std::size_t clients) {
  contest all{at};
  const storage::redis_servers& peer = all.start_peer();
  const storage::bare_chain bare{at, "memory"};
  all.add_builds(own_client, own_writers());
  all.add_builds(redis_port, writers_at_head(other_replicas));
  all.add({at.redis.name, peer.clients(), peer.processes()});
  all.add({"bare chain, tail answers", bare.clients_of_tail(), bare.processes()});
  all.add({"bare chain", redis_writers(bare.port(), other_replicas), bare.processes()});
  const storage::load with{clients};
  all.run("writes, " + with.text(), with, wanted.plan);
  all.compare(own_client, at.redis.name, all.found().faster("bare chain, tail answers", "bare chain"),
              clients == 1 ? storage::target{.least = 1.0} : storage::target{});
  all.compare(redis_port, at.redis.name, "bare chain", {});
  return all.results();
}

rows deep_writes(const place& at, const settings& wanted) {
  contest all{at};
  const storage::redis_servers& peer = all.start_peer();
  const storage::bare_chain bare{at, "memory"};
  const std::string without_wait = at.redis.name + ", no WAIT";
  all.add_builds(redis_port, writers_at_head({}));
  all.add({without_wait, redis_writers(peer.port(), {}), peer.processes()});
  all.add({"bare chain", redis_writers(bare.port(), {}), bare.processes()});
  all.run("writes, 64 deep", one_deep_client, wanted.plan);
  all.compare_server_times(redis_port, without_wait, "bare chain", {.most = 1.0});
  all.compare(redis_port, without_wait, "bare chain", {.least = 0.8});
  return all.results();
}

rows strong_reads(const place& at, const settings& wanted, const storage::load& with) {
  constexpr const char* floor = "constant server";
  const bool is_deep = with.depth > 1;
  contest all{at};
  const storage::redis_servers& peer = all.start_peer();
  const constant_servers constant{at, 1};
  all.add_builds(redis_port, [](const chain_servers& of) { return readers_at(of.all().head().ports); });
  if (!is_deep) all.add_builds(own_client, own_readers(storage::client_use::separate));
  if (with.clients > 1) all.add_builds(shared_client, own_readers(storage::client_use::shared));
  all.add({at.redis.name, readers_at({peer.port()}), peer.processes()});
  all.add({floor, readers_at(constant.all().ports), constant.all().processes});
  all.run("reads, " + (is_deep ? "64 deep" : with.text()), with, wanted.plan);
  if (is_deep) {
    all.compare(redis_port, at.redis.name, floor, {.least = 1.5});
  } else if (with.clients == 1) {
    all.compare(redis_port, at.redis.name, floor, {});
    all.compare(own_client, at.redis.name, floor, {.least = 0.85});
  } else {
    all.compare(redis_port, at.redis.name, floor, {.of_floor = 0.97});
    all.compare(own_client, at.redis.name, floor, {});
    all.compare(shared_client, at.redis.name, {}, {});
  }
  return all.results();
}

/// Returns the bytes beyond key and value for each object, at several numbers from half of `objects` on. Tables
/// double their size, so one number could favour either product.
std::vector<double> overheads_of(const place& at, std::uint16_t port, pid_t server, std::size_t objects) {
  constexpr std::size_t steps = 7;
  const auto resident_after = [&](const payload& what, std::size_t writes) {
    storage::fill(redis_writers(port, {}, what), at.interrupt, writes);
    storage::pause(at.interrupt, std::chrono::milliseconds{120});  // the peer tidies up every 100 ms
    return demo::usage_of(server).resident_mebibytes * (1 << 20);
  };
  // Buffers and queues of a fixed size do not count. Overwrites of a few objects fill them.
  constexpr payload few{.keys = 1000};
  const double before = resident_after(few, 200'000);
  std::vector<double> found;
  for (std::size_t step = 1, held = 0; step <= steps; ++step) {
    const std::size_t count = objects * (steps + step) / (2 * steps);
    const double resident = resident_after({.keys = count, .first = held}, count - held);
    found.push_back((resident - before) / static_cast<double>(count - few.keys) -
                    static_cast<double>(payload{}.object_size()));
    held = count;
  }
  return found;
}

rows memory_of_objects(const place& at, const settings& wanted) {
  const auto of_build = [&](const storage::program& build) {
    const chain_servers one{at, build, 1};
    return overheads_of(at, one.all().ports.front(), one.all().processes.front(), wanted.objects);
  };
  const storage::redis_servers peer{at, 1, {}, /*is_durable=*/false};
  rows found;
  add_row(found,
          {"memory beyond key and value",
           "B",
           of_build(at.builds.front()),
           at.redis.name,
           overheads_of(at, peer.port(), peer.processes().front(), wanted.objects),
           {.most = 1.0}},
          at.builds.size() > 1 ? of_build(at.builds.back()) : std::vector<double>{});
  return found;
}

rows writes_of_one_key(const place& at, const settings& wanted) {
  constexpr payload one_key{.keys = 1};
  const std::string many = ", many keys";
  contest all{at};
  all.add_builds(own_client, own_writers(one_key));
  all.add_builds(own_client + many, own_writers());
  all.add_builds(redis_port, writers_at_head({}, one_key));
  all.add_builds(redis_port + many, writers_at_head({}));
  all.run("64 writes of one key", one_deep_client, wanted.plan);
  for (const std::string way : {own_client, redis_port})
    all.compare(way, ("ours" + way).append(many), {}, {.least = 0.7});
  return all.results();
}

rows large_writes(const place& at, const settings& wanted) {
  static constexpr payload large{.keys = 16, .value_size = std::size_t{1} << 20U};
  static constexpr storage::load with{1, 4};
  contest all{at};
  all.add_builds(own_client, own_writers(large));
  all.add({.name = "bare relay", .by_itself = [](artillery::duration length) {
             return measure_relay(large.value_size, with.depth, length);
           }});
  storage::turn_plan plan = wanted.plan;
  plan.turn = std::chrono::milliseconds{140};  // a write takes milliseconds
  all.run("writes of 1 MiB", with, plan);
  all.compare(own_client, "bare relay", {}, {});
  return all.results();
}

}  // namespace

std::vector<target_row> target_rows() {
  const auto writes = [](std::size_t clients) {
    return [=](const place& at, const settings& wanted) { return writes_held_by_all(at, wanted, clients); };
  };
  const auto reads = [](storage::load with) {
    return [=](const place& at, const settings& wanted) { return strong_reads(at, wanted, with); };
  };
  const auto durable = [](const place& at, const settings& wanted) {
    return durable_writes(at, {one_deep_client}, wanted.plan, storage::beside::floors);
  };
  const auto restart = [](const place& at, const settings& wanted) {
    return restarts(at, wanted.objects, wanted.plan.rounds, storage::beside::peers);
  };
  const auto checkpoint = [](const place& at, const settings& wanted) {
    return writes_during_copies(at, wanted.plan.rounds);
  };
  return {{"writes1", writes(1)},        {"writes16", writes(16)},
          {"writes64", writes(64)},      {"deep-writes", deep_writes},
          {"reads1", reads({1})},        {"reads16", reads({16})},
          {"reads64", reads({64})},      {"deep-reads", reads(one_deep_client)},
          {"memory", memory_of_objects}, {"one-key", writes_of_one_key},
          {"durable", durable},          {"restart", restart},
          {"checkpoint", checkpoint},    {"large", large_writes}};
}

}  // namespace peers::replication

#include "worlds/membership/reader_run.hpp"

#include <array>

#include "worlds/membership/reader_world.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

class reader_run {
public:
  reader_run(std::uint64_t seed, const run_options& options)
      : options_{options}, random_{detail::random{seed}.fork("readers.run")}, members_{seed, draw_settings()} {
    members_.world().watch(options.watch);
  }

  void add_to(run_result& result) {
    for (int i = 0; i < 3; ++i) members_.add();
    if (random_.chance(1, 2)) members_.add(membership::messages_version_with_rounds - 1);
    await_members();
    members_.world().set_faults(draw_link_faults());
    for (int step = 0; step < 150; ++step) {
      act();
      const std::uint64_t pause_max = random_.chance(1, 4) ? 600'000 : 3'000;
      members_.world().run_for(std::chrono::microseconds{random_.below(pause_max)});
    }
    members_.world().set_faults({});
    members_.world().run_for(fault_length_max);
    members_.drain();
    await_members();
    check_stuck_reader();
    check_sleeping_peer();
    members_.drain();
    result.violations.insert(result.violations.end(), members_.violations().begin(), members_.violations().end());
    result.trace_hash ^= members_.world().trace_hash();
  }

private:
  static constexpr std::size_t size_max = 4'000;
  static constexpr std::chrono::milliseconds fault_length_max = 15s;

  membership::config draw_settings() {
    membership::config settings;
    settings.message_size_max = size_max + 8;
    settings.event_queue_max = random_.between(1, 24);
    settings.event_queue_bytes_max = random_.between(1, 10) * size_max;
    settings.messages_max = random_.between(2, 64);
    settings.messages_bytes_max = random_.between(2, 40) * size_max;
    return settings;
  }

  std::uint32_t draw_rate(fault_family family, std::uint32_t rate) {
    return random_.chance(1, 2) && options_.has(family) ? rate : 0;
  }
  link_faults draw_link_faults() {
    return {.loss = draw_rate(fault_family::loss, 100),
            .duplication = draw_rate(fault_family::duplication, 100),
            .reorder = draw_rate(fault_family::reorder, 200),
            .stream_reset = draw_rate(fault_family::reset, 20)};
  }

  void await_members() {
    if (!members_.run_until_joined()) members_.violate("the members do not find each other");
  }

  void act() {
    sim::world& world = members_.world();
    const host one = random_.below(world.hosts());
    const host other = (one + random_.between(1, world.hosts() - 1)) % world.hosts();
    const std::uint64_t choice = random_.below(100);
    const std::chrono::milliseconds length{random_.below(fault_length_max.count())};
    if (world.is_paused(one)) return;
    if (choice < 70) return send_some(one, other);
    if (choice < 80) return members_.set_pace(one, length / 100);
    if (choice < 85) return members_.set_pace(one, std::nullopt);
    if (choice < 94) return members_.subscribe(one, choice % 2 == 0);
    if (choice < 96 && options_.has(fault_family::clock)) return world.suspend(one, length);
    if (choice == 96 && options_.has(fault_family::restart)) return members_.restart(one);
    if (choice < 97 || !options_.has(fault_family::clog)) return;
    world.hold(one, other);
    world.schedule(world.now() + length, [&world, one, other] { world.release(one, other); });
  }

  void send_some(host from, host to) {
    constexpr std::array topics{"left", "right", reader_world::own_topic};
    std::uint64_t call = 0;
    for (auto left = random_.between(1, 16); left > 0; --left) {
      membership::send_options how{.timeout = random_.chance(1, 5) ? 300ms : 20s};
      how.wait_for_room = random_.chance(1, 2);
      const std::size_t limit = random_.chance(1, 3) ? size_max : 10;
      const std::size_t size = random_.below(limit);
      call = members_.send(from, to, topics.at(random_.below(topics.size())), size, how);
    }
    if (random_.chance(1, 4)) members_.cancel(from, to, call);
  }

  /// Sends to host 1 until a limit refuses a message. Returns the calls that were accepted.
  std::vector<std::uint64_t> flood() {
    std::vector<std::uint64_t> calls;
    for (;;) {
      const std::uint64_t call = members_.send(0, 1, "left", size_max, {.timeout = 1min});
      if (members_.result(call)) return calls;
      calls.push_back(call);
    }
  }

  void expect_confirmed(const std::vector<std::uint64_t>& calls, duration limit, const std::string& otherwise) {
    if (members_.await(calls, limit)[{}] != calls.size()) members_.violate(otherwise);
  }

  void check_stuck_reader() {
    members_.subscribe(1, true);
    members_.set_pace(1, std::nullopt);
    std::vector<std::uint64_t> waiting;
    for (int i = 0; i < 8; ++i) {
      for (const std::uint64_t call : flood()) waiting.push_back(call);
      members_.world().run_for(100ms);
    }
    expect_confirmed({members_.send(0, 1, reader_world::own_topic, size_max)}, 1s,
                     "a full queue blocks a subscription");
    expect_confirmed({members_.send(0, 2, "left", size_max)}, 1s, "a full queue blocks the messages to another member");
    members_.set_pace(1, 10ms);
    expect_confirmed(waiting, 10s, "messages still wait although their receiver reads again");
  }

  void check_sleeping_peer() {
    members_.world().suspend(1, 3s);
    flood();
    expect_confirmed({members_.send(0, 2, "left", size_max)}, 1s, "a sleeping member blocks the messages to another");
  }

  const run_options& options_;
  detail::random random_;
  reader_world members_;
};

}  // namespace

void add_reader_run(std::uint64_t seed, const run_options& options, run_result& result) {
  reader_run{seed, options}.add_to(result);
}

}  // namespace artillery::sim

#include "turns.hpp"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <csignal>
#include <deque>
#include <memory>
#include <utility>

#include "exit_code.hpp"
#include "servers.hpp"

namespace peers::storage {
namespace {

using artillery::clock;
using artillery::duration;
using artillery::time_point;

/// Stops processes, and lets them continue at the latest when it ends.
class stoppable {
public:
  explicit stoppable(std::vector<pid_t> processes) : processes_{std::move(processes)} {}
  stoppable(const stoppable&) = delete;
  stoppable& operator=(const stoppable&) = delete;
  ~stoppable() { signal(SIGCONT); }

  void signal(int number) const noexcept {
    for (const pid_t each : processes_) ::kill(each, number);
  }

private:
  std::vector<pid_t> processes_;
};

/// Sums over the turns of a round. Times are seconds.
struct tally {
  double operations = 0;  // after the beginnings of the turns
  double time = 0;
  double load_time = 0;
  std::vector<double> latencies;
  double all_operations = 0;  // in the whole turns
  double server_time = 0;

  [[nodiscard]] measurement figures() const {
    return {.operations = operations,
            .per_second = operations / time,
            .median = percentile(latencies, 0.5),
            .slowest = percentile(latencies, 0.99),
            .processor = microseconds_per_second * server_time / std::max(all_operations, 1.0),
            .load_share = load_time / time};
  }
};

/// The clients of one contender.
class turn_taker {
public:
  turn_taker(const contender& of, const load& wanted, const turn_plan& plan, int interrupt)
      : of_{of},
        plan_{plan},
        interrupt_{interrupt},
        stopped_{of.is_stopped_between ? of.servers : std::vector<pid_t>{}},
        clients_(of.by_itself ? 0 : wanted.clients) {
    for (auto& client : clients_) {
      client = of.clients(io_, [this, &client](time_point began, std::size_t writes) {
        operations_ += static_cast<double>(writes);
        // A request from an earlier turn has waited for this one.
        if (began >= counted_from_) sum_.latencies.push_back(microseconds_per_second * seconds(clock::now() - began));
        client->write(writes);
      });
    }
    for (auto& client : clients_) client->write(wanted.depth);
  }

  /// Takes turns until a request is answered.
  void start() {
    for (const time_point deadline = clock::now() + start_limit; sum_.operations == 0; take_turn()) {
      if (clock::now() > deadline) throw tool::failure{tool::exit_code::failed, of_.name + " does not answer"};
    }
  }

  void take_turn() {
    pause(interrupt_, {});
    if (!of_.by_itself) return run_clients();
    const measurement found = of_.by_itself(plan_.turn);
    sum_.operations += found.operations;
    sum_.time += found.operations / found.per_second;
  }

  [[nodiscard]] measurement end_round() { return std::exchange(sum_, {}).figures(); }

private:
  /// The rate leaves out the first eighth of a turn. It has the answers that have waited, and the caches are cold.
  void run_clients() {
    const double servers_before = processor_seconds(of_.servers);
    const time_point began = clock::now();
    counted_from_ = began + plan_.turn / 8;
    stopped_.signal(SIGCONT);
    sum_.all_operations += run_until(counted_from_);
    const time_point warm = clock::now();
    const double load_before = seconds_on(CLOCK_THREAD_CPUTIME_ID);
    const double operations = run_until(warm + plan_.turn - plan_.turn / 8);
    sum_.time += seconds(clock::now() - warm);
    sum_.load_time += seconds_on(CLOCK_THREAD_CPUTIME_ID) - load_before;
    sum_.operations += operations;
    sum_.all_operations += operations;
    stopped_.signal(SIGSTOP);
    if (plan_.lets_servers_finish) wait_for_servers();
    sum_.server_time += processor_seconds(of_.servers) - servers_before;
  }

  /// Returns the number of operations.
  double run_until(time_point end) {
    // `io_context::run_until` would read the clock twice for each handler.
    asio::steady_timer over{io_, end - clock::now()};
    over.async_wait([this](std::error_code) { io_.stop(); });
    io_.restart();
    io_.run();
    return std::exchange(operations_, 0);
  }

  /// Waits until the servers are nearly idle, for at most the time of four turns.
  void wait_for_servers() const {
    constexpr std::chrono::milliseconds step{5};  // the clock of a running process advances only every 4 ms
    constexpr double idle_share = 0.25;
    for (const time_point deadline = clock::now() + 4 * plan_.turn; clock::now() < deadline;) {
      const double before = processor_seconds(of_.servers);
      pause(interrupt_, step);
      if (processor_seconds(of_.servers) - before < idle_share * seconds(step)) return;
    }
  }

  const contender& of_;
  turn_plan plan_;
  int interrupt_;
  stoppable stopped_;
  asio::io_context io_{1};
  std::vector<std::unique_ptr<writer>> clients_;
  time_point counted_from_{};
  double operations_ = 0;
  tally sum_;
};

}  // namespace

trial take_turns(const std::string& name, const std::vector<contender>& contenders, const load& wanted,
                 const turn_plan& plan, int interrupt) {
  trial found{name};
  std::deque<turn_taker> all;
  for (const contender& each : contenders) {
    found.sides.push_back({each.name});
    all.emplace_back(each, wanted, plan, interrupt).start();
  }
  const auto take_one_turn_each = [&all] {
    for (turn_taker& each : all) each.take_turn();
  };
  for (const time_point warm = clock::now() + wanted.warm_up; clock::now() < warm;) take_one_turn_each();
  for (turn_taker& each : all) (void)each.end_round();
  const other_programs others;
  for (std::size_t round = 0; round < plan.rounds; ++round) {
    for (duration taken{}; taken < plan.round; taken += plan.turn) take_one_turn_each();
    for (std::size_t i = 0; i < all.size(); ++i) found.sides[i].rounds.push_back(all[i].end_round());
  }
  found.other_programs = others.share();
  return found;
}

}  // namespace peers::storage

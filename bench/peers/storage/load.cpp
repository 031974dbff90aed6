#include "load.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <deque>
#include <memory>
#include <random>

#include "processor_time.hpp"

namespace peers::storage {
namespace {

using artillery::clock;
using artillery::duration;
using artillery::time_point;

constexpr double microseconds_per_second = 1e6;
constexpr std::chrono::milliseconds poll_interval{5};  // the CPU clock of a running process advances only every 4 ms

/// Clients that replace each completed operation.
class closed_loop {
public:
  closed_loop(const client_maker& make, const load& with, const client::completed& observe)
      : clients_(make ? with.clients : 0) {
    for (auto& each : clients_) {
      each = make(io_, [observe, &each](time_point began, std::size_t count) {
        observe(began, count);
        each->send(count);
      });
    }
    for (auto& each : clients_) each->send(with.depth);
  }

  [[nodiscard]] asio::io_context& io() noexcept { return io_; }

  void run_for(duration length) {
    // `io_context::run_for` would read the clock twice for each handler.
    asio::steady_timer over{io_, length};
    over.async_wait([this](std::error_code) { io_.stop(); });
    io_.restart();
    io_.run();
  }

private:
  asio::io_context io_{1};
  std::vector<std::unique_ptr<client>> clients_;
};

/// Runs the clients of one contender, and sums up its turns.
class turn_taker {
public:
  /// Returns after the first reply.
  turn_taker(const place& at, contender& of, const load& with)
      : at_{at},
        of_{of},
        loop_{of.clients, {with.clients * of.load_factor, with.depth}, [this](time_point began, std::size_t count) {
                record(began, count);
              }} {
    if (of.measure_rate) return;
    if (of.background) {
      background_ = of.background(loop_.io(), [this](time_point, std::size_t count) {
        if (clock::now() >= counted_from_) sum_.background += static_cast<double>(count);
      });
      background_->send(1);
    }
    at.wait_until("a reply from " + of.row.system, [this] {
      loop_.run_for(poll_interval);
      return sum_.all_operations != 0;
    });
  }

  void warm_up(duration length) { loop_.run_for(length); }

  void begin_round() { sum_ = {.threads_before = thread_seconds(of_.processes)}; }

  void take_turn(duration length) {
    at_.pause({});
    if (!of_.measure_rate) return run_clients(length);
    sum_.operations += of_.measure_rate(length) * seconds(length);
    sum_.time += seconds(length);
  }

  void end_round() {
    of_.rounds.push_back({.per_second = sum_.operations / sum_.time,
                          .latencies = results::percentiles_of(sum_.latencies),
                          .server_time = microseconds_per_second * sum_.server_time / sum_.all_operations,
                          .generator_cpu = sum_.generator_time / sum_.time,
                          .generator_wait = sum_.generator_wait / sum_.time,
                          .busiest_thread = busiest_thread_percent(sum_.threads_before, thread_seconds(of_.processes)),
                          .background_per_second = sum_.background / sum_.time});
  }

private:
  /// Times are seconds.
  struct tally {
    thread_times threads_before = {};
    // In the counted parts of the turns:
    double operations = 0;
    double background = 0;
    double time = 0;
    double generator_time = 0;
    double generator_wait = 0;
    std::vector<double> latencies = {};
    // In the whole turns:
    double all_operations = 0;
    double server_time = 0;
  };

  void record(time_point began, std::size_t count) {
    sum_.all_operations += static_cast<double>(count);
    // A request from an earlier turn has waited for this one.
    if (began >= counted_from_) sum_.latencies.push_back(microseconds_per_second * seconds(clock::now() - began));
  }

  /// The first milliseconds do not count. They have the replies that have waited, and the caches are cold.
  void run_clients(duration length) {
    const double servers_before = processor_seconds(of_.processes);
    counted_from_ = time_point::max();
    loop_.run_for(std::min<duration>(length / 8, std::chrono::milliseconds{20}));
    counted_from_ = clock::now();
    const double operations_before = sum_.all_operations;
    const double generator_before = seconds_on(CLOCK_THREAD_CPUTIME_ID);
    const double waited_before = run_queue_seconds();
    loop_.run_for(length);
    sum_.generator_wait += run_queue_seconds() - waited_before;
    sum_.generator_time += seconds_on(CLOCK_THREAD_CPUTIME_ID) - generator_before;
    sum_.time += seconds(clock::now() - counted_from_);
    sum_.operations += sum_.all_operations - operations_before;
    wait_for_idle_servers();
    sum_.server_time += processor_seconds(of_.processes) - servers_before;
  }

  /// Keeps deferred work out of the next contender's turn.
  void wait_for_idle_servers() const {
    constexpr double idle_share = 0.25;
    for (const time_point deadline = clock::now() + std::chrono::milliseconds{200}; clock::now() < deadline;) {
      const double before = processor_seconds(of_.processes);
      at_.pause(poll_interval);
      if (processor_seconds(of_.processes) - before < idle_share * seconds(poll_interval)) return;
    }
  }

  const place& at_;
  contender& of_;
  time_point counted_from_ = time_point::max();
  tally sum_;
  closed_loop loop_;
  std::unique_ptr<client> background_;
};

}  // namespace

std::string load::text() const {
  const std::string count = std::to_string(clients) + (clients == 1 ? " client" : " clients");
  return depth == 1 ? count : (clients == 1 ? "" : count + ", ") + "pipeline depth " + std::to_string(depth);
}

void take_turns(const place& at, const schedule& plan, const load& with, std::vector<contender>& contenders) {
  if (plan.has_whole_rounds) return run_in_sequence(at, plan, with, contenders);
  std::deque<turn_taker> all;
  for (contender& each : contenders) all.emplace_back(at, each, with);
  // A contender's speed depends on the one before it, so the order must change.
  std::vector<std::reference_wrapper<turn_taker>> order{all.begin(), all.end()};
  std::minstd_rand random{std::random_device{}()};
  const auto take_one_turn_each = [&] {
    std::shuffle(order.begin(), order.end(), random);
    for (turn_taker& each : order) each.take_turn(with.turn);
  };
  for (const time_point warm = clock::now() + with.warm_up; clock::now() < warm;) take_one_turn_each();
  for (std::size_t round = 0; round < plan.rounds; ++round) {
    for (turn_taker& each : all) each.begin_round();
    for (duration taken{}; taken < plan.round; taken += with.turn) take_one_turn_each();
    for (turn_taker& each : all) each.end_round();
  }
}

void run_in_sequence(const place& at, const schedule& plan, const load& with, std::vector<contender>& contenders) {
  const auto measure = [&](contender& next) {
    turn_taker taker{at, next, with};
    taker.warm_up(with.warm_up);
    taker.begin_round();
    taker.take_turn(plan.round);
    taker.end_round();
  };
  for (std::size_t round = 0; round < plan.rounds; ++round) {
    for (std::size_t i = 0; i < contenders.size(); ++i) {
      measure(contenders[(round + i) % contenders.size()]);
      at.pause(with.warm_up);
    }
  }
}

void run_while(const place& at, const client_maker& make, const load& with, const client::completed& observe,
               const std::function<bool()>& goes_on) {
  for (closed_loop loop{make, with, observe}; goes_on(); at.pause({})) loop.run_for(poll_interval);
}

void fill(const place& at, const client_maker& make, std::size_t count) {
  constexpr std::size_t depth = 256;
  asio::io_context io{1};
  std::unique_ptr<client> writer;
  std::size_t unsent = count;
  const auto send = [&](std::size_t most) {
    const std::size_t batch = std::min(most, unsent);
    unsent -= batch;
    if (batch != 0) writer->send(batch);
  };
  std::size_t written = 0;
  writer = make(io, [&](time_point, std::size_t completed) {
    written += completed;
    send(completed);
  });
  send(depth);
  while (written < count) {
    io.run_for(poll_interval);
    at.pause({});
  }
}

}  // namespace peers::storage

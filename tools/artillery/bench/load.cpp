#include "bench/load.hpp"

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <csignal>
#include <cstdio>
#include <future>
#include <random>
#include <utility>
#include <vector>

#include "exit_code.hpp"

namespace tool::bench {

namespace {

constexpr std::chrono::milliseconds progress_interval{200};

std::string draw_prefix() {
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "bench/%08x/", std::random_device{}());
  return text.data();
}

bool is_ignored(int signal) {
  struct sigaction current{};
  return ::sigaction(signal, nullptr, &current) == 0 && current.sa_handler == SIG_IGN;
}

}  // namespace

load::load(const bench_options& wanted, const target_opener& open, std::function<void(const load&)> on_interrupt)
    : wanted_{wanted},
      prefix_{draw_prefix()},
      requests_{wanted.mix, wanted.objects, wanted.seed, wanted.operations.value_or(0)},
      on_interrupt_{std::move(on_interrupt)} {
  for (std::uint64_t i = 0; i < wanted.threads; ++i) {
    const std::uint64_t first = wanted.clients * i / wanted.threads;
    const lane clients{first, wanted.clients * (i + 1) / wanted.threads - first, wanted.clients};
    const std::uint64_t seed = wanted.seed + (i << 32U);  // --seed has 32 bits
    threads_.emplace_back(wanted, clients, requests_.fork(seed), record_source{prefix_, wanted.record, seed}, open);
  }
  system_ = threads_.front().system().describe();
  await_signal();
}

figures load::fill(const observer& observe) {
  // Each client writes at least once, so that it has its connections and its session before the measurement.
  figures found = run(bulk_plan(phase_kind::fill, std::max(wanted_.objects, wanted_.clients)), observe);
  for (const load_thread& each : threads_) objects_ = std::max(objects_, each.next_number());
  objects_ = std::min(objects_, wanted_.objects);
  return found;
}

figures load::run_workload(const pace& arrivals, const observer& observe) {
  figures found = run({.arrivals = arrivals,
                       .depth = wanted_.depth,
                       .timeout = wanted_.common.timeout,
                       .allows_misses = system_.may_miss},
                      observe);
  objects_ = requests_.objects();
  return found;
}

figures load::measure(const pace& arrivals, const observer& observe) {
  std::string problem;
  survey(problem);
  const system_description before = system_;
  figures found = run_workload(arrivals, observe);
  survey(problem);
  found.survey_problem = problem;
  found.apply_surveys(before, system_);
  return found;
}

figures load::erase(const observer& observe) {
  const phase_plan plan = bulk_plan(phase_kind::erase, objects_);
  figures found = run(plan, observe);
  if (found.ended_early.empty() || wanted_.peer.address.empty()) return found;
  // The clients of Redis do not reconnect, and the run may have ended because a connection broke.
  for (load_thread& each : threads_) each.reconnect();
  return run(plan, observe);
}

bool load::awaits_replies() const {
  return std::ranges::any_of(threads_, &load_thread::awaits_replies);
}

phase_plan load::bulk_plan(phase_kind kind, std::uint64_t operations) const {
  constexpr std::uint64_t requests_max = 256;
  constexpr std::uint64_t bytes_max = std::uint64_t{4} << 20U;
  const std::uint64_t in_flight = std::min(requests_max, bytes_max / (wanted_.record.value_size_max() + 1));
  return {kind,
          {.operations = operations},
          std::max<std::uint64_t>(1, in_flight / wanted_.clients),
          wanted_.common.timeout};
}

figures load::run(const phase_plan& plan, const observer& observe) {
  phase_board board{threads_.size(), [this] {
                      for (load_thread& each : threads_) each.end_loop();
                      asio::post(io_, [] {});  // ends the wait below
                    }};
  for (load_thread& each : threads_) each.prepare(plan);
  const auto busy = asio::make_work_guard(io_);
  io_.restart();
  const artillery::time_point began = artillery::clock::now();
  std::vector<std::future<void>> running;
  try {
    for (std::size_t i = 0; i < threads_.size(); ++i)
      running.push_back(std::async(std::launch::async, &load_thread::run, &threads_[i], std::ref(board), i, began));
    while (!board.is_over()) {
      if (is_interrupted_ && plan.kind != phase_kind::erase) board.stop("interrupted");
      io_.run_one_for(progress_interval);
      observe(board.sum(), artillery::clock::now() - began);
    }
  } catch (...) {
    board.abandon();
    throw;
  }
  for (std::future<void>& each : running) each.get();
  return board.sum();
}

void load::survey(std::string& problem) {
  try {
    system_ = threads_.front().system().survey();
  } catch (const failure& silent) {
    problem = silent.what();
  }
}

void load::await_signal() {
  signals_.add(SIGINT);
  signals_.add(SIGTERM);
  if (!is_ignored(SIGHUP)) signals_.add(SIGHUP);  // `nohup` ignores it
  signals_.async_wait([this](std::error_code error, int /*number*/) {
    if (error) return;
    is_interrupted_ = true;
    on_interrupt_(*this);
    // A second Ctrl-C ends the process. A second SIGTERM must not: `timeout` sends two.
    signals_.remove(SIGINT);
  });
}

}  // namespace tool::bench

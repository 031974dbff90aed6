#include "bench/load.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <random>
#include <utility>

namespace tool::bench {

namespace {

constexpr std::chrono::milliseconds tick_interval{20};

std::string draw_prefix() {
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "bench/%08x/", std::random_device{}());
  return text.data();
}

/// Returns how long this thread has waited in the kernel's run queue, or 0 if the kernel does not count that.
artillery::duration run_queue_time() {
  std::int64_t running = 0;
  std::int64_t waiting = 0;
  std::ifstream{"/proc/thread-self/schedstat"} >> running >> waiting;
  return std::chrono::nanoseconds{waiting};
}

}  // namespace

load::load(const bench_options& wanted, const target_opener& open)
    : wanted_{wanted},
      requests_{wanted.mix, wanted.objects, wanted.seed, wanted.operations.value_or(0)},
      records_{draw_prefix(), wanted.record, wanted.seed},
      target_{open(io_, {.prefix = records_.prefix(),
                         .has_scans = wanted.mix.share_of(operation::scan) > 0,
                         .value_size_max = wanted.record.value_size_max(),
                         .timeout = wanted.common.timeout,
                         .values = records_.values()})} {
  clients_.reserve(wanted.clients);
  for (std::uint64_t i = 0; i < wanted.clients; ++i) clients_.push_back(target_->connect());
  await_signal();
  await_tick();
}

figures load::fill(const observer& observe) {
  // Each client writes at least once, so that it has its connections and its session before the measurement.
  figures found = run_bulk(clients_, phase_kind::fill, std::max(wanted_.objects, wanted_.clients), observe);
  objects_ = std::min(found.sent, wanted_.objects);
  return found;
}

figures load::measure(const pace& arrivals, const observer& observe) {
  figures found = run(clients_, {phase_kind::workload, arrivals, wanted_.depth, wanted_.common.timeout}, observe);
  objects_ = requests_.objects();
  return found;
}

figures load::erase(const observer& observe) {
  is_erasing_ = true;
  target_->stop_retries();
  figures found = run_bulk(clients_, phase_kind::erase, objects_, observe);
  if (found.ended_early.empty() || wanted_.peer.address.empty()) return found;
  // The clients of Redis and etcd do not reconnect, and the run may have ended because a connection broke.
  cleanup_clients_.push_back(target_->connect());
  return run_bulk(cleanup_clients_, phase_kind::erase, objects_, observe);
}

bool load::awaits_replies() const {
  return std::ranges::any_of(phases_, &phase::awaits_replies);
}

figures load::run_bulk(const client_list& clients, phase_kind kind, std::uint64_t operations, const observer& observe) {
  constexpr std::uint64_t requests_max = 256;
  constexpr std::uint64_t bytes_max = std::uint64_t{4} << 20U;
  const std::uint64_t in_flight = std::min(requests_max, bytes_max / (wanted_.record.value_size_max() + 1));
  const std::uint64_t depth = std::max<std::uint64_t>(1, in_flight / clients.size());
  return run(clients, {kind, {.operations = operations}, depth, wanted_.common.timeout}, observe);
}

figures load::run(const client_list& clients, const phase_plan& plan, const observer& observe) {
  phases_.remove_if([](const phase& each) { return !each.awaits_replies(); });
  phase& current = phases_.emplace_back(phase_context{*target_, clients, requests_, records_, *this}, plan);
  observe_ = observe;
  awaits_arrival_ = false;
  target_->refresh();
  io_.restart();
  const artillery::duration waited_before = run_queue_time();
  const std::clock_t processor_before = std::clock();
  began_ = artillery::clock::now();
  current.start();
  io_.run();
  observe_ = nullptr;
  figures found = current.found();
  found.processor_share = static_cast<double>(std::clock() - processor_before) / CLOCKS_PER_SEC / seconds_in(now());
  found.waiting_share = seconds_in(run_queue_time() - waited_before) / seconds_in(now());
  return found;
}

void load::wake_at(artillery::duration time) {
  // A pending timer expires no later than `time`, and moving it would cost a system call.
  if (std::exchange(awaits_arrival_, true)) return;
  arrival_.expires_after(time - now());
  arrival_.async_wait([this](std::error_code error) {
    if (error) return;
    awaits_arrival_ = false;
    phases_.back().advance();
  });
}

void load::await_tick() {
  tick_.expires_after(tick_interval);
  tick_.async_wait([this](std::error_code error) {
    if (error) return;
    phase& current = phases_.back();
    current.note_pause(std::min<artillery::duration>(now(), asio::steady_timer::clock_type::now() - tick_.expiry()));
    if (target_->refresh()) current.begin_part();
    current.check_timeout();
    observe_(current.found(), now());
    await_tick();
  });
}

void load::await_signal() {
  signals_.add(SIGINT);
  signals_.add(SIGTERM);
  signals_.async_wait([this](std::error_code error, int /*number*/) {
    if (error) return;
    target_->stop_retries();
    if (!is_erasing_) phases_.back().stop("interrupted");
    // A second Ctrl-C ends the process. A second SIGTERM must not: `timeout` sends two.
    signals_.remove(SIGINT);
  });
}

}  // namespace tool::bench

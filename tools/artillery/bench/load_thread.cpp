#include "bench/load_thread.hpp"

#include <algorithm>
#include <ctime>
#include <fstream>
#include <utility>

namespace tool::bench {

phase_board::phase_board(std::size_t threads, std::function<void()> on_over)
    : by_thread_(threads), unfinished_{threads}, on_over_{std::move(on_over)} {}

std::string phase_board::report(std::size_t thread, const figures& found) {
  const std::scoped_lock lock{mutex_};
  by_thread_.at(thread) = found;
  if (stop_reason_.empty()) stop_reason_ = found.ended_early;
  return stop_reason_;
}

void phase_board::finish(std::size_t thread, const figures& found) {
  report(thread, found);
  const std::scoped_lock lock{mutex_};
  if (unfinished_ == 0) return;  // abandoned
  --unfinished_;
  if (unfinished_ == 0) on_over_();
}

void phase_board::stop(std::string_view reason) {
  const std::scoped_lock lock{mutex_};
  if (stop_reason_.empty()) stop_reason_ = reason;
}

void phase_board::abandon() {
  const std::scoped_lock lock{mutex_};
  unfinished_ = 0;
  on_over_();
}

bool phase_board::is_over() const {
  const std::scoped_lock lock{mutex_};
  return unfinished_ == 0;
}

figures phase_board::sum() const {
  const std::scoped_lock lock{mutex_};
  figures all = by_thread_.front();
  for (std::size_t i = 1; i < by_thread_.size(); ++i) all.add(by_thread_[i]);
  if (!all.ended_early.empty()) all.ended_early = stop_reason_;
  return all;
}

load_thread::thread_times load_thread::thread_times::read() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  std::int64_t ignored = 0;
  std::int64_t waiting = 0;  // stays 0 if the kernel does not count it
  std::ifstream{"/proc/thread-self/schedstat"} >> ignored >> waiting;
  return {std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec},
          std::chrono::nanoseconds{waiting}};
}

load_thread::load_thread(const bench_options& wanted, lane clients, request_source requests, record_source records,
                         const target_opener& open)
    : lane_{clients},
      requests_{std::move(requests)},
      records_{std::move(records)},
      target_{open(io_, {.prefix = records_.prefix(),
                         .has_scans = wanted.mix.share_of(operation::scan) > 0,
                         .value_size_max = wanted.record.value_size_max(),
                         .timeout = wanted.common.timeout,
                         .values = records_.values(),
                         .clients = wanted.clients})} {
  reconnect();
  await_tick();
}

void load_thread::reconnect() {
  auto& fresh = clients_.emplace_back();
  for (std::uint64_t i = 0; i < lane_.count; ++i) fresh.push_back(target_->connect(lane_.first + i));
}

void load_thread::prepare(phase_plan plan) {
  plan.arrivals.own = lane_;
  phases_.remove_if([](const phase& each) { return !each.awaits_replies(); });
  phases_.emplace_back(phase_context{*target_, clients_.back(), requests_, records_, *this}, plan);
  if (plan.kind == phase_kind::erase) target_->stop_retries();
  awaits_arrival_ = false;
  target_->refresh();
  io_.restart();
}

void load_thread::run(phase_board& board, std::size_t index, artillery::time_point began) {
  board_ = &board;
  index_ = index;
  began_ = began;
  try {
    times_before_ = thread_times::read();
    phases_.back().advance();
    io_.run();
  } catch (...) {
    board.abandon();
    throw;
  }
}

void load_thread::finished() {
  const thread_times times = thread_times::read();
  const double length = seconds_in(now());
  figures found = phases_.back().found();
  found.processor_share = found.busiest_share = seconds_in(times.running - times_before_.running) / length;
  found.waiting_share = seconds_in(times.waiting - times_before_.waiting) / length;
  std::exchange(board_, nullptr)->finish(index_, found);
}

std::uint64_t load_thread::next_number() const {
  const std::uint64_t sent = phases_.back().found().sent;
  return sent == 0 ? 0 : lane_.number(sent - 1) + 1;
}

bool load_thread::awaits_replies() const {
  return std::ranges::any_of(phases_, &phase::awaits_replies);
}

void load_thread::wake_at(artillery::duration time) {
  // A pending timer expires no later than `time`, and moving it would cost a system call.
  if (std::exchange(awaits_arrival_, true)) return;
  arrival_.expires_after(time - now());
  arrival_.async_wait([this](std::error_code error) {
    if (error) return;
    awaits_arrival_ = false;
    phases_.back().advance();
  });
}

void load_thread::await_tick() {
  tick_.expires_after(std::chrono::milliseconds{20});
  tick_.async_wait([this](std::error_code error) {
    if (error) return;
    const artillery::duration delay = asio::steady_timer::clock_type::now() - tick_.expiry();
    await_tick();
    if (board_ == nullptr) return;
    phase& current = phases_.back();
    current.note_pause(std::min(now(), delay));
    if (target_->refresh()) current.begin_part();
    if (const std::string reason = board_->report(index_, current.found()); !reason.empty()) {
      target_->stop_retries();
      current.stop(reason);
    }
    current.check_timeout();
  });
}

}  // namespace tool::bench

#include "replication/storage/io/sync_rounds.hpp"

#include <new>
#include <utility>

#include "net/mailbox.hpp"

namespace artillery::replication {

namespace {

sync_rounds::member& take_member(std::vector<sync_rounds::member*>& from) noexcept {
  sync_rounds::member& last = *from.back();
  from.pop_back();
  return last;
}

}  // namespace

std::shared_ptr<sync_rounds> sync_rounds::start(const net::strand& loop) {
  // Compared with a sync of this length, the wake-up of a log's own thread costs nothing.
  constexpr std::chrono::milliseconds shared_sync_max{5};
  const auto mail = net::mailbox::open(loop);
  const std::shared_ptr<net::mailbox> closing{mail.get(), [mail](net::mailbox* /*same*/) { mail->close(); }};
  auto made = std::make_shared<sync_rounds>(
      net::make_sync_batch(), [closing](std::function<void()> what) { closing->post(std::move(what)); },
      shared_sync_max);
  try {
    made->runner_ = std::thread{&sync_rounds::serve, made.get()};
    made->watchdog_ = std::thread{&sync_rounds::watch, made.get()};
  } catch (const std::system_error&) {
    return nullptr;
  }
  return made;
}

sync_rounds::sync_rounds(std::unique_ptr<net::sync_batch> batch, poster post, duration slow_after)
    : post_{std::move(post)}, slow_after_{slow_after}, batch_{std::move(batch)} {
  // A round must not run out of memory while it holds logs.
  for (members* each : {&submitted_, &offered_, &to_write_, &to_sync_, &to_finish_, &finished_})
    each->reserve(net::sync_batch::files_max);
  files_.reserve(net::sync_batch::files_max);
  results_.reserve(net::sync_batch::files_max);
}

sync_rounds::~sync_rounds() {
  lock guard{mutex_};
  is_ending_ = true;
  guard.unlock();
  runner_woken_.notify_one();
  watchdog_woken_.notify_one();
  if (runner_.joinable()) runner_.join();
  if (watchdog_.joinable()) watchdog_.join();
}

bool sync_rounds::offer(member& log) try {
  const lock guard{mutex_};
  if (is_stalled_ || offered_.size() == net::sync_batch::files_max) return false;
  if (refusal_ && clock::now() < retries_at_) return false;
  if (!is_runner_due_) {
    post_([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->runner_woken_.notify_one();
    });
    is_runner_due_ = true;
  }
  offered_.push_back(&log);
  if (++held_ > 1 && !std::exchange(is_watching_, true)) watchdog_woken_.notify_one();
  return true;
} catch (const std::bad_alloc&) {
  return false;
}

bool sync_rounds::withdraw(member& log) {
  const lock guard{mutex_};
  if (std::erase(offered_, &log) == 0) return false;
  --held_;
  return true;
}

std::error_code sync_rounds::take_refusal() {
  const lock guard{mutex_};
  return refusal_ && !std::exchange(is_refusal_taken_, true) ? refusal_ : std::error_code{};
}

// --- the threads ---

void sync_rounds::serve() {
  for (lock guard{mutex_}; !is_ending_;) {
    is_runner_due_ = !offered_.empty();
    if (is_runner_due_) {
      guard.unlock();
      run_round();
      guard.lock();
    } else {
      runner_woken_.wait(guard);
    }
  }
}

/// Makes no file calls. Sleeps while no log can delay another.
void sync_rounds::watch() {
  constexpr std::chrono::milliseconds interval{20};
  for (lock guard{mutex_}; !is_ending_;) {
    is_watching_ = held_ > 1;
    watchdog_woken_.wait(guard, [this] { return is_ending_ || is_watching_; });
    watchdog_woken_.wait_for(guard, interval, [this] { return is_ending_; });
    guard.unlock();
    check_progress();
    guard.lock();
  }
}

// --- a round ---

void sync_rounds::run_round() {
  lock guard{mutex_};
  to_write_.swap(offered_);
  write_groups(guard);
  sync_files(guard);
  finish_groups(guard);
  is_stalled_ = false;
}

/// Makes a call that may hang. Returns whether it was quick.
template <class Call>
bool sync_rounds::call_file(lock& guard, Call call) {
  ++calls_;
  is_in_call_ = true;
  guard.unlock();
  const time_point began = clock::now();
  call();
  const bool is_quick = clock::now() - began <= slow_after_;
  guard.lock();
  is_in_call_ = false;
  if (!is_quick || is_stalled_) stall(guard);
  return !is_stalled_;
}

void sync_rounds::write_groups(lock& guard) {
  const bool is_batch = to_write_.size() > 1;  // for a single file, `fdatasync` is cheaper
  files_.clear();
  while (!to_write_.empty()) {
    member& log = take_member(to_write_);
    bool is_written = false;
    std::optional<int> file;
    const bool is_quick = call_file(guard, [&] {
      is_written = log.begin_append();
      if (is_written && is_batch) file = log.begin_sync();
    });
    if (is_quick && is_written) {
      (file ? to_sync_ : to_finish_).push_back(&log);
      if (file) files_.push_back(*file);
    } else {
      release(guard, log, is_quick ? outcome::unfinished : outcome::slow);
    }
  }
}

void sync_rounds::sync_files(lock& guard) {
  if (to_sync_.empty()) return;
  submitted_.clear();
  submitted_.swap(to_sync_);
  std::size_t running = 0;
  std::error_code refusal;
  call_file(guard, [&] { running = batch_->submit(files_, refusal); });
  refusal_ = refusal;
  if (refusal) retries_at_ = clock::now() + std::chrono::minutes{1};
  while (submitted_.size() > running) release(guard, take_member(submitted_), outcome::unfinished);
  if (running != 0) running -= collect(guard, running, slow_after_);
  if (running != 0 || is_stalled_) stall(guard);
  while (running != 0) {
    running -= collect(guard, 1, std::nullopt);
    release_all(guard, to_finish_, outcome::slow);
  }
}

/// Moves the logs whose syncs have ended to `to_finish_`, and returns their number.
std::size_t sync_rounds::collect(lock& guard, std::size_t count, std::optional<duration> timeout) {
  guard.unlock();
  batch_->collect(count, timeout, results_);
  guard.lock();
  for (const auto& [index, error] : results_) {
    submitted_[index]->note_sync(error);
    to_finish_.push_back(submitted_[index]);
  }
  return results_.size();
}

void sync_rounds::finish_groups(lock& guard) {
  while (!to_finish_.empty()) {
    member& log = take_member(to_finish_);
    holds_events_ = !to_finish_.empty() || !finished_.empty();  // only then does the watchdog run
    bool is_done = false;
    const bool is_quick = call_file(guard, [&] { is_done = log.finish_append(); });
    if (is_quick && is_done) {
      finished_.push_back(&log);
    } else {
      release(guard, log, is_quick ? outcome::unfinished : outcome::slow);
    }
  }
  release_all(guard, finished_, outcome::done);
  post_events(guard);
}

// --- slow files ---

void sync_rounds::check_progress() {
  lock guard{mutex_};
  if (std::exchange(calls_checked_, calls_) == calls_ && is_in_call_) stall(guard);
}

/// Both threads may run this at the same time. When it returns to the thread that runs rounds, the lists are empty.
void sync_rounds::stall(lock& guard) {
  is_stalled_ = true;
  for (members* each : {&finished_, &to_finish_, &to_sync_, &to_write_, &offered_}) {
    while (is_stalled_ && !each->empty()) release(guard, take_member(*each), outcome::unfinished);
  }
  post_events(guard);
}

void sync_rounds::release(lock& guard, member& log, outcome how) {
  --held_;
  guard.unlock();
  log.release(how);
  guard.lock();
}

void sync_rounds::release_all(lock& guard, members& logs, outcome how) {
  while (!logs.empty()) release(guard, take_member(logs), how);
}

// --- events ---

void sync_rounds::deliver(std::function<void()> event) {
  lock guard{mutex_};
  events_.push_back(std::move(event));
  if (!holds_events_) post_events(guard);
}

void sync_rounds::post_events(lock& guard) {
  holds_events_ = false;
  if (events_.empty() || std::exchange(are_events_posted_, true)) return;
  guard.unlock();
  try {
    post_([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->run_events();
    });
    guard.lock();
  } catch (const std::bad_alloc&) {
    guard.lock();
    are_events_posted_ = false;  // the next event or round retries
  }
}

void sync_rounds::run_events() {
  lock guard{mutex_};
  const auto due = std::exchange(events_, {});
  are_events_posted_ = false;
  guard.unlock();
  for (const auto& each : due) each();
}

}  // namespace artillery::replication

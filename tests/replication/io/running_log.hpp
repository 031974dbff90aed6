#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/replication/replicated_log.hpp"
#include "catch.hpp"
#include "net/event_loop.hpp"

namespace log_tests {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

/// A machine in memory that joins its entries. Each result is the new length.
class text_machine final : public state_machine {
public:
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    if (before_apply) before_apply();
    const std::lock_guard guard{mutex_};
    for (const committed_entry& each : entries) {
      text_ += each.data.text();
      applied_ = each.index;
      results.emplace_back(std::to_string(text_.size()));
    }
  }
  std::uint64_t last_applied() override { return applied_; }
  void write_snapshot(snapshot_writer& out) override {
    const std::string copy = text();
    out.resume_applying();
    if (in_snapshot) in_snapshot(out);
    out.write_text(copy);
  }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override {
    const std::lock_guard guard{mutex_};
    text_ = in.read_text();
    applied_ = index;
  }
  std::optional<std::uint64_t> compute_digest(digest_context& context) override {
    if (!in_digest) return std::nullopt;
    const std::size_t size = text().size();
    if (size > 0) in_digest(context);
    return size;
  }
  [[nodiscard]] std::string text() const {
    const std::lock_guard guard{mutex_};
    return text_;
  }

  std::function<void()> before_apply;
  std::function<void(digest_context&)> in_digest;
  std::function<void(snapshot_writer&)> in_snapshot;

private:
  mutable std::mutex mutex_;
  std::string text_;
  std::uint64_t applied_ = 0;
};

/// A handler that records its arguments.
template <class Result = int>
class log_answer {
public:
  explicit log_answer(asio::io_context& io) : io_{&io} {}

  void operator()(std::error_code code, Result value = {}) const { state_->emplace(code, std::move(value)); }
  [[nodiscard]] bool has_come() const { return state_->has_value(); }
  /// Runs the context until the call has ended.
  [[nodiscard]] std::error_code error() const {
    REQUIRE(net::runs_until(*io_, [this] { return has_come(); }, 60s));
    return (*state_)->first;
  }
  /// Likewise for a call that must succeed.
  Result result() const {
    const std::error_code code = error();
    INFO(code.message());
    REQUIRE_FALSE(code);
    return (*state_)->second;
  }

private:
  using state = std::optional<std::pair<std::error_code, Result>>;

  asio::io_context* io_;
  std::shared_ptr<state> state_ = std::make_shared<state>();
};

/// Snapshots and trimming begin after a few KiB.
inline constexpr log_config small_log{.memory_bytes = 1024, .kept_bytes = 4096};

enum class log_kind { with_machine, alone };

/// A log at a node or replica, with its machine.
struct running_log {
  template <class Host>
  running_log(asio::io_context& context, Host& at, log_config config = {}, log_kind kind = log_kind::with_machine)
      : io{context}, log{kind == log_kind::alone ? replicated_log{at, config} : replicated_log{at, machine, config}} {
    log->async_run(ended);
  }

  log_answer<submit_result> submit(bytes data, duration timeout = 50s) {
    const log_answer<submit_result> done{io};
    log->async_submit(std::move(data), timeout, done);
    return done;
  }
  log_answer<submit_result> submit_in(std::uint64_t term, bytes data, duration timeout = 50s) {
    const log_answer<submit_result> done{io};
    log->async_submit(std::move(data), {.timeout = timeout, .term = term}, done);
    return done;
  }
  log_answer<std::uint64_t> lead() {
    const log_answer<std::uint64_t> done{io};
    log->async_lead(done);
    return done;
  }
  log_answer<> wait_deposed(std::uint64_t term) {
    const log_answer<> done{io};
    log->async_wait_deposed(term, done);
    return done;
  }
  log_answer<std::uint64_t> barrier(duration timeout = 50s) {
    const log_answer<std::uint64_t> done{io};
    log->async_barrier(timeout, done);
    return done;
  }
  log_answer<std::vector<committed_entry>> read(std::uint64_t from) {
    const log_answer<std::vector<committed_entry>> done{io};
    log->async_read(from, done);
    return done;
  }
  log_answer<log_status> wait_status(log_status known) {
    const log_answer<log_status> done{io};
    log->async_wait_status(std::move(known), done);
    return done;
  }
  log_answer<std::uint64_t> wait_applied(std::uint64_t index, duration timeout = 50s) {
    const log_answer<std::uint64_t> done{io};
    log->async_wait_applied(index, timeout, done);
    return done;
  }
  log_answer<> trim(std::uint64_t before) {
    const log_answer<> done{io};
    log->async_trim(before, done);
    return done;
  }
  /// Reads the machine linearizably.
  std::string text() {
    barrier().result();
    return machine.text();
  }
  /// Submits entries until `reached` holds. No number of entries ensures that, since trimming also waits for a timer.
  void submit_until(const std::function<bool()>& reached) {
    const time_point deadline = clock::now() + 60s;
    for (int i = 0; !reached() && clock::now() < deadline; ++i)
      submit(std::string(500, 'x') + std::to_string(i)).result();
    REQUIRE(reached());
  }
  [[nodiscard]] std::uint64_t figure(std::string_view name) const {
    std::optional<std::uint64_t> found;
    log->visit_metrics([&](const artillery::metric& each) {
      if (each.name == name) found = each.value;
    });
    return found.value();
  }

  asio::io_context& io;
  log_answer<> ended{io};
  text_machine machine;
  std::optional<replicated_log> log;
};

}  // namespace log_tests

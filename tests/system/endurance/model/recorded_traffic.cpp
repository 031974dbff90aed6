#include "recorded_traffic.hpp"

#include <algorithm>
#include <asio/detached.hpp>
#include <utility>

#include "replica_process.hpp"

namespace endurance::model {

using namespace std::chrono_literals;
using namespace artillery;
using namespace artillery::replication;

namespace {

constexpr std::size_t callers = 6;
constexpr duration lifetime_longest = 400ms;
/// Shorter than a failover, so that some writes end with an unknown outcome. Most calls have the default timeout.
constexpr duration short_timeout = 100ms;
/// Only the last write changes this object. Its watch must survive all failovers without a change to report.
constexpr const char* last_key = "k/last";

}  // namespace

recorded_traffic::recorded_traffic(asio::io_context& io, const client_config& config) : io_{io} {
  seen_.commands = commands();
  for (std::size_t i = 0; i < callers; ++i) {
    callers_.push_back({client{io.get_executor(), config}, asio::steady_timer{io}});
    callers_.back().client.async_run(asio::detached);
  }
  // The first watch provides the log.
  for (const key_range& range : {key_range{}, key_range::prefix("k/"), key_range::only(last_key)}) {
    seen_.watches.push_back({range});
    watches_.push_back(callers_[watches_.size()].client.watch(range, {}));
    follow(watches_.size() - 1);
  }
  for (caller& each : callers_) call_next(each);
}

void recorded_traffic::follow(std::size_t watch) {
  watches_[watch].async_next([this, watch](std::error_code error, change_batch batch) {
    if (error) throw std::system_error{error, "watch " + std::to_string(watch) + " failed"};
    if (watch == 0) {
      for (const change& each : batch.changes) seen_.log.push_back({each, clock::now()});
    }
    seen_.watches[watch].batches.push_back(std::move(batch));
    follow(watch);
  });
}

void recorded_traffic::call_next(caller& by) {
  if (is_finishing_) return;
  switch (random_.below(8)) {
    case 0: return execute(by);
    case 1:
    case 2: return read_keys(by);
    case 3: return scan(by);
    case 4: {
      const duration lasts = lifetime_longest / static_cast<int>(1 + random_.below(20));
      return transact(by, transaction{}.put(any_key("k/expiring"), unique_value(), expires_after(lasts)));
    }
    default: return transact(by, random_transaction(by));
  }
}

/// Each list has a unique value, by which the judge recognises it. The counters show a transaction that ran twice.
transaction recorded_traffic::random_transaction(const caller& by) {
  transaction made;
  if (random_.below(2) == 0) made.if_present(any_key("k/expiring"));
  if (!by.last_read.key.empty()) made.if_version(by.last_read.key, by.last_read.version);
  made.put(any_key("k/a"), unique_value());
  made.put(any_key("k/b"), unique_value()).add("succeeded", 1);
  made.otherwise().put(any_key("k/a"), unique_value());
  return made.erase(any_key("k/b")).add("failed", 1);
}

void recorded_traffic::transact(caller& by, const transaction& what) {
  const write_options options{!is_finishing_ && random_.below(4) == 0 ? short_timeout : default_timeout};
  const std::size_t number = begin({.what = call::kind::transaction, .changes = what});
  by.client.async_transact(what, options, [this, &by, number](std::error_code error, const transaction_result& result) {
    call& ended = end(by, number, error, result.version);
    ended.succeeded = result.succeeded;
    ended.numbers = result.numbers;
  });
}

void recorded_traffic::execute(caller& by) {
  const bytes argument = unique_value();
  const std::size_t number = begin({.what = call::kind::command, .name = "move", .argument = argument});
  by.client.async_execute("move", argument, [this, &by, number](std::error_code error, const command_result& result) {
    end(by, number, error, result.version).value = result.value;
  });
}

void recorded_traffic::read_keys(caller& by) {
  std::vector<bytes> keys{"succeeded", "failed", "moved"};
  for (const char* prefix : {"k/expiring", "k/a", "k/b"}) keys.emplace_back(any_key(prefix));
  const std::size_t number = begin({.what = call::kind::get, .keys = keys});
  by.client.async_read(keys, strong, [this, &by, number](std::error_code error, const objects_result& result) {
    end(by, number, error, result.as_of).objects = result.objects;
    if (!error) by.last_read = result.objects.back();
  });
}

/// Continues the caller's last scan if that has another page.
void recorded_traffic::scan(caller& by) {
  call made{.what = call::kind::scan, .range = key_range::prefix("k/")};
  if (by.cursor.empty()) {
    made.page.reverse(random_.below(2) == 0);
    made.page.limit(1 + static_cast<std::size_t>(random_.below(20)));
  } else {
    made.page = by.last_page.page.cursor(by.cursor);
    made.last_key = by.last_page.objects.back().key;
  }
  const std::size_t number = begin(made);
  by.client.async_scan(made.range, strong, made.page,
                       [this, &by, number](std::error_code error, const objects_result& result) {
                         call& ended = end(by, number, error, result.as_of);
                         ended.objects = result.objects;
                         ended.has_more = !result.cursor.empty();
                         by.last_page = ended;
                         by.cursor = result.objects.empty() ? bytes{} : result.cursor;
                       });
}

std::size_t recorded_traffic::begin(call made) {
  ++under_way_;
  made.invoked_at = clock::now();
  seen_.calls.push_back(std::move(made));
  return seen_.calls.size() - 1;
}

recorded_traffic::call& recorded_traffic::end(caller& by, std::size_t number, std::error_code error,
                                              const version& position) {
  --under_way_;
  call& ended = seen_.calls[number];
  if (error != errc::outcome_unknown) {
    if (error != errc::timed_out) require_success(error, "a call failed");
    ended.completed_at = clock::now();
    ended.came_to = error ? call::outcome::failed : call::outcome::answered;
    ended.position = position;
    answered_ += error ? 0U : 1U;
  }
  // Most calls follow at once, so that a killed replica has some under way. The pauses keep the history small.
  by.pause.expires_after(random_.below(4) == 0 ? 10ms : 0ms);
  by.pause.async_wait([this, &by](std::error_code cancelled) {
    if (!cancelled) call_next(by);
  });
  return ended;
}

const sim::objects_history& recorded_traffic::finish() {
  is_finishing_ = true;
  run_until(io_, "the last calls", [this] { return under_way_ == 0; });
  seen_.calm_from = clock::now();
  const time_point all_expired = clock::now() + lifetime_longest + seen_.late_max + 100ms;
  run_until(io_, "the end of all lifetimes", [&] { return clock::now() > all_expired; });
  transact(callers_.front(), transaction{}.put(last_key, unique_value()));
  run_until(io_, "the last write at all watches", [this] {
    return under_way_ == 0 && std::ranges::all_of(seen_.watches, [](const sim::recorded_watch& each) {
             return !each.batches.empty() && each.batches.back().changes.back().key.text() == last_key;
           });
  });
  seen_.ended_at = clock::now();
  return seen_;
}

}  // namespace endurance::model

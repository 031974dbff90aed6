#include "redis/server/redis_service.hpp"

#include <unistd.h>

#include <algorithm>
#include <asio/bind_executor.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <fstream>
#include <utility>

#include "admin/http/latency.hpp"
#include "admin/reports/report.hpp"
#include "artillery/chains.hpp"
#include "artillery/version.hpp"

namespace tool::agent {

namespace {

namespace http = artillery::admin::http;

/// Returns a handler that runs on `executor`, and counts the time until then.
template <class Handler>
auto timed_on(const asio::any_io_executor& executor, const http::stopwatch& timed, Handler done) {
  return asio::bind_executor(executor, timed.stop_before(std::move(done)));
}

/// Returns 0 without /proc.
std::uint64_t resident_bytes() {
  std::uint64_t all_pages = 0;
  std::uint64_t resident_pages = 0;
  std::ifstream figures{"/proc/self/statm"};
  figures >> all_pages >> resident_pages;
  return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::string info_line(std::string_view name, std::string_view value) {
  return std::string{name} + ':' + std::string{value} + "\r\n";
}

using chain_target = redis::chain_outages::target;

chain_target target_of(std::string_view key, std::size_t chains) noexcept {
  return artillery::replication::chain_share::of_key(key, chains).index;
}

/// The ranges of SCAN and KEYS end with a prefix. If that has a whole tag, one chain holds all their keys.
chain_target target_of(const artillery::replication::key_range& range, std::size_t chains) {
  const std::string_view first = range.from().text();
  const std::string_view tagged = first.substr(0, first.find('}', first.find('{')) + 1);
  const bool is_in_one =
      !artillery::replication::tag_of_key(tagged).empty() && !range.to().empty() &&
      range.to().text() <= artillery::replication::key_range::prefix(std::string{tagged}).to().text();
  return is_in_one ? target_of(tagged, chains) : std::nullopt;
}

chain_target target_of(const artillery::replication::transaction& what, std::size_t chains) {
  if (!what.conditions().empty()) return target_of(what.conditions().front().key.text(), chains);
  return what.on_success().empty() ? chain_target{0} : target_of(what.on_success().front().key.text(), chains);
}

}  // namespace

template <class Keys, class Result>
bool redis_service::admit(const Keys& keys, access how, handler<Result>& done) {
  if (!has_many_chains()) return true;
  const chain_target chain = target_of(keys, shared().chains);
  if (outages_.is_down(chain, how)) {
    after({}, [refused = std::move(done)] { refused(artillery::errc::not_serving, {}); });
    return false;
  }
  done = [this, chain, inner = std::move(done)](std::error_code error, const Result& result) {
    if (!redis::chain_outages::is_timeout(error)) return inner(error, result);
    outages_.examine(chain, shared().chains, [inner, error, result] { inner(error, result); });
  };
  return true;
}

void redis_service::probe(std::size_t chain, access how, std::function<void(std::error_code)> done) {
  std::string key = "probe";
  for (std::size_t i = 0; target_of(std::string_view{key}, shared().chains) != chain; ++i)
    key = "probe" + std::to_string(i);
  auto ended = asio::bind_executor(
      executor_, [done = std::move(done)](std::error_code error, const auto& /*result*/) { done(error); });
  if (how == access::read)
    return node_.async_read(artillery::bytes{key}, artillery::replication::strong, std::move(ended));
  node_.async_transact(artillery::replication::transaction{}.if_present(key), std::move(ended));
}

void redis_service::after(artillery::duration delay, std::function<void()> then) {
  if (delay == artillery::duration{0}) return asio::post(executor_, std::move(then));
  const auto timer = std::make_shared<asio::steady_timer>(executor_, delay);
  timer->async_wait([timer, then = std::move(then)](std::error_code /*never*/) { then(); });
}

artillery::replication::local_read redis_service::try_read(std::string_view key) const {
  const http::stopwatch timed = sampler_.start(http::operation_kind::read);
  artillery::replication::local_read result = node_.try_read(key);
  if (result.found() || result.absent()) timed.stop();
  return result;
}

void redis_service::try_read_each(std::span<const std::string_view> keys,
                                  std::span<artillery::replication::local_read> into) const {
  const http::stopwatch timed = sampler_.start(http::operation_kind::read);
  node_.try_read(keys, into);
  const auto is_answer = [](const artillery::replication::local_read& each) { return each.found() || each.absent(); };
  timed.stop(static_cast<std::uint64_t>(std::ranges::count_if(into, is_answer)));
}

void redis_service::read(artillery::bytes key, read_done done) {
  if (!admit(key.text(), access::read, done)) return;
  node_.async_read(std::move(key), artillery::replication::strong,
                   timed_on(executor_, sampler_.start(http::operation_kind::read), std::move(done)));
}

void redis_service::write(artillery::replication::write what, write_done done) {
  if (!admit(what.key.text(), access::write, done)) return;
  node_.async_write(std::move(what), {},
                    timed_on(executor_, sampler_.start(http::operation_kind::write), std::move(done)));
}

void redis_service::put_some(std::span<const artillery::replication::key_value> puts, handler<std::size_t> done) {
  if (!puts.empty() && !admit(puts.front().key, access::write, done)) return;
  const http::stopwatch timed = sampler_.start(http::operation_kind::write);
  auto ended = [timed, done = std::move(done)](std::error_code error, std::size_t count) {
    timed.stop(error ? 1 : count);
    done(error, count);
  };
  node_.async_put_some(puts, asio::bind_executor(executor_, std::move(ended)));
}

void redis_service::read_together(std::vector<artillery::bytes> keys, objects_done done) {
  if (!keys.empty() && !admit(keys.front().text(), access::read, done)) return;
  node_.async_read(std::move(keys), artillery::replication::strong,
                   timed_on(executor_, sampler_.start(http::operation_kind::read), std::move(done)));
}

void redis_service::transact(artillery::replication::transaction what, transaction_done done) {
  if (!admit(what, access::write, done)) return;
  node_.async_transact(std::move(what),
                       timed_on(executor_, sampler_.start(http::operation_kind::write), std::move(done)));
}

void redis_service::scan(artillery::replication::key_range range, artillery::replication::scan_options page,
                         objects_done done) {
  if (!admit(range, access::read, done)) return;
  node_.async_scan(std::move(range), artillery::replication::strong, std::move(page),
                   timed_on(executor_, sampler_.start(http::operation_kind::read), std::move(done)));
}

void redis_service::count_objects(handler<artillery::replication::count_result> done) {
  if (!admit(artillery::replication::key_range{}, access::read, done)) return;
  node_.async_count({}, artillery::replication::strong, asio::bind_executor(executor_, std::move(done)));
}

void redis_service::erase_objects(handler<artillery::replication::erase_result> done) {
  node_.async_erase_range({}, asio::bind_executor(executor_, std::move(done)));
}

void redis_service::begin_watch(handler<artillery::replication::change_batch> changed) {
  watch_ = std::make_shared<running_watch>(running_watch{.changed = std::move(changed)});
  const auto begun = [this, weak = std::weak_ptr{watch_}](std::error_code error, artillery::replication::watch made) {
    if (const auto running = weak.lock()) running->changes = std::move(made);
    report(weak, error, {});
  };
  if (!has_many_chains()) return node_.async_watch({}, asio::bind_executor(executor_, begun));
  const auto all_begun = [this, weak = std::weak_ptr{watch_}](std::error_code error,
                                                              artillery::chains::watch_all made) {
    if (const auto running = weak.lock()) running->of_all = std::move(made);
    report(weak, error, {});
  };
  artillery::chains::async_watch_all(artillery::chains::each_chain(node_), {},
                                     asio::bind_executor(executor_, all_begun));
}

void redis_service::end_watch() {
  watch_.reset();
}

/// Passes a batch on, and waits for the next one.
void redis_service::report(const std::weak_ptr<running_watch>& of, std::error_code error,
                           const artillery::replication::change_batch& batch) {
  const auto running = of.lock();
  if (running == nullptr) return;
  if (error) watch_.reset();
  running->changed(error, batch);
  if (running == watch_) notifications().when_idle([this, of] { await_changes(of); });
}

void redis_service::await_changes(const std::weak_ptr<running_watch>& of) {
  const auto running = of.lock();
  if (running == nullptr) return;
  const auto arrived = [this, of](std::error_code failed, const artillery::replication::change_batch& next) {
    // After a timeout the watch can go on without a gap.
    report(of, failed == artillery::errc::timed_out ? std::error_code{} : failed, next);
  };
  if (!has_many_chains()) return running->changes.async_next(asio::bind_executor(executor_, arrived));
  running->of_all.async_next(
      asio::bind_executor(executor_, [arrived](std::error_code failed, const artillery::chains::chain_changes& next) {
        arrived(failed, next.batch);
      }));
}

/// With many chains, the one with the fewest copies counts.
std::size_t redis_service::further_copies() const {
  if (const auto fewest = artillery::chains::fewest_copies(node_)) return std::max<std::size_t>(*fewest, 1) - 1;
  const auto view = node_.chain();
  return view && !view->replicas.empty() ? view->replicas.size() - 1 : 0;
}

/// Programs look for the names that Redis uses. `redis_version` tells them which commands and replies to expect.
std::string redis_service::info() const {
  const artillery::node_status status = node_.status();
  const auto line = info_line;
  const auto number = [](auto value) { return std::to_string(value); };
  const auto uptime =
      std::chrono::duration_cast<std::chrono::seconds>(artillery::clock::now() - facts_.started).count();
  const redis::client_table::totals served = shared().clients.since_start();
  const std::uint64_t memory = resident_bytes();
  std::string text =
      "# Server\r\n" + line("redis_version", "7.0.0") + line("artillery_version", artillery::version_text) +
      line("redis_mode", has_many_chains() ? "cluster" : "standalone") + line("process_id", number(::getpid())) +
      line("tcp_port", number(facts_.port)) + line("run_id", artillery::to_string(status.id)) +
      line("uptime_in_seconds", number(uptime)) + line("uptime_in_days", number(uptime / 86'400));
  text += "\r\n# Clients\r\n" + line("connected_clients", number(clients_.load())) +
          line("maxclients", number(facts_.clients_max)) + line("blocked_clients", "0");
  text += "\r\n# Memory\r\n" + line("used_memory", number(memory)) + line("used_memory_rss", number(memory)) +
          (has_many_chains() ? "" : line("used_memory_dataset", number(status.replica.memory_bytes))) +
          line("maxmemory", number(facts_.memory_max)) + line("maxmemory_policy", "noeviction");
  text += "\r\n# Persistence\r\n" + line("loading", status.running ? "0" : "1");
  text += "\r\n# Stats\r\n" + line("total_connections_received", number(served.connections)) +
          line("total_commands_processed", number(served.commands));
  text += "\r\n# Replication\r\n" + line("role", "master") + line("connected_slaves", number(further_copies()));
  if (has_many_chains()) text += "\r\n# Cluster\r\n" + line("cluster_enabled", "1");
  return text + "\r\n# Artillery\r\n" + line("chain_state", artillery::to_string(status.chain)) + chain_lines(status) +
         line("members", number(status.members));
}

/// With many chains, `status.replica` describes the root, which holds no keys.
std::string redis_service::chain_lines(const artillery::node_status& status) const {
  if (has_many_chains()) {
    std::uint64_t epochs = 0;
    for (const auto& each : artillery::chains::status_of(node_).chains) epochs += each.view.epoch;
    return info_line("chains", std::to_string(shared().chains)) + info_line("chain_epoch_sum", std::to_string(epochs));
  }
  return info_line("chain_role", artillery::admin::role_report(status.replica.role)) +
         info_line("chain_epoch", std::to_string(status.replica.view.epoch));
}

/// Libraries send INFO whenever they connect. So it waits only briefly, and a large chain is counted only now and then.
void redis_service::keyspace_info(std::function<void(const std::string&)> done) {
  constexpr std::chrono::seconds wait_max{1};
  static constexpr int pause_per_count = 20;
  static constexpr std::uint64_t always_counted_max = 1000;
  const artillery::time_point begun = artillery::clock::now();
  if (begun < next_count_at_) return done(keyspace_line());
  next_count_at_ = artillery::time_point::max();
  const auto timer = std::make_shared<asio::steady_timer>(executor_, wait_max);
  timer->async_wait([this, timer, done = std::move(done)](std::error_code) { done(keyspace_line()); });
  count_objects([this, timer, begun](std::error_code error, const artillery::replication::count_result& result) {
    if (!error) keys_ = result.count;
    next_count_at_ = artillery::clock::now();
    // A few large values take several pages, too. A count of many chains is never atomic.
    const bool is_large = result.count > always_counted_max || (!has_many_chains() && !result.is_atomic);
    if (!error && is_large) next_count_at_ += pause_per_count * (next_count_at_ - begun);
    timer->cancel();
  });
}

/// As in Redis, an empty database has no line. Only a replica knows how many objects expire.
std::string redis_service::keyspace_line() const {
  if (keys_ == 0) return {};
  const std::uint64_t expiring =
      has_many_chains() ? 0 : std::min<std::uint64_t>(node_.status().replica.expiring_objects, keys_);
  return "db0:keys=" + std::to_string(keys_) + ",expires=" + std::to_string(expiring) + ",avg_ttl=0\r\n";
}

}  // namespace tool::agent

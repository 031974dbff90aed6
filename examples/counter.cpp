// A state machine in memory, on three nodes. Each entry adds a number. See docs/guides/state-machine.md.
#include <unistd.h>

#include <artillery/node.hpp>
#include <artillery/replication/replicated_log.hpp>
#include <asio/detached.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <atomic>
#include <charconv>
#include <iostream>

using namespace artillery;
using namespace artillery::replication;

struct counter final : state_machine {
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    for (const committed_entry& entry : entries) {
      const std::string_view text = entry.data.text();
      std::uint64_t amount = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), amount);
      const bool is_number = error == std::errc{} && end == text.data() + text.size();
      results.emplace_back(is_number ? std::to_string(sum += amount) : "not a number");  // a bad entry must not throw
      applied = entry.index;
    }
  }
  std::uint64_t last_applied() override { return applied; }
  void write_snapshot(snapshot_writer& out) override { out.write_text(std::to_string(sum)); }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override {
    sum = std::stoull(in.read_text());
    applied = index;
  }

  std::atomic<std::uint64_t> sum = 0;  // the program reads it while the log's thread writes it
  std::uint64_t applied = 0;
};

int main() {
  asio::thread_pool pool{1};
  node_config config;
  config.cluster = "counter-" + std::to_string(getpid());  // ignores other runs on this machine
  config.expect = 3;
  node a{pool.get_executor(), config}, b{pool.get_executor(), config}, c{pool.get_executor(), config};
  for (node* each : {&a, &b, &c}) each->async_run(asio::detached);

  counter at_a, at_b, at_c;
  replicated_log log_a{a, at_a}, log_b{b, at_b}, log_c{c, at_c};
  for (replicated_log* each : {&log_a, &log_b, &log_c}) each->async_run(asio::detached);

  log_a.async_submit("40", asio::use_future).get();  // any node takes entries
  const submit_result added = log_b.async_submit("2", asio::use_future).get();
  std::cout << "entry " << added.index << " returns " << added.value.value_or("nothing").text() << '\n';

  if (!log_c.try_barrier()) log_c.async_barrier(asio::use_future).get();
  std::cout << "c reads " << at_c.sum << '\n';  // 42: the read is linearizable
  return at_c.sum == 42 ? 0 : 1;
}

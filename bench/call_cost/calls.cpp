// Makes a number of calls from 16 coroutines on one thread, with both ends in this process. bench/call_cost.py counts
// the instructions.
//
//   bench_call_cost <reads|messages|timer> <calls>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <chrono>
#include <exception>
#include <functional>
#include <iostream>
#include <string>

#include "artillery/membership.hpp"
#include "artillery/replication.hpp"

namespace {

using namespace artillery;
using asio::use_awaitable;
using task = asio::awaitable<void>;

constexpr int callers = 16;

/// Runs copies of a coroutine to their end.
void run(asio::io_context& context, int copies, const std::function<task()>& each) {
  int left = copies;
  for (int i = 0; i < copies; ++i) {
    asio::co_spawn(context, each(), [&left](const std::exception_ptr& error) {
      if (error) std::rethrow_exception(error);
      --left;
    });
  }
  while (left > 0) context.run_one();
}

void read_keys(asio::io_context& context, int each) {
  replication::replica_config config;
  config.self = {{0, 1}, 1};
  replication::replica only{context.get_executor(), config};
  only.async_run(asio::detached);
  replication::view chain;
  chain.chain = chain.epoch = 1;
  run(context, 1, [&]() -> task {
    co_await only.async_next_event(use_awaitable);
    chain.replicas.push_back({config.self, only.local_endpoint()});
    co_await only.async_adopt(chain, use_awaitable);
  });
  replication::client_config reaches;
  reaches.replicas = {only.local_endpoint()};
  replication::client reader{context.get_executor(), reaches};
  reader.async_run(asio::detached);
  run(context, 1, [&]() -> task { co_await reader.async_put("key", "value", use_awaitable); });
  run(context, callers, [&]() -> task {
    for (int i = 0; i < each; ++i) co_await reader.async_read("key", replication::strong, use_awaitable);
  });
}

void send_messages(asio::io_context& context, int each) {
  membership::config config = membership::config::wan();  // valgrind delays the probes
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  membership::cluster sender{context.get_executor(), config};
  membership::cluster receiver{context.get_executor(), config};
  membership::subscription topic = receiver.subscribe("topic");
  sender.async_run(asio::detached);
  receiver.async_run(asio::detached);
  run(context, 1, [&]() -> task {
    sender.add_seed(co_await receiver.async_ready(use_awaitable));
    co_await sender.async_wait_synced(std::chrono::minutes{1}, use_awaitable);
  });
  run(context, callers, [&]() -> task {
    for (int i = 0; i < each; ++i) {
      co_await sender.async_send(receiver.id(), "topic", "text", {}, use_awaitable);
      co_await topic.async_next(use_awaitable);
    }
  });
}

void wait_for_timers(asio::io_context& context, int each) {
  run(context, callers, [&]() -> task {
    asio::steady_timer expired{context};
    for (int i = 0; i < each; ++i) co_await expired.async_wait(use_awaitable);
  });
}

}  // namespace

int main(int count, char** words) try {
  const std::string what = count == 3 ? words[1] : "";
  if (what != "reads" && what != "messages" && what != "timer") {
    std::cerr << "usage: bench_call_cost <reads|messages|timer> <calls>\n";
    return 2;
  }
  asio::io_context context;
  const auto calls = what == "reads" ? read_keys : what == "messages" ? send_messages : wait_for_timers;
  calls(context, std::stoi(words[2]) / callers);
} catch (const std::exception& error) {
  std::cerr << "bench_call_cost: " << error.what() << '\n';
  return 1;
}

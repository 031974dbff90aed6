// A replica and a client without a node. The program itself decides which view of the chain is in force. Here the view
// is a variable. In a real program, it is a row in a linearizable store that all replicas share.
#include <algorithm>
#include <artillery/replication.hpp>
#include <artillery/replication/quorum_authority.hpp>
#include <asio/detached.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <iostream>
#include <mutex>
#include <utility>

using artillery::errc;
using namespace artillery::replication;

class view_variable final : public authority {
public:
  void read(read_handler done) override {
    const chosen_view now = newest();
    done(now.view.epoch == 0 ? errc::timed_out : std::error_code{}, now, true);  // the replica retries
  }
  void compare_and_swap(std::uint64_t expected, view next, view_handler done) override {
    std::unique_lock guard{mutex_};
    const bool is_chosen = newest_.view.epoch == expected;
    if (is_chosen) newest_.view = std::move(next);
    const chosen_view now = newest_;
    guard.unlock();
    done(is_chosen ? std::error_code{} : errc::stale_epoch, now);
  }
  void renew(const replica_id& who, std::uint64_t epoch, done_handler done) override {
    const view now = newest().view;
    if (now.epoch != epoch) return done(errc::stale_epoch);
    const bool is_listed = std::ranges::any_of(now.replicas, [&](const member& each) { return each.id == who; });
    done(is_listed ? std::error_code{} : errc::not_serving);
  }

private:
  chosen_view newest() {
    const std::lock_guard guard{mutex_};
    return newest_;
  }
  std::mutex mutex_;
  chosen_view newest_;
};

int main() {
  asio::thread_pool pool{1};
  view_variable decides;
  replica_config config;
  config.self = {artillery::node_id{1, 1}, 1};
  replica first{pool.get_executor(), config, {}, decides};
  first.async_run(asio::detached);
  first.async_next_event(asio::use_future).get();  // it listens
  decides.compare_and_swap(0, first_view(config.chain, {{config.self, first.local_endpoint()}}), [](auto&&...) {});

  client_config reaches;
  reaches.replicas = {first.local_endpoint()};
  client writer{pool.get_executor(), reaches};
  writer.async_run(asio::detached);
  writer.async_put("greeting", "hello", asio::use_future).get();
  std::cout << first.async_read("greeting", strong, asio::use_future).get().value->text() << '\n';
}

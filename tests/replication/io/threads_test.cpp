#include <array>
#include <asio/detached.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "loopback_chain.hpp"

// Several threads run the replicas' contexts, while other threads read.

namespace artillery::replication {
namespace {

/// Threads that run a context until this object is destroyed.
class crew {
public:
  crew(asio::io_context& io, int size) : work_{asio::make_work_guard(io)}, io_{io} {
    for (int i = 0; i < size; ++i) threads_.emplace_back([&io] { io.run(); });
  }
  ~crew() {
    work_.reset();
    io_.stop();
    for (std::thread& each : threads_) each.join();
  }
  crew(const crew&) = delete;
  crew& operator=(const crew&) = delete;

private:
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  asio::io_context& io_;
  std::vector<std::thread> threads_;
};

/// A value that contains the number of its write, and shows whether it is complete.
bytes value_of(std::uint64_t number, std::size_t size) {
  std::string text = std::to_string(number) + ":";
  const char filler = static_cast<char>('a' + number % 26);
  text.resize(text.size() + size, filler);
  return text;
}

std::optional<std::uint64_t> number_in(const bytes& value) {
  const std::string_view text = value.text();
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const std::uint64_t number = std::stoull(std::string{text.substr(0, colon)});
  const char filler = static_cast<char>('a' + number % 26);
  if (text.find_first_not_of(filler, colon + 1) != std::string_view::npos) return std::nullopt;
  return number;
}

/// Makes a replica a chain of its own. Returns the configuration of its clients.
client_config start_alone(asio::io_context& io, replica& here) {
  here.async_run(asio::detached);
  REQUIRE(net::runs_until(io, [&] { return !here.local_endpoint().is_none(); }));
  view only;
  only.chain = 1;
  only.epoch = 1;
  only.replicas.push_back({name_of(0), here.local_endpoint()});
  here.async_adopt(only, asio::detached);
  client_config config;
  config.cluster = "test";
  config.replicas = {here.local_endpoint()};
  return config;
}

/// A store that notes which threads read it.
class watched_store final : public store {
public:
  using store::fetch;
  stored fetch(std::string_view key) const override {
    const std::lock_guard guard{mutex_};
    readers_.insert(std::this_thread::get_id());
    return objects_.fetch(key);
  }
  stored fetch_at(std::string_view key, std::uint64_t at) const override { return objects_.fetch_at(key, at); }
  void apply(std::string_view key, const stored& written) override { objects_.apply(key, written); }
  void commit(std::string_view key, std::uint64_t seq) override { objects_.commit(key, seq); }
  std::vector<object> copy_part(std::size_t, std::uint64_t) const override { return {}; }
  void clear() override { objects_.clear(); }
  std::size_t size() const override { return objects_.size(); }

  [[nodiscard]] std::set<std::thread::id> take_readers() {
    const std::lock_guard guard{mutex_};
    return std::exchange(readers_, {});
  }

private:
  memory_store objects_;
  mutable std::mutex mutex_;
  mutable std::set<std::thread::id> readers_;
};

}  // namespace

TEST_CASE("reads of clients on several threads are neither stale nor torn during concurrent writes",
          "[replication][threads]") {
  asio::thread_pool pool{2};
  loopback_chain chain{3, read_mode::apportioned, {}, {pool.get_executor(), pool.get_executor()}};
  REQUIRE(chain.put("k", value_of(0, 50)).result().applied);
  std::vector<client> clients;
  for (int i = 0; i < 4; ++i) clients.emplace_back(chain.make_client()).async_run(asio::detached);
  std::uint64_t newest = 0;  // that was acknowledged, or that a read has returned
  std::uint64_t reads = 0;
  std::size_t running = clients.size();
  bool is_over = false;
  std::function<void(client&)> read = [&](client& by) {
    by.async_read("k", strong, [&, least = newest](std::error_code error, const read_result& found) {
      REQUIRE_FALSE(error);
      const auto number = number_in(found.value.value_or(bytes{}));
      REQUIRE(number >= least);
      newest = std::max(newest, number.value_or(0));
      ++reads;
      is_over ? void(--running) : read(by);
    });
  };
  for (client& each : clients) read(each);
  for (std::uint64_t round = 1; round <= 200; ++round) {
    REQUIRE(chain.put("k", value_of(round, round % 10 == 0 ? 3000 : 50)).result().applied);
    newest = round;
  }
  is_over = true;
  REQUIRE(chain.until([&] { return running == 0; }));
  std::uint64_t counted = 0;
  for (std::size_t i = 0; i < chain.size(); ++i)
    counted += chain.at(i).counters().local_reads + chain.at(i).counters().dirty_reads;
  CHECK(counted >= reads);

  const write_result erased = chain.erase("k").result();
  for (std::size_t i = 0; i < chain.size(); ++i) {
    const read_result absent = chain.read_at(i, "k").result();
    CHECK_FALSE(absent.found());
    CHECK(absent.as_of.seq >= erased.version.seq);
  }
}

TEST_CASE("a read on another thread does not return a write that is not committed", "[replication][threads]") {
  asio::thread_pool pool{1};
  loopback_chain chain{2, read_mode::apportioned, {}, {pool.get_executor()}};
  REQUIRE(chain.put("clean", "old").result().applied);
  REQUIRE(chain.put("dirty", "old").result().applied);
  chain.kill(1);
  chain.client().async_put("dirty", "new", asio::detached);
  REQUIRE(chain.until([&] { return chain.at(0).status().dirty_objects == 1; }));
  CHECK(chain.read_at(0, "clean").result().value == bytes{"old"});
  const auto at_head = read_options{routing::to(name_of(0).node)}.timeout(200ms);
  const read_outcome waiting =
      chain.wait([&](read_outcome done) { chain.client().async_read("dirty", strong, at_head, done); }, read_outcome{});
  CHECK(waiting.error() == errc::timed_out);
}

TEST_CASE("clients of an executor that does not run are served elsewhere, and the log says why",
          "[replication][threads]") {
  asio::io_context never_run;
  asio::io_context io;
  std::string logged;
  replica_options options;
  options.clients_on = {never_run.get_executor()};
  options.log = [&](log_level, std::string_view, std::string_view text) { logged += text; };
  replica_config limited = config_of(0);
  limited.clients_max = 2;  // the connection that waits for the executor counts, too
  replica here{io.get_executor(), limited, options};
  client user{io.get_executor(), start_alone(io, here)};
  user.async_run(asio::detached);
  write_outcome written;
  user.async_put("k", "v", write_options{20s}, written);
  REQUIRE(net::runs_until(io, [&] { return written.done(); }));
  CHECK(written.result().applied);
  CHECK_THAT(logged, Catch::Contains("executor 0 of clients_on does not run") && Catch::Contains("raise clients_max"));
}

TEST_CASE("each executor for clients reads the store, until the replica is destroyed", "[replication][threads]") {
  asio::io_context io;
  asio::thread_pool first{1};
  asio::thread_pool second{1};
  auto objects = std::make_unique<watched_store>();
  replica_options options;
  options.clients_on = {first.get_executor(), second.get_executor()};
  std::optional<replica> here{std::in_place, io.get_executor(), config_of(0), options, *objects};
  const client_config config = start_alone(io, *here);
  std::array clients{client{io.get_executor(), config}, client{io.get_executor(), config}};
  const crew runner{io, 1};
  for (client& each : clients) {
    each.async_run(asio::detached);
    (void)each.async_put("k", "v", asio::use_future).get();
  }
  static_cast<void>(objects->take_readers());
  for (client& each : clients) CHECK(each.async_read("k", strong, asio::use_future).get().value == bytes{"v"});
  const auto id_in = [](asio::thread_pool& pool) {
    return asio::post(pool, std::packaged_task{[] { return std::this_thread::get_id(); }}).get();
  };
  CHECK(objects->take_readers() == std::set{id_in(first), id_in(second)});

  for (std::size_t i = 0; i < 1000; ++i) clients.at(i % 2).async_read("k", strong, asio::detached);
  (void)clients.front().async_read("k", strong, asio::use_future).get();
  for (std::size_t i = 0; i < 1000; ++i) clients.at(i % 2).async_read("k", strong, asio::detached);
  here.reset();
  objects.reset();  // a sanitizer reports any later read
}

TEST_CASE("reads from other threads are neither stale nor torn during concurrent writes", "[replication][threads]") {
  loopback_chain chain{3};
  constexpr std::size_t keys = 8;
  constexpr std::size_t readers = 3;
  // The newest acknowledged write of each key. A read must not return an older one than was acknowledged when it began.
  std::array<std::atomic<std::uint64_t>, keys> acknowledged{};
  std::atomic<bool> done{false};
  std::atomic<std::uint64_t> stale{0};
  std::atomic<std::uint64_t> torn{0};
  std::atomic<std::uint64_t> answered{0};
  std::atomic<std::uint64_t> asked{0};
  std::array<std::string, keys> names;
  for (std::size_t k = 0; k < keys; ++k) names[k] = "key " + std::to_string(k);

  const auto look = [&](const local_read& found, std::uint64_t least) {
    if (found.what == local_read::outcome::ask) return void(asked.fetch_add(1));
    answered.fetch_add(1);
    if (found.absent()) return void(least > 0 ? stale.fetch_add(1) : 0);
    const auto number = number_in(found.value);
    if (!number) return void(torn.fetch_add(1));
    if (*number < least) stale.fetch_add(1);
  };

  crew runners{chain.io(), 2};
  std::vector<std::thread> threads;
  for (std::size_t reader = 0; reader < readers; ++reader) {
    threads.emplace_back([&, reader] {
      detail::random random{reader};
      const replica& here = chain.at(reader % 3);
      std::vector<std::string_view> views{names.begin(), names.end()};
      std::array<local_read, keys> many;
      while (!done.load()) {
        const auto k = static_cast<std::size_t>(random.below(keys));
        const std::uint64_t least = acknowledged[k].load();
        look(here.try_read(names[k]), least);
        if (!random.chance(1, 20)) continue;
        std::array<std::uint64_t, keys> leasts;
        for (std::size_t i = 0; i < keys; ++i) leasts[i] = acknowledged[i].load();
        here.try_read(views, many);
        for (std::size_t i = 0; i < keys; ++i) look(many[i], leasts[i]);
        static_cast<void>(here.status());
        static_cast<void>(here.counters());
      }
    });
  }

  detail::random random{77};
  std::uint64_t written = 0;
  std::uint64_t read_back = 0;
  for (std::uint64_t round = 0; round < 150; ++round) {
    std::vector<std::future<write_result>> writes;
    for (std::size_t k = 0; k < keys; ++k) {
      const std::size_t size = random.chance(1, 10) ? 3000 : 50;
      writes.push_back(chain.client().async_put(names[k], value_of(round + 1, size), asio::use_future));
    }
    for (std::size_t k = 0; k < keys; ++k) {
      if (!writes[k].get().applied) continue;
      acknowledged[k].store(round + 1);
      ++written;
    }
    const auto k = static_cast<std::size_t>(random.below(keys));
    const read_result exact = chain.client().async_read(names[k], strong, asio::use_future).get();
    if (exact.found() && number_in(*exact.value) == round + 1) ++read_back;
  }
  done.store(true);
  for (std::thread& each : threads) each.join();
  REQUIRE(written == 150 * keys);
  REQUIRE(read_back == 150);
  REQUIRE(stale.load() == 0);
  REQUIRE(torn.load() == 0);
  REQUIRE(answered.load() > 0);
}

TEST_CASE("operations can be started from several threads at the same time", "[replication][threads]") {
  loopback_chain chain{3};
  crew runners{chain.io(), 2};
  std::atomic<int> applied{0};
  std::vector<std::thread> users;
  for (int user = 0; user < 4; ++user) {
    users.emplace_back([&chain, &applied, user] {
      std::vector<std::future<write_result>> writes;
      for (int i = 0; i < 100; ++i) {
        const std::string key = std::to_string(user) + "/" + std::to_string(i);
        writes.push_back(chain.client().async_put(key, key, asio::use_future));
      }
      for (auto& each : writes) applied += each.get().applied ? 1 : 0;
      for (int i = 0; i < 100; ++i) {
        const std::string key = std::to_string(user) + "/" + std::to_string(i);
        auto read = chain.client().async_read(key, strong, asio::use_future).get();
        applied += read.value == bytes{key} ? 1 : 0;
      }
    });
  }
  for (std::thread& each : users) each.join();
  REQUIRE(applied.load() == 800);
}

TEST_CASE("clients and replicas can be destroyed while other threads run their handlers", "[replication][threads]") {
  loopback_chain chain{1};
  const client_config config = chain.config_of_client();
  crew runners{chain.io(), 2};
  for (int round = 0; round < 40; ++round) {
    std::vector<std::future<write_result>> writes;
    {
      client doomed{chain.io().get_executor(), config};
      doomed.async_run(asio::detached);
      for (int i = 0; i < 20; ++i) writes.push_back(doomed.async_put("k", std::to_string(i), asio::use_future));
      if (round % 2 == 0) writes.front().wait();
    }
    for (auto& each : writes) {
      REQUIRE(each.wait_for(20s) == std::future_status::ready);
      try {
        (void)each.get();
      } catch (const std::system_error&) {  // operations_test checks which error
      }
    }
    auto objects = std::make_unique<memory_store>();
    {
      view only;
      only.chain = 1;
      only.epoch = 1;
      only.replicas.push_back({name_of(0), endpoint::v4(127, 0, 0, 1, 1)});
      replica doomed{chain.io().get_executor(), config_of(0), {}, *objects};
      doomed.async_run(asio::detached);
      auto adopted = doomed.async_adopt(only, asio::use_future);
      [[maybe_unused]] const auto read = doomed.async_read("k", strong, asio::use_future);
      if (round % 2 == 0) adopted.wait();
      static_cast<void>(doomed.try_read("k"));
    }
    objects.reset();
  }
}

}  // namespace artillery::replication

// Each public object is cancelled or destroyed at every step of its start and of its end.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "artillery/discovery.hpp"
#include "artillery/membership.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/backup.hpp"
#include "artillery/replication/memory_store.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "catch.hpp"
#include "net/event_loop.hpp"
#include "net/file/locked_directory.hpp"
#include "net/own_port.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/made_up_items.hpp"
#include "replication/storage/segment.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace artillery::replication;

namespace {

constexpr node_id own_id{1, 2};
const endpoint loopback = endpoint::v4(127, 0, 0, 1, 0);

enum class ending : std::uint8_t {
  cancel,   // the object is destroyed when its run has completed, or after a number of handlers
  destroy,  // the context goes on
  abandon   // the context is destroyed, too, and runs no further handler
};

bool is_unlocked(const std::string& directory) {
  net::locked_directory lock;
  return !std::filesystem::exists(directory) || !lock.open(directory);
}

template <class Object>
struct subject {
  std::function<std::unique_ptr<Object>(asio::io_context&)> make;
  std::function<bool(Object&)> has_started;
  std::vector<std::string> directories = {};
};

constexpr std::size_t all_handlers = 100'000;

/// Runs `before` handlers, and ends the object. If it is cancelled, `after` handlers run until it is destroyed. Returns
/// whether that was early: before the start was over, or with a limit for `after`, before the end was.
template <class Object>
bool ends_early(const subject<Object>& of, std::size_t before, ending how, std::size_t after = all_handlers) {
  INFO("before " << before << ", ending " << static_cast<int>(how) << ", after " << after);
  std::optional<std::error_code> ended;
  asio::cancellation_signal cancel;
  std::optional<asio::io_context> io{std::in_place};
  std::unique_ptr<Object> object = of.make(*io);
  object->async_run(asio::bind_cancellation_slot(cancel.slot(), [&](std::error_code error) { ended = error; }));
  std::size_t count = 0;
  REQUIRE(net::runs_until(*io, [&] { return count++ == before || ended || of.has_started(*object); }));
  while (count <= before && io->poll_one() != 0) ++count;
  bool is_early = count > before;
  if (how == ending::cancel) {
    cancel.emit(asio::cancellation_type::terminal);
    count = 0;
    REQUIRE(net::runs_until(*io, [&] { return count++ == after || ended; }));
    if (after != all_handlers) is_early = !ended;
    for (const std::string& each : of.directories) CHECK((!ended || is_unlocked(each)));
  }
  object.reset();
  for (const std::string& each : of.directories) CHECK(is_unlocked(each));
  if (how != ending::abandon) {
    REQUIRE(net::runs_until(*io, [&] { return ended.has_value(); }));
    INFO(ended->message());
    CHECK((*ended == asio::error::operation_aborted || *ended == errc::not_running));
    net::run_ready(*io);
  }
  io.reset();
  for (const std::string& each : of.directories) CHECK(is_unlocked(each));
  return is_early;
}

template <class Object>
void sweep(const subject<Object>& of, std::size_t steps_max = all_handlers) {
  for (const ending how : {ending::cancel, ending::destroy, ending::abandon}) {
    for (std::size_t before = 0; before < steps_max && ends_early(of, before, how); ++before) {
    }
  }
  for (std::size_t after = 0; ends_early(of, all_handlers, ending::cancel, after); ++after) {
  }
}

/// Writes a log with `committed` records that go into the store, and then `open` ones that go through the core.
void write_log(const std::string& directory, std::uint64_t committed, std::uint64_t open) {
  memory_store objects{1};
  chain_disk log{{}};
  REQUIRE_FALSE(log.open(directory, {1, own_id}, objects));
  log.keep(kept_name{1});
  log.keep(kept_epoch{1});
  for (std::uint64_t seq = 1; seq <= committed + open; ++seq) {
    log.keep(kept_record{storage_items::put(seq, "k" + std::to_string(seq), "v")});
    if (seq <= committed) log.keep(kept_committed{seq});
  }
}

replica_config config_of_replica() {
  replica_config config;
  config.cluster = "test";
  config.self = {own_id, 1};
  return config;
}

replica_options options_of_replica(const std::string& directory) {
  replica_options options;
  options.listen = loopback;
  options.directory = directory;
  return options;
}

view view_of_one() {
  view alone;
  alone.chain = 1;
  alone.epoch = 1;
  alone.replicas = {{{own_id, 1}, loopback.with_port(tests::own_port())}};  // nobody connects to it
  return alone;
}

/// Holds the thread that fills it at one object.
class holding_store final : public store {
public:
  explicit holding_store(std::size_t holds_at) : holds_at_{holds_at} {}

  [[nodiscard]] stored fetch(std::string_view key) const override { return objects_.fetch(key); }
  using store::fetch;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const override {
    return objects_.fetch_at(key, watermark);
  }
  void apply(std::string_view key, const stored& written) override {
    if (++applied == holds_at_) {
      holds.set_value();
      goes_on.get_future().wait();
    }
    objects_.apply(key, written);
  }
  void commit(std::string_view key, std::uint64_t seq) override { objects_.commit(key, seq); }
  [[nodiscard]] std::size_t parts() const override { return objects_.parts(); }
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override {
    return objects_.copy_part(part, watermark);
  }
  void clear() override { objects_.clear(); }
  [[nodiscard]] std::size_t size() const override { return objects_.size(); }

  std::promise<void> holds;
  std::promise<void> goes_on;
  std::atomic<std::size_t> applied{0};

private:
  std::size_t holds_at_;
  memory_store objects_{1};
};

}  // namespace

TEST_CASE("a replica with a directory can end at every step of its start, of a backup, and of its end", "[ending]") {
  const support::scratch_directory scratch;
  const std::string directory = scratch.file("chain");
  write_log(directory, 5, 1100);
  const bool has_threads = GENERATE(false, true);
  const view alone = view_of_one();
  bool has_backup = false;
  const auto make = [&](asio::io_context& io) {
    replica_options options = options_of_replica(directory);
    if (!has_threads) options.copies_on = options.disk_on = io.get_executor();
    auto made = std::make_unique<replica>(io.get_executor(), config_of_replica(), options);
    made->async_adopt(alone, [](std::error_code error) { CHECK(error != errc::invalid_configuration); });
    has_backup = false;
    return made;
  };
  std::size_t pieces = 0;
  const auto has_started = [&](replica& one) {
    if (one.status().commit >= 1105 && !std::exchange(has_backup, true)) {
      pieces = 0;
      async_back_up(
          one,
          [&](const bytes&, const auto& taken) {
            if (++pieces == 1) taken({});
          },
          asio::detached);
    }
    return has_backup && pieces != 0;
  };
  // The backup has a step for each part of the store. The first ones stand for all.
  sweep<replica>({make, has_started, {directory}}, 50);
}

TEST_CASE("a replica can end at every step while it sets a damaged log aside", "[ending]") {
  const support::scratch_directory scratch;
  const std::string directory = scratch.file("chain");
  const bool has_threads = GENERATE(false, true);
  static_authority decides{view_of_one()};
  const auto make = [&](asio::io_context& io) {
    std::filesystem::remove_all(directory);
    std::filesystem::create_directory(directory);
    std::ofstream{directory + "/" + segment_name(1)} << "no log";
    replica_options options = options_of_replica(directory);
    if (!has_threads) options.copies_on = options.disk_on = io.get_executor();
    return std::make_unique<replica>(io.get_executor(), config_of_replica(), options, decides);
  };
  sweep<replica>({make, [](replica& one) { return !one.local_endpoint().none(); }, {directory}});
}

TEST_CASE("closing a directory ends its reading at the next item", "[ending]") {
  const support::scratch_directory scratch;
  const std::string directory = scratch.file("chain");
  write_log(directory, 20, 0);
  const std::size_t holds_at = GENERATE(1U, 10U, 20U);
  holding_store objects{holds_at};
  chain_disk log{{}, {}, std::chrono::seconds{1}, duration{0}};  // `close` does not wait
  auto opened = std::async(std::launch::async, [&] { return log.open(directory, {1, own_id}, objects); });
  objects.holds.get_future().wait();
  CHECK_FALSE(log.close());
  objects.goes_on.set_value();
  CHECK(opened.get().code == std::errc::operation_canceled);
  CHECK(objects.applied == holds_at);
  CHECK(is_unlocked(directory));
}

TEST_CASE("a replica that ends while it reads leaves directory and store to the next one", "[ending]") {
  const support::scratch_directory scratch;
  const std::string directory = scratch.file("chain");
  write_log(directory, 20, 0);
  holding_store objects{GENERATE(1U, 10U, 20U)};
  const bool is_cancelled = GENERATE(false, true);
  asio::io_context io;
  asio::cancellation_signal cancel;
  std::optional<std::error_code> ended;
  std::optional<replica> first{std::in_place, io.get_executor(), config_of_replica(), options_of_replica(directory),
                               objects};
  first->async_run(asio::bind_cancellation_slot(cancel.slot(), [&](std::error_code error) { ended = error; }));
  net::run_ready(io);
  objects.holds.get_future().wait();

  // The replica waits for the thread, so the store must not hold it any longer. It is still in the middle of the log.
  if (is_cancelled) cancel.emit(asio::cancellation_type::terminal);
  objects.goes_on.set_value();
  if (is_cancelled)
    REQUIRE(net::runs_until(io, [&] { return ended.has_value(); }));
  else
    first.reset();
  CHECK(is_unlocked(directory));

  replica second{io.get_executor(), config_of_replica(), options_of_replica(directory), objects};
  second.async_run(asio::detached);
  REQUIRE(net::runs_until(io, [&] { return !second.local_endpoint().none(); }));
  CHECK(ended == std::error_code{asio::error::operation_aborted});
  CHECK(objects.size() == 20);
}

TEST_CASE("a voter can end at every step of its start and of its end", "[ending]") {
  const support::scratch_directory scratch;
  quorum_config config;
  config.node = own_id;
  config.directory = scratch.file("register");
  bool has_asked = false;
  bool is_founded = false;
  const auto make = [&](asio::io_context& io) {
    std::filesystem::remove_all(config.directory);
    has_asked = is_founded = false;
    return std::make_unique<quorum_authority>(io.get_executor(), config);
  };
  const auto has_started = [&](quorum_authority& one) {
    if (one.local_endpoint().none() || std::exchange(has_asked, true)) return is_founded;
    REQUIRE_FALSE(one.use_voters({{own_id, one.local_endpoint()}}));
    one.async_found(first_view(1, {{{own_id, 1}, one.local_endpoint()}}),
                    [&](std::error_code error, const auto&) { is_founded = !error; });
    return false;
  };
  sweep<quorum_authority>({make, has_started, {config.directory}});
}

TEST_CASE("a client can end at every step of its first write and of its end", "[ending]") {
  asio::io_context elsewhere;
  replica server{elsewhere.get_executor(), config_of_replica(), options_of_replica({})};
  server.async_run(asio::detached);
  REQUIRE(net::runs_until(elsewhere, [&] { return !server.local_endpoint().none(); }));
  view alone = view_of_one();
  alone.replicas.front().at = server.local_endpoint();
  server.async_adopt(alone, asio::detached);
  [[maybe_unused]] const auto serving = std::async(std::launch::async, [&] { elsewhere.run(); });
  const std::shared_ptr<void> at_end{nullptr, [&](void*) { elsewhere.stop(); }};

  client_config config;
  config.cluster = "test";
  config.replicas = {server.local_endpoint()};
  bool has_written = false;
  const auto make = [&](asio::io_context& io) {
    has_written = false;
    auto made = std::make_unique<client>(io.get_executor(), config);
    made->async_put("k", "v", [&](std::error_code error, const write_result&) { has_written = !error; });
    return made;
  };
  sweep<client>({make, [&](client&) { return has_written; }});
}

TEST_CASE("a member of a cluster can end at every step of its start and of its end", "[ending]") {
  const support::scratch_directory scratch;
  membership::config config;
  config.bind = loopback;
  config.snapshot = scratch.file("members");
  const auto make = [&](asio::io_context& io) {
    return std::make_unique<membership::cluster>(io.get_executor(), config);
  };
  sweep<membership::cluster>({make, [](membership::cluster&) { return true; }});
}

TEST_CASE("a beacon can end at every step of its start and of its end", "[ending]") {
  discovery::config config;
  config.interfaces = {"lo"};
  config.port = tests::own_port();
  const auto make = [&](asio::io_context& io) {
    return std::make_unique<discovery::beacon>(io.get_executor(), config);
  };
  sweep<discovery::beacon>({make, [](discovery::beacon&) { return true; }});
}

TEST_CASE("a node with a directory can end at every step of its start and of its end", "[ending]") {
  const support::scratch_directory scratch;
  node_config config;
  config.bind = loopback;
  config.discovery_port = tests::own_port();
  config.directory = scratch.file("node");
  config.expect = GENERATE(1U, 3U);
  const auto make = [&](asio::io_context& io) { return std::make_unique<node>(io.get_executor(), config); };
  const auto has_started = [&](node& one) {
    return config.expect == 1 ? one.status().chain == chain_state::formed : one.status().members == 1;
  };
  const std::string& home = config.directory;
  sweep<node>({make, has_started, {home, home + "/chain", home + "/register"}});
}

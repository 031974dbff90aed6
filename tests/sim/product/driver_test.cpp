#include "artillery/sim/driver.hpp"

#include <sys/resource.h>

#include <asio/io_context.hpp>
#include <csignal>

#include "catch.hpp"
#include "sim/product/scratch_folder.hpp"

namespace driver_test {

using namespace artillery;
using namespace std::chrono_literals;
using texts = std::vector<std::string>;

/// Notes its inputs.
struct diarist final : sim::program {
  explicit diarist(texts& into, std::size_t kept = 100) : inputs{into}, keeps{kept} {}
  std::size_t recover(const std::vector<bytes>& records) override {
    for (const bytes& each : records) inputs.push_back("record " + std::string{each.text()});
    return keeps;
  }
  void start(time_point, network_effects&) override { inputs.emplace_back("start"); }
  void receive(const connection& from, const bytes& message, time_point, network_effects& out) override {
    inputs.push_back((from.is_stream ? "frame " : "datagram ") + std::string{message.text()});
    if (message == bytes{"ping"}) out.send(from, as_bytes("pong"));
  }
  void link(const connection& which, link_state state, time_point, network_effects&) override {
    inputs.push_back((state == link_state::up ? "up " : "down ") + std::to_string(which.number));
  }
  void completed(operation op, std::error_code error, time_point, network_effects&) override {
    inputs.push_back((error ? "failed " : "durable ") + std::to_string(op));
  }
  void expire(time_point, network_effects&) override {
    if (is_stuck) return;
    inputs.emplace_back("timer");
    deadline = time_point::max();
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const override { return deadline; }

  texts& inputs;
  std::size_t keeps;
  std::optional<time_point> deadline;
  bool is_stuck = false;
};

using user_call = std::function<void(sim::program&, time_point, network_effects&)>;

void run_until(asio::io_context& context, const std::function<bool()>& done) {
  context.restart();
  for (const time_point end = clock::now() + 30s; !done() && clock::now() < end;) context.run_one_for(1s);
  REQUIRE(done());
}

struct process {
  process(asio::io_context& on, sim::driver_config config = {}, std::size_t keeps = 100) : context{on} {
    config.log = [this](log_level, std::string_view, std::string_view text) { log += text; };
    driver.emplace(context.get_executor(), config, std::make_unique<diarist>(inputs, keeps));
    driver->async_run([this](std::error_code error) { ended = error; });
    run_until(context, [this] { return ended || !driver->local_endpoint().is_none(); });
  }
  process(const process&) = delete;
  process& operator=(const process&) = delete;
  ~process() {
    driver.reset();
    for (context.restart(); !ended;) context.run_one();
  }

  std::error_code call(const user_call& input) {
    std::optional<std::error_code> result;
    driver->async_call(input, [&](std::error_code error) { result = error; });
    run_until(context, [&] { return result.has_value(); });
    return *result;
  }
  void persist(const texts& records) {
    const std::size_t before = inputs.size();
    call([&](sim::program&, time_point, network_effects& out) {
      for (const bytes& each : std::vector<bytes>(records.begin(), records.end())) out.persist(++writes, {&each, 1});
    });
    run_until(context, [&] { return ended || inputs.size() == before + records.size(); });
  }
  std::error_code end() {
    run_until(context, [this] { return ended.has_value(); });
    return *ended;
  }
  [[nodiscard]] bool has_logged(const std::string& part) const { return log.find(part) != std::string::npos; }

  asio::io_context& context;
  texts inputs;
  std::string log;
  operation writes = 0;
  std::optional<std::error_code> ended;
  std::optional<sim::driver> driver;
};

/// Steps of a conversation, with the number of inputs that the caller has after each.
std::vector<std::pair<user_call, std::size_t>> conversation(endpoint peer, endpoint nobody) {
  const bytes record{"x"};
  return {{[=](auto&, auto, auto& out) { out.send(connection::datagram(peer), as_bytes("ping")); }, 2},
          {[=](auto&, auto, auto& out) { out.open(1, peer); }, 3},
          {[=](auto&, auto, auto& out) { out.send(connection::stream(1), as_bytes("ping")); }, 4},
          {[=](auto&, auto, auto& out) { out.close(1); }, 4},
          {[=](auto&, auto, auto& out) { out.open(3, nobody); }, 5},
          {[=](auto&, auto, auto& out) { out.persist(9, {&record, 1}); }, 6},
          {[=](auto& self, auto now, auto&) { dynamic_cast<diarist&>(self).deadline = now + 5ms; }, 7}};
}

TEST_CASE("a program receives the same inputs on real sockets as in a world") {
  texts simulated_caller;
  texts simulated_peer;
  sim::world world{1};
  const endpoint at = endpoint::v4(10, 0, 0, 1, 1);
  world.add(at, std::make_unique<diarist>(simulated_caller));
  world.add(at.with_port(2), std::make_unique<diarist>(simulated_peer));
  for (const auto& step : conversation(at.with_port(2), at.with_port(3))) {
    world.call(0, step.first);
    world.run_for(10s);
  }

  const sim_product::scratch_folder folder;
  asio::io_context context;
  process caller{context, {.directory = folder.path}};
  process peer{context};
  const endpoint nobody = process{context}.driver->local_endpoint();
  for (const auto& step : conversation(peer.driver->local_endpoint(), nobody)) {
    CHECK_FALSE(caller.call(step.first));
    run_until(context, [&] { return caller.inputs.size() >= step.second; });
  }
  run_until(context, [&] { return peer.inputs.size() >= simulated_peer.size(); });
  CHECK(caller.inputs == texts{"start", "datagram pong", "up 1", "frame pong", "down 3", "durable 9", "timer"});
  CHECK(caller.inputs == simulated_caller);
  CHECK(peer.inputs == simulated_peer);
}

TEST_CASE("records outlast the driver, unless recover removes them") {
  const sim_product::scratch_folder folder;
  const sim::driver_config config{.directory = folder.path + "/new/folder"};
  asio::io_context context;
  {
    process first{context, config};
    first.persist({"a", "", "c"});
    CHECK(first.inputs == texts{"start", "durable 1", "durable 2", "durable 3"});
    process second{context, config};
    CHECK(second.end() == std::errc::device_or_resource_busy);
  }
  process{context, config, 2}.persist({"d"});
  CHECK(process{context, config}.inputs == texts{"record a", "record ", "record d", "start"});
}

TEST_CASE("the driver removes a torn last write, and refuses a file that is damaged before it") {
  const sim_product::scratch_folder folder;
  const sim::driver_config config{.directory = folder.path};
  asio::io_context context;
  process{context, config}.persist({"first"});
  const std::size_t first_end = folder.read("records").size();
  process{context, config}.persist({"second", "third"});
  const std::string whole = folder.read("records");
  for (std::size_t at = 0; at < whole.size(); ++at) {
    std::string damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    folder.write("records",
                 at >= first_end && at % 2 == 0 ? whole.substr(0, at) + std::string(at % 4 * 50, '\0') : damaged);
    process started{context, config};
    INFO("byte " << at << ": " << started.log);
    if (at >= first_end) {
      CHECK(started.inputs == texts{"record first", "start"});
      CHECK(folder.read("records") == whole.substr(0, first_end));
    } else {
      CHECK(started.end() == (at < 20 ? errc::unsupported_version : errc::checksum_mismatch));
      CHECK(started.has_logged(folder.path));
      CHECK(folder.read("records") == damaged);
    }
  }
}

TEST_CASE("a record that the disk or the queue cannot take fails in order, and later ones are kept") {
  const sim_product::scratch_folder folder;
  asio::io_context context;
  {
    process writer{context, {.directory = folder.path}};
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_FSIZE, &usual) == 0);
    const rlimit small{1 << 20, usual.rlim_max};
    const auto handler = std::signal(SIGXFSZ, SIG_IGN);
    REQUIRE(::setrlimit(RLIMIT_FSIZE, &small) == 0);
    writer.persist({std::string(2 << 20, 'x')});
    ::setrlimit(RLIMIT_FSIZE, &usual);
    std::signal(SIGXFSZ, handler);
    writer.call([](sim::program&, time_point, network_effects& out) {
      const std::vector<bytes> slices(65, std::string(1 << 20, 'x'));
      const bytes last{"last"};
      out.persist(2, slices);
      out.persist(3, {&last, 1});
    });
    run_until(context, [&] { return writer.inputs.size() == 4; });
    CHECK(writer.inputs == texts{"start", "failed 1", "failed 2", "durable 3"});
    CHECK(writer.has_logged("cannot write to " + folder.path));
  }
  CHECK(process{context, {.directory = folder.path}}.inputs == texts{"record last", "start"});
}

TEST_CASE("the driver stops with a reason if the program or its configuration is wrong") {
  asio::io_context context;
  process one{context};
  SECTION("an exception") {
    CHECK(one.call([](auto&&...) { throw std::runtime_error{"boom"}; }) == errc::invariant_broken);
    CHECK(one.has_logged("the program threw an exception: boom"));
    CHECK(one.call([](auto&&...) {}) == errc::not_running);
  }
  SECTION("a deadline that does not advance") {
    one.call([](sim::program& self, time_point now, network_effects&) {
      dynamic_cast<diarist&>(self).is_stuck = true;
      dynamic_cast<diarist&>(self).deadline = now;
    });
    CHECK(one.end() == errc::invariant_broken);
    CHECK(one.has_logged("deadline must be in the future"));
  }
  SECTION("persist without a directory") {
    one.persist({"a"});
    CHECK(one.end() == errc::invalid_configuration);
    CHECK(one.has_logged("set driver_config::directory"));
  }
  SECTION("a port in use") {
    process other{context, {.bind = one.driver->local_endpoint()}};
    CHECK(other.end() == std::errc::address_in_use);
    CHECK(other.inputs.empty());
  }
  SECTION("limits that contradict each other") {
    CHECK(process{context, {.streams = {.queue_bytes_max = 1}}}.end() == errc::invalid_configuration);
  }
}

}  // namespace driver_test

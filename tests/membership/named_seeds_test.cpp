// Tests when the names of seeds are looked up, with a resolver of the test's own.
#include "membership/io/named_seeds.hpp"

#include <asio/executor_work_guard.hpp>
#include <future>
#include <memory>
#include <mutex>

#include "running_cluster.hpp"

using namespace running;
using membership::named_seeds;
using net::host_addresses;
using net::host_name;

namespace {

/// A name server. Its thread-safe part is shared with the look-ups, which may outlive the test.
class name_server {
public:
  [[nodiscard]] std::function<host_addresses(const host_name&, bool)> resolver() const {
    return [all = all_](const host_name& name, bool) {
      const std::lock_guard guard{all->mutex};
      ++all->asked;
      if (name.host == "db.example" && !all->at.none()) return host_addresses{{all->at}, {}, all->ttl};
      return host_addresses{{}, std::make_error_code(std::errc::host_unreachable), {}};
    };
  }
  void answer(const endpoint& at) {
    const std::lock_guard guard{all_->mutex};
    all_->at = at;
  }
  void set_ttl(duration ttl) {
    const std::lock_guard guard{all_->mutex};
    all_->ttl = ttl;
  }
  [[nodiscard]] int asked() const {
    const std::lock_guard guard{all_->mutex};
    return all_->asked;
  }

private:
  struct shared {
    std::mutex mutex;
    endpoint at;
    duration ttl = 1h;
    int asked = 0;
  };
  std::shared_ptr<shared> all_ = std::make_shared<shared>();
};

/// A node that knows the name db.example.
struct seeking {
  seeking(duration retry, duration retry_max)
      : names{std::make_shared<named_seeds>(
            net::strand{context.get_executor()}, retry, retry_max,
            named_seeds::hooks{.look_up = server.resolver(),
                               .is_alone = [this] { return is_alone; },
                               .found = [this](const endpoint& at) { found.push_back(at); },
                               .failed = [this](const std::string&, std::error_code) { ++failures; }})} {}
  ~seeking() { names->stop(); }
  seeking(const seeking&) = delete;
  seeking& operator=(const seeking&) = delete;

  bool until(const std::function<bool()>& done) { return run_until(context, done, 30s); }

  asio::io_context context;
  asio::executor_work_guard<asio::io_context::executor_type> busy{context.get_executor()};
  name_server server;
  bool is_alone = true;
  int failures = 0;
  std::vector<endpoint> found;
  std::shared_ptr<named_seeds> names;
};

const endpoint old_place = endpoint::v4(10, 0, 0, 1, 7946);
const endpoint new_place = endpoint::v4(10, 0, 0, 2, 7946);

}  // namespace

TEST_CASE("the name of a seed is looked up until it has an address, and only the first failure is reported",
          "[membership][seed_addresses][name]") {
  seeking node{1ms, 4ms};
  CHECK(node.names->add({"db.example", 7946}, 8));
  REQUIRE(node.until([&] { return node.server.asked() >= 4; }));
  node.server.answer(old_place);
  CHECK(node.until([&] { return !node.found.empty(); }));
  CHECK(node.found.front() == old_place);
  CHECK(node.failures == 1);
}

TEST_CASE("a node looks up a known name again, since the address may have changed",
          "[membership][seed_addresses][name]") {
  seeking node{1ms, 4ms};
  node.server.answer(old_place);
  node.is_alone = GENERATE(true, false);
  CHECK(node.names->add({"db.example", 7946}, 8));
  REQUIRE(node.until([&] { return !node.found.empty(); }));
  node.server.answer(new_place);
  CHECK(node.until([&] { return node.found.back() == new_place; }));
  CHECK(node.names->name_of(new_place) == "db.example");
  CHECK(node.names->name_of(old_place).empty());
}

TEST_CASE("a node that is alone looks up a name again when its ttl ends", "[membership][seed_addresses][name]") {
  seeking node{1ms, 1h};
  node.server.answer(old_place);
  node.server.set_ttl(2ms);
  CHECK(node.names->add({"db.example", 7946}, 8));
  CHECK(node.until([&] { return node.server.asked() >= 30; }));  // pauses that double would take days
}

TEST_CASE("a name that is given again is looked up at once", "[membership][seed_addresses][name]") {
  seeking node{1h, 1h};
  node.server.answer(old_place);
  CHECK(node.names->add({"db.example", 7946}, 1));
  REQUIRE(node.until([&] { return !node.found.empty(); }));
  node.server.answer(new_place);
  CHECK(node.names->add({"db.example", 7946}, 1));
  CHECK(node.until([&] { return node.found.back() == new_place; }));
  CHECK_FALSE(node.names->add({"other.example", 7946}, 1));
}

TEST_CASE("a look-up that blocks delays neither the end of a node nor that of its context",
          "[membership][seed_addresses][name]") {
  const auto begun = std::make_shared<std::promise<void>>();
  const auto ended = std::make_shared<std::promise<void>>();
  std::promise<void> release;
  {
    asio::io_context context;
    const auto names = std::make_shared<named_seeds>(
        net::strand{context.get_executor()}, 1s, 1s,
        named_seeds::hooks{.look_up =
                               [begun, ended, released = release.get_future().share()](const host_name&, bool) {
                                 begun->set_value();
                                 released.wait();
                                 ended->set_value();
                                 return host_addresses{{old_place}, {}, {}};
                               },
                           .is_alone = [] { return true; },
                           .found = [](const endpoint&) { FAIL("the node has ended"); },
                           .failed = [](const std::string&, std::error_code) {}});
    CHECK(names->add({"db.example", 7946}, 8));
    REQUIRE(begun->get_future().wait_for(30s) == std::future_status::ready);
    names->stop();
  }
  release.set_value();
  CHECK(ended->get_future().wait_for(30s) == std::future_status::ready);
}

#include "net/serial_worker.hpp"

#include <future>
#include <string>

#include "catch.hpp"

namespace artillery::net {

TEST_CASE("a worker runs its jobs in order, also after it was idle", "[net]") {
  const bool is_detached = GENERATE(false, true);
  std::string order;
  serial_worker worker;
  for (int round = 0; round < 2; ++round) {
    for (const char name : {'a', 'b', 'c'}) worker.add([&order, name] { order += name; });
    is_detached ? worker.drain_detached() : worker.start();
    REQUIRE(worker.wait(std::chrono::minutes{1}));
  }
  CHECK(order == "abcabc");
}

TEST_CASE("a stopped worker drops the queued jobs, and its destructor waits for the running one", "[net]") {
  std::promise<void> began;
  std::promise<void> may_end;
  std::string ran;
  {
    serial_worker worker;
    worker.add([&, until = may_end.get_future().share()] {
      began.set_value();
      until.wait();
      ran += "running";
    });
    worker.add([&ran] { ran += " queued"; });
    const std::future<void> beginning = began.get_future();
    worker.start();
    beginning.wait();
    worker.stop();
    worker.add([&ran] { ran += " late"; });
    CHECK_FALSE(worker.wait(std::chrono::milliseconds{0}));
    may_end.set_value();
  }
  CHECK(ran == "running");
}

}  // namespace artillery::net

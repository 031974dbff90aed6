#include "net/disk_calls.hpp"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <future>
#include <memory>
#include <system_error>
#include <vector>

#include "catch.hpp"

namespace artillery::net {

TEST_CASE("calls of a disk run in order, and their results reach the executor", "[net]") {
  asio::io_context io;
  const auto busy = asio::make_work_guard(io);
  std::vector<int> order;
  int failures = 0;
  disk_calls calls{strand{io.get_executor()}, std::chrono::minutes{1}};
  for (int i = 0; i < 4; ++i) {
    const auto fail = [&order, i] {
      order.push_back(i);
      return std::make_error_code(std::errc::io_error);
    };
    calls.run(fail, [&failures](std::error_code error) { failures += error ? 1 : 0; });
  }
  CHECK(calls.wait() == std::errc::io_error);
  CHECK(order == std::vector{0, 1, 2, 3});
  while (failures < 4) REQUIRE(io.run_one_for(std::chrono::minutes{1}) != 0);
}

TEST_CASE("a call of a disk that hangs may outlive its owner and its executor", "[net]") {
  std::promise<void> repaired;
  const auto ended = std::make_shared<std::promise<void>>();
  const std::future<void> end = ended->get_future();
  {
    asio::io_context io;
    disk_calls calls{strand{io.get_executor()}, std::chrono::milliseconds{1}};
    const auto hang = [until = repaired.get_future().share(), ended] {
      until.wait();
      ended->set_value();
      return std::error_code{};
    };
    calls.run(hang, [](std::error_code) { FAIL("the executor is gone"); });
    CHECK(calls.wait() == std::errc::timed_out);
  }
  repaired.set_value();
  end.wait();
}

}  // namespace artillery::net

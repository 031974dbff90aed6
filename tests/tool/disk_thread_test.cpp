#include "admin/disk_thread.hpp"

#include <asio/io_context.hpp>
#include <chrono>
#include <exception>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>

#include "catch.hpp"

TEST_CASE("the changes of a file run in order, and all end before the agent does", "[tool]") {
  asio::io_context io;
  std::string seen;
  {
    artillery::admin::disk_thread writer{io.get_executor(), [&] { seen += "abandoned "; }, std::chrono::minutes{1}};
    const auto note = [&](const std::exception_ptr& thrown) { seen += thrown ? "failed " : "done "; };
    writer.run([&] { seen += "1 "; }, note);
    writer.run([] { throw std::runtime_error{"refused"}; }, note);
    writer.run([&] { seen += "3 "; }, note);
  }
  io.run();
  CHECK(seen == "1 3 done failed done ");
}

TEST_CASE("a change that hangs is abandoned at the end, together with those behind it", "[tool]") {
  std::promise<void> disk;
  const auto calls = std::make_shared<int>(0);
  bool is_abandoned = false;
  {
    asio::io_context io;
    artillery::admin::disk_thread writer{io.get_executor(), [&] { is_abandoned = true; }, std::chrono::milliseconds{1}};
    const auto count = [calls](const auto&... /*thrown*/) { ++*calls; };
    writer.run([works = disk.get_future().share()] { works.wait(); }, count);
    writer.run(count, count);
  }
  CHECK(is_abandoned);
  CHECK(calls.use_count() == 1);
  CHECK(*calls == 0);
  disk.set_value();
}

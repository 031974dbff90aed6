#include "growth/trial.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <asio/detached.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <filesystem>
#include <stdexcept>

#include "support/child_process.hpp"
#include "support/scratch_directory.hpp"

#ifdef ARTILLERY_BENCH_ROCKSDB
#include "artillery/rocksdb_store.hpp"
#endif

namespace bench::growth {
namespace {

using namespace artillery;

constexpr unsigned run_seconds_max = 60;

double processor_seconds() noexcept {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

double peak_bytes() noexcept {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_maxrss) * 1024;
}

/// Writes as many objects as its argument says.
bytes fill_command(replication::command_context& objects, const bytes& count) {
  for (int i = std::stoi(std::string{count.text()}); i > 0; --i) objects.put(std::to_string(i), "v");
  return {};
}

int run_as_child(const operation& what, std::size_t size, const std::string& directory, int output) {
  ::alarm(run_seconds_max);  // RLIMIT_CPU would make the clock of the process as coarse as the kernel's tick
  try {
    trial one{what.kept_in, directory};
    what.run(one, size);
    const cost measured = one.cost_so_far();
    // Exits here, since the time to destroy the trial is of no interest.
    ::_exit(::write(output, &measured, sizeof measured) < 0 ? 1 : 0);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s (%zu): %s\n", what.name.c_str(), size, error.what());
  }
  return 1;
}

}  // namespace

trial::trial(storage kind, const std::string& directory) : directory_{directory} {
  node_config config;
  config.discover = false;
  config.directory = directory + "/node";
  config.store_objects = kind != storage::memory;
  config.commands["fill"] = fill_command;
  config.command_steps_max = 2 * replication::transaction::operations_max;
#ifdef ARTILLERY_BENCH_ROCKSDB
  if (kind == storage::rocksdb)
    config.objects = std::make_shared<rocksdb_store>(rocksdb_options{directory + "/rocksdb"});
#endif
  node_ = std::make_unique<artillery::node>(context_.get_executor(), std::move(config));
  node_->async_run(asio::detached);
  repeat(1, [&](std::size_t, const done& then) {
    node_->async_erase("none", call_options{std::chrono::seconds{30}}, dropping_result(then));
  });
  bytes_before_ = peak_bytes();
  restart_clock();
}

void trial::restart_clock() noexcept {
  seconds_before_ = processor_seconds();
}

cost trial::cost_so_far() const {
  return {processor_seconds() - seconds_before_, peak_bytes() - bytes_before_};
}

void trial::run_until(const std::function<bool()>& holds) {
  while (!holds()) {
    if (context_.run_one() == 0) throw std::runtime_error{"the node has ended"};
  }
}

void trial::repeat(std::size_t count, const std::function<void(std::size_t, const done&)>& start, std::size_t at_once) {
  std::size_t ended = 0;
  const done then = [&ended](std::error_code error) {
    if (error) throw std::system_error{error};
    ++ended;
  };
  for (std::size_t index = 0; index < count; ++index) {
    run_until([&] { return index - ended < at_once; });
    start(index, then);
  }
  run_until([&] { return ended == count; });
}

std::size_t trial::metric(std::string_view name) const {
  std::size_t found = 0;
  node_->metrics([&](std::string_view each, std::uint64_t value) {
    if (each == name) found = value;
  });
  return found;
}

std::optional<cost> measure(const operation& what, std::size_t size) {
  const support::scratch_directory directory{std::filesystem::temp_directory_path().string()};
  support::pipe_ends ends = support::make_pipe();
  auto child =
      support::child_process::fork([&] { return run_as_child(what, size, directory.path(), ends.writer.number()); });
  ends.writer.reset();
  cost measured;
  const bool has_result = ::read(ends.reader.number(), &measured, sizeof measured) == sizeof measured;
  if (const int number = child.wait().signal; number != 0) {
    std::fprintf(stderr, "%s (%zu): ended by signal %d; a run may take %u s\n", what.name.c_str(), size, number,
                 run_seconds_max);
  }
  return has_result ? std::optional{measured} : std::nullopt;
}

}  // namespace bench::growth

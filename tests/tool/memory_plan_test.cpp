#include "config/memory_plan.hpp"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include "catch.hpp"
#include "support/scratch_directory.hpp"

namespace {

/// The files of /proc and /sys, in a directory of the test.
struct cgroup_files {
  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path{root + name}.parent_path());
    std::ofstream{root + name} << text << '\n';
  }
  [[nodiscard]] tool::memory_limit limit() const {
    return tool::cgroup_memory_limit(root).value_or(tool::memory_limit{0});
  }

  support::scratch_directory folder;
  std::string root = folder.path();
};

}  // namespace

TEST_CASE("the lowest limit among a cgroup v2 and its ancestors applies", "[memory]") {
  const cgroup_files files;
  CHECK(files.limit().bytes == 0);
  files.put("/proc/self/mountinfo", "short line\n30 20 0:26 / /c\\040g rw shared:4 - cgroup2 cgroup2 rw");
  files.put("/proc/self/cgroup", "0::/slice/a:b");
  files.put("/c g/slice/a:b/memory.max", GENERATE("max", "", "-1", "12x", "99999999999999999999999"));
  files.put("/c g/other/memory.max", "1");
  CHECK(files.limit().bytes == 0);
  files.put("/c g/memory.max", "900");
  files.put("/c g/slice/memory.max", "500");
  CHECK(files.limit().bytes == 500);
  CHECK(files.limit().source.ends_with("/c g/slice/memory.max"));
  files.put("/c g/slice/a:b/memory.high", "400");
  CHECK(files.limit().bytes == 400);
  files.put("/proc/self/cgroup", "0::/");
  CHECK(files.limit().bytes == 900);
}

TEST_CASE("a container with cgroup v1 finds its limit, and those of ancestors that it cannot see", "[memory]") {
  const cgroup_files files;
  files.put("/proc/self/mountinfo", "30 20 0:26 /docker/1 /memory rw - cgroup cgroup rw,cpu,memory");
  files.put("/proc/self/cgroup", "5:pids:/\n4:cpu,memory:/docker/1/job\n0::/");
  files.put("/memory/job/memory.limit_in_bytes", "9223372036854771712");
  CHECK(files.limit().bytes == 0);
  files.put("/memory/memory.limit_in_bytes", "700");
  CHECK(files.limit().bytes == 700);
  files.put("/memory/memory.stat", "cache 5\nhierarchical_memory_limit 600");
  CHECK(files.limit().bytes == 600);
  files.put("/proc/self/cgroup", "4:cpu,memory:/docker/12");
  CHECK(files.limit().bytes == 0);
}

TEST_CASE("an agent derives the sizes that its options leave open from its memory", "[memory]") {
  constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
  const tool::memory_limit limit{400 * mib, "ulimit -d"};
  tool::agent_options options;
  options.chains = GENERATE(1U, 6U, 16U);
  CHECK(plan_memory(options, limit).replicas.objects_bytes_max == 172 * mib);
  CHECK(plan_memory(options, limit).replicas.source == "400 MiB by ulimit -d");
  SECTION("options take precedence") {
    options.memory_max = 300 * mib;
    options.history_bytes_max = 0;
    CHECK(plan_memory(options, limit).replicas.objects_bytes_max == 0);
    CHECK(plan_memory(options, limit).history == 0);
  }
  SECTION("an engine gets smaller buffers, and no limit for its data") {
    options.engine = tool::engine_kind::rocksdb;
    const tool::memory_plan plan = plan_memory(options, limit);
    CHECK(plan.replicas.objects_bytes_max == 0);
    CHECK(options.chains * (plan.engine_cache + 3 * plan.engine_write_buffer) < limit.bytes / 4);
    CHECK(plan_memory(options, {16'384 * mib}).engine_cache == 64 * mib);
  }
}

// A process that keeps data in files in every way in which a node does, until a fail point ends it (crash_test.cpp).
//   crash_victim FOLDER PORT
// Prints `NAME NUMBER` when the number is durable, and `found NAME NUMBER` after the start. Numbers only grow. Then it
// runs a replica at the port until its standard input ends, and prints `hits NAME COUNT` for each fail point.
//   crash_victim FOLDER PORT map|machine-in-memory|machine-on-disk COUNT
// Makes so many writes of shared state, or entries of a replicated log, and prints the same kinds of lines.
//   crash_victim FOLDER PORT lone-directories 1|0
// Writes directories as lone nodes of 0.3 did (1), or migrates and checks them (0).
#include <unistd.h>

#include <array>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

#include "artillery/fail_point.hpp"
#include "artillery/membership.hpp"
#include "artillery/node/directory.hpp"
#include "artillery/replication.hpp"
#include "artillery/replication/memory_store.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "base/entropy.hpp"
#include "listing_machine.hpp"
#include "membership/io/member_snapshot.hpp"
#include "net/file/durable_file.hpp"
#include "node/io/directory_layout.hpp"
#include "node/io/node_directory.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/io/directories.hpp"
#include "replication/register/io/voter_directory.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/io/saved_data.hpp"
#include "replication/storage/io/stored_log.hpp"
#include "replication/storage/saved_data.hpp"

using namespace artillery;

namespace {

constexpr node_id self{1, 2};
constexpr int rounds = 3;

void print(const std::string& name, std::uint64_t number) {
  std::printf("%s %llu\n", name.c_str(), static_cast<unsigned long long>(number));
  std::fflush(stdout);
}

void require(bool holds, const std::string& otherwise) {
  if (holds) return;
  std::fprintf(stderr, "%s\n", otherwise.c_str());
  std::exit(1);
}
void require_done(std::error_code error, const std::string& what) {
  require(!error, what + ": " + error.message());
}

void keep_id(const std::string& folder) {
  detail::node_directory home{folder, {}};
  require(home.problem().empty(), home.problem());
  require_done(home.keep_id(), "the node's id");
  print("id", home.id().low);
}

void keep_members(const std::string& file) {
  std::vector<endpoint> members;
  const std::error_code error = membership::read_snapshot(file, "test", members);
  if (error != std::errc::no_such_file_or_directory) require_done(error, "the members");
  print("found members", members.size());
  for (int i = 0; i < rounds; ++i) {
    members.push_back(endpoint::v4(10, 0, 0, 1, 1));
    require_done(membership::write_snapshot(file, "test", members), "the members");
    print("members", members.size());
  }
}

/// The voter promises ever higher ballots. At the end it gets a new register in place of its former one.
void vote(const std::string& folder) {
  replication::voter_directory directory;
  const replication::voter_problem problem = directory.open(folder, {1, self, {}, 1});
  require(!problem, problem.explanation);
  replication::voter_state state = directory.found();
  print("found promises", state.promised.round);
  if (!state.is_founded()) {
    state.genesis = 1;
    state.value = replication::first_view(1, {{{self, 1}, endpoint::v4(10, 0, 0, 1, 1)}});
  }
  for (int i = 0; i < rounds; ++i) {
    ++state.promised.round;
    const std::array file{bytes::copy(replication::encode_voter(state))};
    require_done(directory.write(file), "the vote");
    print("promises", state.promised.round);
  }
  replication::voter_state next = state;
  next.genesis = ++next.promised.round;
  std::string kept;
  require_done(directory.exchange(state, next, kept), "the vote in a new register");
  require(kept.empty() || std::filesystem::exists(kept), "the former vote was not kept");
  print("promises", next.promised.round);
}

std::uint64_t logs_in(const std::string& folder) {
  std::uint64_t found = 0;
  std::error_code none;
  for (const auto& each : std::filesystem::recursive_directory_iterator{folder, none})
    if (each.path().filename().string().starts_with("log-") && each.path().extension() != ".new") ++found;
  return found;
}

/// Each log counts, whether it was moved yet or not.
void set_aside(const std::string& folder) {
  print("found logs", logs_in(folder));
  for (int i = 0; i < rounds; ++i) {
    {
      replication::memory_store objects{1};
      replication::chain_disk log{{}};
      const replication::disk_problem problem = log.open(folder, {1, self}, objects);
      require(!problem, problem.explanation);
      log.keep(replication::kept_name{1});
    }
    print("logs", logs_in(folder));
    std::string where;
    const replication::disk_problem problem = replication::chain_disk::set_aside(folder, where);
    require(!problem, problem.explanation);
  }
}

/// Writes records to a log, saves it, and erases it. Each record counts, whether its log was saved yet or not.
void save_logs(const std::string& folder) {
  using namespace replication;
  for (int i = 0; i <= rounds; ++i) {
    std::uint64_t count = 0;
    for (const std::string& each : saved_in(folder).logs) {
      stored_log saved;
      const disk_problem problem = saved.read(each, {});
      require(!problem, problem.explanation);
      count += saved.committed().seq;
    }
    memory_store objects{1};
    chain_disk log{{}};
    const disk_problem problem = log.open(folder, {1, self}, objects);
    require(!problem, problem.explanation);
    const version held = log.found().data.base;
    const bool is_saved = std::filesystem::exists(folder + "/" + aside_name(held, 1));
    print(i == 0 ? "found saved" : "saved", count + (is_saved ? 0 : held.seq));
    if (held.seq != 0) log.keep(kept_aside{held});
    log.keep(kept_nothing{});
    record next;
    next.epoch = detail::entropy() >> 32U;
    next.seq = 1;
    next.result = {true, next.version()};
    log.keep(kept_record{next});
    log.keep(kept_committed{1});
    log.keep(kept_copy{next.version(), {}});  // begins a second segment
  }
}

/// A directory of 0.3 with the folder `alone`.
struct lone_directory {
  const char* name;
  std::size_t expect;
  bool has_writes;
  bool has_chain;  ///< the log and the record of a shared chain, too
};
constexpr std::array<lone_directory, 4> lone_directories{
    {{"/grows", 3, true, false}, {"/empty", 3, false, false}, {"/both-1", 1, true, true}, {"/both-3", 3, true, true}}};

/// A file named `origin` in both folders shows where they came from. A log with an unknown file would not move.
void write_log_and_engine(const std::string& log_path, const std::string& engine, const char* origin, bool has_writes) {
  for (const std::string& each : {log_path, engine}) {
    require_done(net::make_directories(each), each);
    require_done(net::replace_file(each + origin, ""), each);
  }
  replication::memory_store objects{1};
  replication::chain_disk log{{}};
  require(!log.open(log_path, {1, self}, objects), log_path);
  log.keep(replication::kept_name{1});
  replication::record first;
  first.epoch = first.seq = 1;
  first.result = {true, first.version()};
  if (has_writes) log.keep(replication::kept_record{first});
}

void write_lone_directory(const std::string& path, const lone_directory& kind) {
  write_log_and_engine(path + "/alone", path + "/engine-alone", "/aside-of-lone", kind.has_writes);
  if (!kind.has_chain) return;
  write_log_and_engine(path + "/chain", path + "/engine", "/of-chain", true);
  require_done(net::make_directories(path + "/register"), path);
  require_done(detail::node_directory{path, self}.writer_of({7, "test"})(), path);
}

/// Does what an agent and then its node do at a start.
void migrate_lone_directory(const std::string& path, const lone_directory& kind) {
  node_config config;
  config.directory = path;
  config.expect = kind.expect;
  std::string problem;
  const std::error_code error = upgrade_directory(config, problem);
  require(!error, problem);
  const detail::node_settings settings = detail::settings_of(config);
  const auto plan = detail::plan_directory(settings, detail::contents_of({path, self}, settings), path);
  require_done(detail::arrange_directory(path, settings, plan, false), path);

  const auto has = [&path](const std::string& name) { return std::filesystem::exists(path + name); };
  const bool is_private = kind.has_writes && (!kind.has_chain || kind.expect == 1);
  require(plan.objection.empty() && plan.is_private == is_private && has("/chain.private") == is_private,
          path + ": wrong chain");
  require(has("/register") == (kind.has_chain && !is_private), path + ": wrong vote");
  if (!kind.has_writes) return require(!has("/chain"), path + ": the empty log is still there");
  const std::string origin = is_private ? "/aside-of-lone" : "/of-chain";
  require(has("/chain" + origin) && has("/engine" + origin) && replication::may_have_writes(path + "/chain"),
          path + ": wrong data");
  require(!is_private || std::filesystem::is_regular_file(path + "/alone"), path + ": 0.3 would start");
  const bool keeps_other = is_private ? has("/chain.unused/of-chain") && has("/engine.unused/of-chain")
                                      : has("/alone.unused/aside-of-lone") && has("/engine-alone.unused/aside-of-lone");
  require(keeps_other == kind.has_chain, path + ": the other data is lost");
}

void use_lone_directories(const std::string& folder, bool writes) {
  for (const lone_directory& each : lone_directories)
    (writes ? write_lone_directory : migrate_lone_directory)(folder + each.name, each);
}

/// Returns a completion handler for `async_run`.
auto must_not_fail(const char* what) {
  return [what](std::error_code error) {
    if (error != asio::error::operation_aborted) require_done(error, what);
  };
}

/// Each write changes two keys, which must stay equal.
void share_state(const std::string& file, std::uint64_t count) {
  asio::thread_pool pool{1};
  membership::config config = membership::config::local();
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  config.map_file = file;
  membership::cluster member{pool.get_executor(), config};
  member.async_run(must_not_fail("the member"));
  member.async_ready(asio::use_future).get();
  const std::optional<bytes> value = member.shared_state().get(member.id(), "a");
  require(value == member.shared_state().get(member.id(), "b"), "the map has half of a write");
  require(!std::filesystem::exists(file + ".damaged"), "the map's file was damaged");
  const std::uint64_t found = value ? std::stoull(std::string{value->text()}) : 0;
  print("found map", found);
  for (std::uint64_t next = found + 1; next <= found + count; ++next) {
    const bytes text{std::to_string(next)};
    member.shared_state().async_write({{"a", text}, {"b", text}}, asio::use_future).get();
    print("map", next);
  }
}

/// Starts a chain of one replica.
replication::replica start_chain(const asio::any_io_executor& executor, const std::string& folder, std::uint16_t port) {
  replication::replica_config config;
  config.cluster = "test";
  config.self = {self, 1};
  replication::replica_options options;
  options.listen = endpoint::v4(127, 0, 0, 1, port);
  options.directory = folder;
  options.log = [](log_level, std::string_view, std::string_view text) {
    std::fprintf(stderr, "%s\n", std::string{text}.c_str());
  };
  replication::replica replica{executor, config, options};
  replica.async_run(must_not_fail("the replica"));
  replication::view alone;
  alone.chain = config.chain;
  alone.epoch = 1;
  alone.replicas = {{config.self, options.listen}};
  replica.async_adopt(alone, [](std::error_code error) { require_done(error, "the chain"); });
  return replica;
}

/// The limits are small, so that a few entries cause new segments, snapshots and trims.
void apply_entries(const std::string& folder, std::uint16_t port, bool is_on_disk, std::uint64_t count) {
  listing_machine machine{is_on_disk ? folder + "/database" : ""};
  asio::thread_pool pool{1};
  replication::replica replica = start_chain(pool.get_executor(), folder + "/chain", port);
  replication::replicated_log log{replica, machine, {.memory_bytes = 1024, .kept_bytes = 1024}};
  log.async_run(must_not_fail("the log"));
  const std::chrono::seconds timeout{20};
  const std::uint64_t found = log.async_barrier(timeout, asio::use_future).get();
  print("found entries", found);
  const auto awaits_trim = [&] { return count > 1 && log.status().first == 1; };  // trims have a pause between them
  std::string expected;
  for (std::uint64_t index = 1; index <= found + count || awaits_trim(); ++index) {
    std::string entry = std::to_string(index) + ',';
    expected += entry;
    if (index <= found) continue;
    entry.resize(200, ' ');
    const replication::submit_result result = log.async_submit(entry, timeout, asio::use_future).get();
    require(result.value && result.value->text() == expected, "an entry was lost or repeated. " + result.problem);
    print("entries", index);
  }
  print("snapshots", log.status().snapshots_written);
  print("trimmed", log.status().first - 1);
}

void serve(const std::string& folder, std::uint16_t port) {
  asio::io_context context;
  const replication::replica replica = start_chain(context.get_executor(), folder, port);
  asio::posix::stream_descriptor input{context, STDIN_FILENO};
  char byte = 0;
  input.async_read_some(asio::buffer(&byte, 1), [&](std::error_code, std::size_t) { context.stop(); });
  context.run();
}

void keep_objects(const std::string& folder, std::uint16_t port) {
  keep_id(folder + "/home/a");
  keep_members(folder + "/home/a/members");
  vote(folder + "/vote");
  set_aside(folder + "/spare");
  save_logs(folder + "/saved");
  serve(folder + "/chain", port);
}

}  // namespace

int main(int count, char** words) {
  require(count == 3 || count == 5, "usage: crash_victim FOLDER PORT [WORK COUNT]");
  const std::string folder = words[1];
  const auto port = static_cast<std::uint16_t>(std::atoi(words[2]));
  if (count == 3)
    keep_objects(folder, port);
  else if (const std::string_view work = words[3]; work == "map")
    share_state(folder + "/map", std::stoull(words[4]));
  else if (work == "lone-directories")
    use_lone_directories(folder, std::stoull(words[4]) != 0);
  else
    apply_entries(folder, port, work == "machine-on-disk", std::stoull(words[4]));
  for (const std::string_view name : fail_points::names()) print("hits " + std::string{name}, fail_points::hits(name));
}

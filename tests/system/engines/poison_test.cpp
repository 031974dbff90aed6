// An entry that no node can apply, with real files and real nodes.
#include "artillery/node/backup.hpp"
#include "system/engines/file_engine.hpp"

namespace engine_tests {
namespace {

struct picky_engine final : file_engine {
  using file_engine::file_engine;
  void apply(std::span<const committed_entry> entries, std::string_view marker, std::vector<bytes>& results) override {
    for (const committed_entry& each : entries) {
      if (each.data.text() == "poison") throw 42;  // NOLINT(hicpp-exception-baseclass): an engine may throw anything
    }
    file_engine::apply(entries, marker, results);
  }
};
using running_picky = running<picky_engine>;

/// Submits the entry, and one behind it. Returns its index.
std::uint64_t poison(running_picky& at) {
  const log_answer<submit_result> first{at.nodes.all.context};
  const log_answer<submit_result> second{at.nodes.all.context};
  at.log.async_submit("poison", 50s, first);
  at.log.async_submit("!", 50s, second);
  const std::uint64_t index = first.result().index;
  REQUIRE(second.result().index == index + 1);
  REQUIRE(at.nodes.all.until([&] { return at.log.status().stopped_at == index; }));
  return index;
}

std::pair<std::error_code, std::string> skip(running_picky& at, std::uint64_t index, duration timeout = 50s) {
  return at.nodes.all.result_of<std::string>([&](auto done) { at.log.async_skip(index, timeout, done); });
}

}  // namespace

TEST_CASE("a poisoned log has a backup, and a restored node keeps a later skip") {
  node_world::storing_nodes of;
  artillery::node& host = *of.start("a", 1).node;
  running_picky one{of, host, of.folder("db")};
  one.write_past_trim();
  const std::string before = one.read();
  const std::uint64_t index = poison(one);
  CHECK(one.reports("apply threw an exception of an unknown type"));
  REQUIRE_FALSE(one.back_up(host, of.folder("poisoned")));
  CHECK(skip(one, index) == std::pair{std::error_code{}, std::string{}});
  REQUIRE(of.all.until([&] { return one.log.status().state == machine_state::complete; }));
  CHECK(one.read() == before + "!");
  REQUIRE_FALSE(one.back_up(host, of.folder("skipped")));

  for (const std::string name : {"poisoned", "skipped"}) {
    node_world::storing_nodes other;
    REQUIRE(restore_backup(of.folder(name), other.folder("new")).explanation.empty());
    running_engine corrected{other, *other.start("new", 1).node, other.folder("db")};
    CHECK(corrected.read() == before + (name == "poisoned" ? "poison!" : "!"));
  }
}

TEST_CASE("a node whose log has ended prevents a skip, and one that never ran a log does not") {
  node_world::storing_nodes of;
  artillery::node& second = *of.start("b", 2).node;
  running_picky a{of, *of.start("a", 2).node, of.folder("db-a")};
  std::uint64_t index = 0;
  {
    running_picky b{of, second, of.folder("db-b")};
    b.write("a");
    index = poison(a);
  }
  of.start("agent", 2);
  const auto [error, problem] = skip(a, index, 3s);
  CHECK(error == errc::timed_out);
  CHECK_THAT(problem, Catch::Contains("runs no replicated_log, and may have applied"));
  running_picky b{of, second, of.folder("db-b"), {.pause_at = 1}};
  CHECK(skip(a, index) == std::pair{std::error_code{}, std::string{}});
  REQUIRE(of.all.until([&] { return b.log.status().state == machine_state::complete; }));
  CHECK(b.read() == "a!");
}

}  // namespace engine_tests

// Real nodes that begin their log with an existing database.
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "artillery/node/backup.hpp"
#include "node/storing_nodes.hpp"
#include "replication/io/running_log.hpp"

namespace log_tests {
namespace {

/// It outlives its logs, and so stands for a database on disk.
struct existing_database final : state_machine {
  existing_database(std::uint64_t index, const std::string& rows) {
    std::vector<bytes> results;
    state.apply(std::vector<committed_entry>{{index, rows}}, results);
  }
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    state.apply(entries, results);
  }
  std::uint64_t last_applied() override { return state.last_applied(); }
  void write_snapshot(snapshot_writer& out) override { state.write_snapshot(out); }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override { state.load_snapshot(index, in); }
  bool sync() override { return is_durable; }
  std::optional<bool> has_unreplicated_data() override { return !state.text().empty(); }

  text_machine state;
  bool is_durable = true;
};

struct adopting_log {
  adopting_log(asio::io_context& io, artillery::node& at, state_machine& machine)
      : adopted{io}, ended{io}, log{at, machine} {
    log.async_adopt(adopted);
    log.async_run(ended);
  }

  log_answer<std::uint64_t> adopted;
  log_answer<> ended;
  replicated_log log;
};

/// Runs a log without an adoption, and returns why it refuses the database.
std::string refusal_of(existing_database& rows, asio::io_context& io, artillery::node& at) {
  const log_answer<> ended{io};
  replicated_log log{at, rows};
  log.async_run(ended);
  CHECK(ended.error() == errc::foreign_data);
  return log.status().problem;
}

}  // namespace

TEST_CASE("a lone node adopts a database without a copy, and grows to three nodes", "[node][log][adoption]") {
  node_world::storing_nodes of;
  existing_database rows{0, "rows"};
  node_world::watched& alone = of.start("a", 1);
  {
    const adopting_log first{of.all.context, *alone.node, rows};
    CHECK(first.adopted.result() == 1);
    CHECK(first.log.status().disk_bytes < 50);
  }
  of.kill(alone);
  const adopting_log again{of.all.context, *of.start("a", 3).node, rows};
  running_log b{of.all.context, *of.start("b", 3).node};
  running_log c{of.all.context, *of.start("c", 3).node};
  CHECK(again.adopted.result() == 1);
  CHECK(b.submit("+").result().index == 2);
  CHECK(c.text() == "rows+");
}

TEST_CASE("the first node that joins an adopter keeps a database of its own", "[node][log][adoption]") {
  node_world::storing_nodes of;
  existing_database rows{0, "rows"};
  existing_database other{0, "other rows"};
  const adopting_log first{of.all.context, *of.start("a", 2).node, rows};
  artillery::node& second = *of.start("b", 2).node;
  CHECK(first.adopted.result() == 1);
  CHECK_THAT(refusal_of(other, of.all.context, second), Catch::Contains("never replicated"));
  CHECK(other.state.text() == "other rows");
  CHECK(running_log{of.all.context, second}.text() == "rows");
}

TEST_CASE("the node's snapshot replaces a state in memory that was filled again", "[node][log][adoption]") {
  node_world::storing_nodes of;
  artillery::node& host = *of.start("a", 1).node;
  existing_database rows{0, "rows"};
  existing_database refilled{0, "other rows"};
  rows.is_durable = refilled.is_durable = false;
  CHECK(adopting_log{of.all.context, host, rows}.adopted.result() == 1);
  replicated_log plain{host, refilled};
  plain.async_run([](std::error_code) {});
  CHECK(of.all.until([&] { return refilled.state.text() == "rows"; }));
}

TEST_CASE("a backup of an adopted log has the database", "[node][log][adoption]") {
  node_world::storing_nodes of;
  existing_database rows{1500, "rows"};
  node_world::watched& old = of.start("old", 1);
  {
    const adopting_log first{of.all.context, *old.node,
                             GENERATE(false, true) ? static_cast<state_machine&>(rows) : rows.state};
    CHECK(first.adopted.result() == 1500);
    REQUIRE(of.all.until([&] { return first.log.status().state == machine_state::complete; }));
    const log_answer<backup_info> done{of.all.context};
    old.node->async_back_up(of.folder("backup"), done);
    CHECK(done.result().log_index == 1500);
  }
  of.kill(old);
  REQUIRE(restore_backup(of.folder("backup"), of.folder("new")).explanation == "");
  artillery::node& host = *of.start("new", 1).node;
  existing_database other{0, "other rows"};
  CHECK_THAT(refusal_of(other, of.all.context, host), Catch::Contains("restored from a backup"));
  {  // the remedy must keep the restored files
    const adopting_log mistaken{of.all.context, host, other};
    CHECK(mistaken.ended.error() == errc::foreign_data);
    CHECK_THAT(mistaken.log.status().problem, Catch::Contains("move only the state machine's data"));
  }
  REQUIRE(std::filesystem::remove(of.folder("new") + "/chain/machine/adopting"));
  CHECK(other.state.text() == "other rows");
  running_log restored{of.all.context, host};
  CHECK(restored.submit("+").result().index == 1501);
  CHECK(restored.text() == "rows+");
}

TEST_CASE("a log with entries refuses a database, also at a later start without the call", "[node][log][adoption]") {
  node_world::storing_nodes of;
  artillery::node& host = *of.start("a", 1).node;
  {
    running_log earlier{of.all.context, host};
    earlier.submit("entry").result();
    const log_answer<std::uint64_t> too_late{of.all.context};
    earlier.log->async_adopt(too_late);
    CHECK(too_late.error() == errc::invalid_argument);
    CHECK(earlier.ended.error() == errc::invalid_argument);
  }
  existing_database rows{0, "rows"};
  {
    const adopting_log late{of.all.context, host, rows};
    CHECK(late.adopted.error() == errc::foreign_data);
    CHECK(late.ended.error() == errc::foreign_data);
    CHECK(late.log.status().problem.find("already has entries") != std::string::npos);
  }
  CHECK_THAT(refusal_of(rows, of.all.context, host), Catch::Contains("was not adopted"));
  CHECK(rows.state.text() == "rows");
}

}  // namespace log_tests

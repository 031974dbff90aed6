#include "chains/placement/holder_check.hpp"

#include "catch.hpp"
#include "chains/reports.hpp"

TEST_CASE("a copy may be deleted only when each holder has just answered that it serves, and one is healthy",
          "[chains]") {
  namespace chains = artillery::chains;
  const bool is_tail_blocked = GENERATE(false, true);
  const chains::settings own{.id = {1, 1}, .count = 2};
  chains::facts facts{};
  chains::output out{};
  chains::request_id next_request = 1;
  chains::step at{own, facts, out, next_request};
  const artillery::node_id head{1, 2};
  const artillery::node_id tail{1, 3};
  artillery::replication::view view;
  view.epoch = 5;
  view.replicas = {{{head, 1}, {}}, {{tail, 1}, {}}};
  const artillery::bytes serves = chains::encode_report({{.chain = 1, .epoch = 5}});
  const artillery::bytes blocked = chains::encode_report({{.chain = 1, .epoch = 5, .is_disk_blocked = true}});
  const auto last_call = [&out] { return std::get<chains::action::ask_members>(out.actions.back()).call; };

  chains::holder_check check;
  REQUIRE_FALSE(check.poll(1, view, at));
  SECTION("one is silent") {
    check.on_answers(last_call(), {{head, serves}});
  }
  SECTION("one has restarted") {
    check.on_answers(last_call(), {{head, serves}, {tail, chains::encode_report({{.chain = 1}})}});
  }
  SECTION("one has failed") {
    const artillery::bytes failed = chains::encode_report({{.chain = 1, .epoch = 5, .has_failed = true}});
    check.on_answers(last_call(), {{head, serves}, {tail, failed}});
  }
  SECTION("all have a blocked disk or a damaged store") {
    check.on_answers(last_call(), {{head, blocked}, {tail, blocked}});
  }
  SECTION("the answers belong to an earlier question") {
    check.on_answers(last_call() - 1, {{head, serves}, {tail, serves}});
  }
  facts.now += std::chrono::seconds{2};
  CHECK_FALSE(check.poll(1, view, at));

  REQUIRE(out.actions.size() == 2);
  check.on_answers(last_call(), {{head, serves}, {tail, is_tail_blocked ? blocked : serves}});
  CHECK(check.poll(1, view, at));
}

TEST_CASE("after a shrink to one copy, only new files at the holder allow a deletion", "[chains][resize]") {
  const artillery::chains::cluster_row shrunk{.copies = 1, .resized_at = 1};
  const artillery::chains::cluster_row grown{.copies = 2, .resized_at = 2};
  const artillery::replication::replica_id holder{{1, 2}, 1};
  artillery::replication::replica_status here;
  here.view.replicas = {{holder, {}}};
  artillery::chains::fresh_copy_check check;
  CHECK(check.allows_deletion(here.view, shrunk));  // a chain in memory has no files

  here.view.storage = artillery::replication::storage_mode::disk;
  CHECK_FALSE(check.allows_deletion(here.view, shrunk));
  CHECK(check.allows_deletion(here.view, grown));

  here.learners = {{.id = holder, .has_checkpoint = true}};
  check.observe(here, shrunk);
  CHECK_FALSE(check.allows_deletion(here.view, shrunk));

  here.learners.front().objects_sent = 1;
  check.observe(here, shrunk);
  CHECK(check.allows_deletion(here.view, shrunk));

  check.observe(here, grown);
  CHECK_FALSE(check.allows_deletion(here.view, shrunk));
}

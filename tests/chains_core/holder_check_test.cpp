#include "chains/placement/holder_check.hpp"

#include "catch.hpp"
#include "chains/diagnosis.hpp"

TEST_CASE("a copy may be deleted only when each holder has just answered that it serves", "[chains]") {
  namespace chains = artillery::chains;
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
  const auto last_call = [&out] { return std::get<chains::action::ask_members>(out.actions.back()).call; };

  chains::holder_check check;
  REQUIRE_FALSE(check.poll(1, view, at));
  SECTION("one is silent") {
    check.on_answers(last_call(), {{head, serves}});
  }
  SECTION("one has restarted") {
    check.on_answers(last_call(), {{head, serves}, {tail, chains::encode_report({{.chain = 1}})}});
  }
  SECTION("the answers belong to an earlier question") {
    check.on_answers(last_call() - 1, {{head, serves}, {tail, serves}});
  }
  facts.now += std::chrono::seconds{2};
  CHECK_FALSE(check.poll(1, view, at));

  REQUIRE(out.actions.size() == 2);
  check.on_answers(last_call(), {{head, serves}, {tail, serves}});
  CHECK(check.poll(1, view, at));
}

#include "node/procedures/departure.hpp"

#include "catch.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;
using step = departure::step;

namespace {

constexpr time_point start{1h};
const node_id b{0, 2};
const node_id c{0, 3};

departure_facts holder() {
  departure_facts facts;
  facts.has_copy = true;
  return facts;
}

}  // namespace

TEST_CASE("a node without a complete copy of the data leaves at once", "[node][leave]") {
  departure leaving;
  departure_facts facts;
  facts.newcomers = {b};
  facts.has_company = true;
  CHECK(leaving.next(facts, start) == step::go);
}

TEST_CASE("a leaving replica asks the others to remove it from the chain, and leaves once it is removed",
          "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.replicas = {b, c};
  CHECK(leaving.next(facts, start) == step::ask);
  CHECK(leaving.has_asked());
  CHECK(leaving.next(facts, start + 10ms) == step::wait);
  facts.has_copy = false;
  CHECK(leaving.next(facts, start + 20ms) == step::go);
}

TEST_CASE("a leaving replica that is not removed in time leaves once another replica has answered", "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.replicas = {b};
  const time_point late = start + departure::removal_wait_max;
  CHECK(leaving.next(facts, start) == step::ask);
  CHECK(leaving.next_deadline() == late);
  // A replica that does not answer may have failed together with its copy.
  CHECK(leaving.next(facts, late) == step::ask);
  leaving.answered_by(b);
  CHECK(leaving.next(facts, late + 10ms) == step::wait);
  CHECK(leaving.next(facts, late + departure::removal_wait_max) == step::go);
}

TEST_CASE("a leaving replica ignores the answer of a replica that is no longer present", "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.replicas = {b, c};
  CHECK(leaving.next(facts, start) == step::ask);
  leaving.answered_by(b);
  facts.replicas = {c};
  CHECK(leaving.next(facts, start + departure::removal_wait_max) == step::ask);
}

TEST_CASE("a leaving node with the last complete copy waits while another node receives a copy", "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.newcomers = {b};
  facts.has_company = true;
  for (const duration after : {0s, 10s, 1000s}) CHECK(leaving.next(facts, start + after) == step::wait);
  facts.newcomers.clear();
  facts.replicas = {b};
  CHECK(leaving.next(facts, start + 1001s) == step::ask);
  facts.has_copy = false;
  CHECK(leaving.next(facts, start + 1002s) == step::go);
}

TEST_CASE("a leaving node with the last complete copy waits a limited time for other nodes to request it",
          "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.has_company = true;
  const time_point over = start + departure::newcomers_wait;
  CHECK(leaving.next(facts, start) == step::wait);
  CHECK(leaving.next_deadline() == over);
  CHECK(leaving.next(facts, over - 1ns) == step::wait);
  CHECK(leaving.next(facts, over) == step::go);
}

TEST_CASE("the last remaining node of a cluster leaves at once", "[node][leave]") {
  departure leaving;
  CHECK(leaving.next(holder(), start) == step::go);
}

TEST_CASE("a leaving replica waits again if it becomes the holder of the last complete copy", "[node][leave]") {
  departure leaving;
  departure_facts facts = holder();
  facts.replicas = {b};
  CHECK(leaving.next(facts, start) == step::ask);
  facts.replicas.clear();  // the other replica was removed first
  facts.newcomers = {c};
  CHECK(leaving.next(facts, start + 10ms) == step::wait);
  CHECK_FALSE(leaving.has_asked());
}

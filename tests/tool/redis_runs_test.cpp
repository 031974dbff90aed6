// SETs that arrive together go to the chain as one request. GETs are looked up together.
#include <string>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "redis_fakes.hpp"

namespace {

std::string times_ok(std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += "+OK\r\n";
  return all;
}

}  // namespace

TEST_CASE("SETs that arrive together take one call, also if a key repeats", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.puts_at_once = GENERATE(2U, 1024U);
  CHECK(one.say_together({"SET a 1", "set b 2", "SET a 3", "SET a 4", "SET c 5"}) == times_ok(5));
  CHECK(one.chain.series == (one.chain.puts_at_once == 2 ? 2U : 1U));  // a last put is written alone
  CHECK(one.say("MGET a b c") == "*3\r\n$1\r\n4\r\n$1\r\n2\r\n$1\r\n5\r\n");
}

TEST_CASE("a single SET, a large one and one with options are written alone", "[redis][runs]") {
  redis_fakes::client one;
  const std::string large = "SET a " + std::string(20'000, 'x');
  CHECK(one.say_together({"SET a 1", large, "SET a 2", "SET a 3 NX", "SET a 4", "GET a"}) ==
        times_ok(3) + "$-1\r\n+OK\r\n$1\r\n4\r\n");
  CHECK(one.chain.series == 0);
}

TEST_CASE("a read between runs of SETs sees the one before it, and not the one after it", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.answers_at_once = false;
  one.chain.reads_locally = GENERATE(true, false);
  CHECK(one.say_together({"SET a 1", "SET a 2", "GET a", "SET a 3", "SET a 4", "GET a"}).empty());
  while (one.chain.waiting() != 0) one.chain.answer_next(one.chain.waiting() - 1);
  CHECK(one.replies() == times_ok(2) + "$1\r\n2\r\n" + times_ok(2) + "$1\r\n4\r\n");
  CHECK(one.chain.series == 2);
}

TEST_CASE("a run of SETs waits only for earlier writes of its keys", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.answers_at_once = false;
  one.say_together({"SET a 1", "SET b 1"});
  one.say_together({"SET c 1", "SET d 1"});
  one.say_together({"SET e 2", "SET b 2"});
  REQUIRE(one.chain.waiting() == 2);
  one.chain.answer_next(1);
  REQUIRE(one.chain.waiting() == 1);
  one.chain.answer_next();
  one.say("SET e 3");
  REQUIRE(one.chain.waiting() == 1);
  while (one.chain.waiting() != 0) one.chain.answer_next();
  CHECK(one.say("GET e") == times_ok(3) + "$1\r\n3\r\n");
}

TEST_CASE("a run of SETs does not wait for a request that has arrived in part, or is refused", "[redis][runs]") {
  redis_fakes::client one;
  one.send("SET a 1", true);
  one.send("SET b 1", true);
  SECTION("the input ends") {
    one.talk().end_input();
    CHECK(one.replies() == times_ok(2));
  }
  SECTION("the next request is too large") {
    one.talk().refuse_large();
    CHECK(one.replies().starts_with(times_ok(2) + "-ERR the request is too large"));
  }
  SECTION("it breaks the protocol") {
    one.talk().refuse(tool::redis::protocol_error{"bad"});
    CHECK(one.replies().starts_with(times_ok(2) + "-ERR Protocol error"));
  }
}

TEST_CASE("SETs in a transaction, or after a failed SELECT, form no run", "[redis][runs]") {
  redis_fakes::client one;
  CHECK(one.say_together({"SET a 1", "SET b 1", "MULTI", "SET a 2", "SET b 2", "DISCARD"}) ==
        times_ok(3) + "+QUEUED\r\n+QUEUED\r\n+OK\r\n");
  CHECK(one.say_together({"SELECT 1", "SET a 3", "SET b 3"}).find("+OK") == std::string::npos);
  CHECK(one.say_together({"SELECT 0", "MGET a b"}) == "+OK\r\n*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
}

TEST_CASE("a SET that is refused in a run gets its error, and the others go on", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.refused_key = "b";
  const std::string full = "-OOM " + make_error_code(artillery::errc::store_full).message() + "\r\n";
  CHECK(one.say_together({"SET a 1", "SET b 2", "SET c 3", "SET b 4"}) == "+OK\r\n" + full + "+OK\r\n" + full);
  CHECK(one.say("EXISTS a b c") == ":2\r\n");
}

TEST_CASE("a full store does not get a run of SETs again for each refusal", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.refused_key = "b";
  CHECK(one.say_together(std::vector<std::string>(20, "SET b 1")).starts_with("-OOM"));
  CHECK(one.chain.series == 1);
}

TEST_CASE("the rest of a run of SETs fails at once if the chain does not answer", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.answers_at_once = false;
  one.chain.puts_at_once = 1;
  one.say_together({"SET a 1", "SET b 2", "SET c 3"});
  one.chain.answer_next();
  one.chain.fault = artillery::errc::outcome_unknown;
  one.chain.answer_next();
  const std::string unknown =
      "-ERR the outcome is unknown: the write may or may not have happened, since the chain did not confirm it. Read "
      "the key before you repeat it, and see `artillery status`\r\n";
  CHECK(one.replies() == "+OK\r\n" + unknown + unknown);
  CHECK(one.chain.waiting() == 0);
}

TEST_CASE("a chain of an older release gets the SETs of a run one by one", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.is_older_release = true;
  CHECK(one.say_together({"SET a 1", "SET b 2", "SET a 3", "GET a"}) == times_ok(3) + "$1\r\n3\r\n");
  CHECK(one.say_together({"SET a 4", "SET b 5"}) == times_ok(2));
  CHECK(one.chain.series == 1);
  one.chain.is_older_release = false;  // after the upgrade
  for (int i = 0; i < 110; ++i) one.say_together(std::vector<std::string>(100, "SET a 6"));
  CHECK(one.chain.series > 1);
}

TEST_CASE("with many chains, a run of SETs ends with its slot", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.shared().chains = 4;
  one.chain.answers_at_once = false;
  one.say_together({"SET {a}1 1", "SET {a}2 2", "SET b 3", "SET {c}1 4", "SET {c}2 5"});
  CHECK(one.chain.waiting() == 3);
  CHECK(one.chain.series == 2);
  while (one.chain.waiting() != 0) one.chain.answer_next(one.chain.waiting() - 1);
  CHECK(one.replies() == times_ok(5));
}

TEST_CASE("runs of SETs count for the limit of unfinished requests", "[redis][runs]") {
  redis_fakes::client one;
  one.chain.answers_at_once = false;
  std::size_t sent = 0;
  for (; sent < 5000 && !one.talk().is_full(); ++sent) one.send("SET a" + std::to_string(sent) + " 1", true);
  CHECK(sent == 1024);
  while (one.chain.waiting() != 0) one.chain.answer_next();
  CHECK(one.replies() == times_ok(sent));
  CHECK_FALSE(one.talk().is_full());
}

TEST_CASE("GETs that arrive together are answered in their order, however many they are", "[redis][runs]") {
  redis_fakes::client one;
  std::vector<std::string> gets;
  std::string values;
  for (int i = 10; i < 50; ++i) {
    const std::string number = std::to_string(i);
    if (i % 3 != 0) one.say("SET " + number + " " + number);
    gets.push_back("GET " + number);
    values += i % 3 != 0 ? "$2\r\n" + number + "\r\n" : "$-1\r\n";
  }
  CHECK(one.say_together(gets) == values);
}

TEST_CASE("GETs in a row do not see the SETs that follow them", "[redis][runs]") {
  redis_fakes::client one;
  one.say_together({"SET a 1", "SET b 1"});
  one.chain.answers_at_once = false;
  one.chain.dirty_key = "b";
  CHECK(one.say_together({"GET a", "GET b", "GET a", "SET a 2", "SET b 2", "GET a"}) == "$1\r\n1\r\n");
  REQUIRE(one.chain.waiting() == 1);  // the read of b
  while (one.chain.waiting() != 0) one.chain.answer_next();
  CHECK(one.replies() == "$1\r\n1\r\n$1\r\n1\r\n" + times_ok(2) + "$1\r\n2\r\n");
}

TEST_CASE("GETs in a row are queued after MULTI", "[redis][runs]") {
  redis_fakes::client one;
  CHECK(one.say_together({"GET a", "MULTI", "GET a", "GET b", "DISCARD"}) ==
        "$-1\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n+OK\r\n");
}

TEST_CASE("GETs in a row hold no more replies than single ones", "[redis][runs]") {
  redis_fakes::client one;
  constexpr std::size_t size = 600'000;
  one.say("SET a " + std::string(size, 'x'));
  one.chain.answers_at_once = false;  // reads of the chain would all be under way together
  std::size_t received = one.say_together(std::vector<std::string>(10, "GET a")).size();
  CHECK(received / size == 2);
  for (std::string more = one.replies(); !more.empty(); more = one.replies()) received += more.size();
  CHECK(received / size == 10);
}

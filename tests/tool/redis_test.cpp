#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "redis/commands.hpp"
#include "redis/request_reader.hpp"
#include "redis/workspace.hpp"
#include "redis_fakes.hpp"

using artillery::errc;
using redis_fakes::client;
using tool::redis::protocol_error;
using tool::redis::request_reader;

namespace {

/// What a reader makes of a text that arrives in pieces: each request in brackets, or why it was refused.
std::string read_requests(std::string_view text, std::size_t piece_size) {
  request_reader reader{{.argument_size_max = 10, .request_size_max = 40}};
  std::string all;
  try {
    while (!text.empty()) {
      const auto room = reader.room();
      const std::string_view piece = text.substr(0, std::min(piece_size, room.size()));
      std::copy(piece.begin(), piece.end(), room.begin());
      reader.received(piece.size());
      text.remove_prefix(piece.size());
      for (auto next = reader.next(); next != request_reader::outcome::incomplete; next = reader.next()) {
        all += '[';
        if (next == request_reader::outcome::too_large) all += "too large";
        for (const std::string_view word : reader.request()) all += std::string{word} + '.';
        all += ']';
      }
    }
  } catch (const protocol_error& why) {
    all += why.what();
  }
  return all;
}

}  // namespace

TEST_CASE("requests of Redis clients are read, in whatever pieces they arrive", "[redis]") {
  const auto [text, expected] = GENERATE(table<std::string, std::string>({
      {"*1\r\n$4\r\nPING\r\n", "[PING.]"},
      {"*2\r\n$3\r\nGET\r\n$0\r\n\r\n*1\r\n$4\r\nPING\r\n", "[GET..][PING.]"},
      {"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\n\r\n\r\n", "[SET.a.\r\n.]"},
      {"*0\r\n*-1\r\n\r\n*1\r\n$1\r\nx\r\n", "[x.]"},
      {"GET  a\r\n\r\nping\n", "[GET.a.][ping.]"},
      {"set 'a b' \"c\\x41\\n\\\"\"\n", "[set.a b.cA\n\".]"},
      {"*2\r\n$3\r\nGET\r\n$11\r\n12345678901\r\n*1\r\n$1\r\nx\r\n", "[too large][x.]"},
      {"*5\r\n$9\r\n123456789\r\n$9\r\n123456789\r\n$9\r\n123456789\r\n$1\r\na\r\n$1\r\na\r\n*1\r\n$1\r\nx\r\n",
       "[too large][x.]"},
      {"*2\r\n$3\r\nGET\r\nx", "expected '$', got 'x'"},
      {"*0000000000000000000000000000001\r\n$1\r\na\r\n", "[a.]"},
      {"*00000000000000000000000000000001\r\n$1\r\na\r\n", "invalid multibulk length"},
      {"*x\r\n", "invalid multibulk length"},
      {"*2000000\r\n", "invalid multibulk length"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n$536870913\r\n", "invalid bulk length"},
      {"*1\r\n$536870912\r\n", "[too large]"},
      {"*1\r\n$1\r\nabc\r\n", "an argument is longer than its announced length"},
      {"get 'a\r\n", "unbalanced quotes in request"},
      {"get 'a'b\r\n", "unbalanced quotes in request"},
  }));
  CAPTURE(text);
  for (const std::size_t piece_size : {1U, 2U, 3U, 1000U}) CHECK(read_requests(text, piece_size) == expected);
}

TEST_CASE("a line without an end is refused", "[redis]") {
  CHECK(read_requests(std::string(request_reader::line_size_max + 2, 'a'), 4096) == "too big inline request");
}

TEST_CASE("Redis clients read, write and erase objects", "[redis]") {
  client one;
  one.chain.reads_locally = GENERATE(true, false);
  one.chain.is_older_release = GENERATE(false, true);
  CHECK(one.say("GET a") == "$-1\r\n");
  CHECK(one.say("SET a 1") == "+OK\r\n");
  CHECK(one.say("get a") == "$1\r\n1\r\n");
  CHECK(one.say("STRLEN a") == ":1\r\n");
  CHECK(one.say("SET b \"\"") == "+OK\r\n");
  CHECK(one.say("MGET a x b") == "*3\r\n$1\r\n1\r\n$-1\r\n$0\r\n\r\n");
  CHECK(one.say("EXISTS a a x") == ":2\r\n");
  CHECK(one.say("DEL a a x b") == ":2\r\n");
  CHECK(one.say("EXISTS a b") == ":0\r\n");
}

TEST_CASE("SET of Redis has conditions, and returns the old value on request", "[redis]") {
  client one;
  one.chain.is_older_release = GENERATE(false, true);
  CHECK(one.say("SET a 1 XX") == "$-1\r\n");
  CHECK(one.say("SET a 1 NX") == "+OK\r\n");
  CHECK(one.say("SET a 2 NX") == "$-1\r\n");
  CHECK(one.say("SETNX a 2") == ":0\r\n");
  CHECK(one.say("SET a 3 XX GET") == "$1\r\n1\r\n");
  CHECK(one.say("SET a 4 NX GET") == "$1\r\n3\r\n");
  CHECK(one.say("SET b 5 GET KEEPTTL") == "$-1\r\n");
  CHECK(one.say("MGET a b") == "*2\r\n$1\r\n3\r\n$1\r\n5\r\n");
  CHECK(one.say("SET a 1 NX XX").starts_with("-ERR syntax error"));
  CHECK(one.say("GET a") == "$1\r\n3\r\n");
}

TEST_CASE("a condition of SET holds although others write the object meanwhile", "[redis]") {
  client one;
  one.say("SET a 1");
  one.chain.answers_at_once = false;
  CHECK(one.say("SET a 2 GET").empty());
  one.chain.answer_next();  // it has read 1
  one.chain.write(artillery::replication::write::put("a", "other"), [](std::error_code, const auto&) {});
  one.chain.answer_next(1);
  one.chain.answer_next();  // its write comes too late, so it reads again
  one.chain.answer_next();
  one.chain.answer_next();
  CHECK(one.replies() == "$5\r\nother\r\n");
}

TEST_CASE("requests that a Redis client sends at once take effect in their order", "[redis]") {
  client one;
  one.chain.answers_at_once = false;
  one.say("SET a 1");
  one.say("SET b 1");
  CHECK(one.chain.waiting() == 2);  // writes of different objects do not wait for each other
  one.say("SET a 2");
  one.say("GET a");
  one.say("PING");
  CHECK(one.chain.waiting() == 2);
  one.chain.answer_next(1);
  CHECK(one.replies().empty());  // the reply to the first request comes first
  one.chain.answer_next();
  CHECK(one.replies() == "+OK\r\n+OK\r\n");
  one.chain.answer_next();
  CHECK(one.replies() == "+OK\r\n");
  one.chain.answer_next();
  CHECK(one.replies() == "$1\r\n2\r\n+PONG\r\n");
}

TEST_CASE("a Redis client that sends without reading is not handled for ever", "[redis]") {
  client one;
  one.chain.answers_at_once = false;
  SECTION("small requests") {
    for (int i = 0; i < 2000 && !one.talk().is_full(); ++i) one.say("SET a" + std::to_string(i) + " 1");
    CHECK(one.chain.waiting() == 1024);
  }
  SECTION("large requests") {
    const std::string value(100'000, 'x');
    for (int i = 0; i < 2000 && !one.talk().is_full(); ++i) one.say("SET a" + std::to_string(i) + " " + value);
    CHECK(one.chain.waiting() == 11);
  }
  while (one.chain.waiting() != 0) one.chain.answer_next();
  CHECK_FALSE(one.replies().empty());
  CHECK_FALSE(one.talk().is_full());
}

TEST_CASE("replies that a Redis client has not read keep further requests waiting, and none is lost", "[redis]") {
  client one;
  const std::string value(100'000, 'x');
  one.say("SET a " + value);
  const std::size_t reply_size = one.say("GET a").size();
  one.chain.answers_at_once = false;
  one.chain.reads_locally = false;
  one.say("GET a");
  one.chain.reads_locally = GENERATE(true, false);
  std::size_t asked = 1;
  for (; asked < 300 && !one.talk().is_full(); ++asked) one.say("GET a");
  std::size_t received = 0;
  while (one.chain.waiting() != 0) {
    while (one.chain.waiting() != 0) one.chain.answer_next(one.chain.waiting() - 1);
    const std::size_t size = one.replies().size();
    CHECK(size < 80 * reply_size);
    received += size;
  }
  CHECK(received == asked * reply_size);
}

TEST_CASE("a refused transaction of a Redis client changes nothing", "[redis]") {
  client one;
  CHECK(one.say("MULTI") == "+OK\r\n");
  CHECK(one.say("SET a 1") == "+QUEUED\r\n");
  CHECK(one.say("KEYS *") == "-ERR Command not allowed inside a transaction\r\n");
  const auto [end, reply] =
      GENERATE(table<std::string, std::string>({{"EXEC", "-EXECABORT"}, {"DISCARD", "+OK"}, {"RESET", "+RESET"}}));
  CHECK(one.say(end).starts_with(reply));
  CHECK(one.say("GET a") == "$-1\r\n");
}

TEST_CASE("a short MGET cannot make a reply of any size", "[redis]") {
  client one;
  one.say("SET a " + std::string(1'000'000, 'x'));
  std::string keys;
  for (int i = 0; i < 100; ++i) keys += " a";
  CHECK(one.say("MGET" + keys).starts_with("-ERR the values have more than 64 MiB"));
  CHECK(one.say("EXISTS" + keys) == ":100\r\n");
}

TEST_CASE("errors of the chain name their cause to Redis clients", "[redis]") {
  client one;
  one.chain.reads_locally = false;
  const auto [fault, expected] = GENERATE(table<errc, std::string>({
      {errc::invalid_argument, "-ERR invalid key"},
      {errc::outcome_unknown, "-ERR the outcome is unknown"},
      {errc::timed_out, "-CLUSTERDOWN the chain does not answer"},
      {errc::not_running, "-ERR this agent is stopping"},
      {errc::too_large, "-ERR the data is larger than its limit"},
  }));
  one.chain.fault = fault;
  for (const char* line : {"GET a", "SET a 1", "MGET a b", "DEL a", "SET a 1 XX", "INCR a", "SCAN 0", "DBSIZE"})
    CHECK(one.say(line).starts_with(expected));
}

TEST_CASE("WAIT confirms no copies after a write that the chain did not confirm", "[redis]") {
  client one;
  one.chain.fault = GENERATE(errc::outcome_unknown, errc::timed_out);
  const std::string write =
      GENERATE("SET a 1", "SET a 1 NX", "INCR a", "DEL a", "MSET a 1 b 1", "GETSET a 1", "FLUSHDB");
  REQUIRE(one.say(write).starts_with('-'));
  one.chain.fault = {};
  one.say("SET b 1");
  CHECK(one.say("WAIT 2 100") == ":0\r\n");
  for (const char* line : {"MGET a b", "GETDEL absent", "MULTI", "GET a", "EXEC"}) one.say(line);
  CHECK(one.say("WAIT 2 100") == ":0\r\n");

  one.say(write);
  CHECK(one.say("WAIT 2 100") == ":2\r\n");
}

TEST_CASE("WAIT confirms the copies after a failed read, and after a refused write", "[redis]") {
  client one;
  one.chain.fault = errc::timed_out;
  REQUIRE(one.say("MGET a b").starts_with("-CLUSTERDOWN"));
  for (const char* line : {"MULTI", "GET a"}) one.say(line);
  REQUIRE(one.say("EXEC").starts_with("-CLUSTERDOWN"));
  one.chain.fault = errc::store_full;
  REQUIRE(one.say("SET a 1").starts_with("-OOM"));
  CHECK(one.say("WAIT 2 100") == ":2\r\n");
}

TEST_CASE("if the chain does not answer a request, those behind it fail at once", "[redis]") {
  client one;
  one.chain.answers_at_once = false;
  one.chain.fault = errc::outcome_unknown;
  one.say_together(
      {"INCR a", "INCR a", "GET a", "SET a 1", "SET b 1", "MGET a b", "PING", "WAIT 2 0", "INFO keyspace"});
  one.chain.answer_next();

  CHECK(one.chain.waiting() == 0);
  std::string codes;
  std::istringstream replies{one.replies()};
  for (std::string line; std::getline(replies, line);) codes += line.substr(0, 2);
  CHECK(codes.starts_with("-E-C-C-C-C-C+P:0$"));

  one.chain.fault = {};
  one.chain.answers_at_once = true;
  CHECK(one.say("INCR a") == ":1\r\n");
}

TEST_CASE("Redis clients choose the version of the protocol", "[redis]") {
  client one;
  CHECK(one.say("HELLO").starts_with("*14\r\n$6\r\nserver\r\n$9\r\nartillery\r\n"));
  CHECK(one.say("HELLO 4").starts_with("-NOPROTO"));
  CHECK(one.say("HELLO 3 AUTH default x").starts_with("-ERR this agent has no passwords"));
  CHECK(one.say("HELLO 3 SETNAME me").starts_with("%7\r\n"));
  CHECK(one.say("CLIENT GETNAME") == "$2\r\nme\r\n");
  CHECK(one.say("GET a") == "_\r\n");
  CHECK(one.say("INFO replication") == "=32\r\ntxt:# Replication\r\nrole:master\r\n\r\n");
  CHECK(one.say("RESET") == "+RESET\r\n");
  CHECK(one.say("GET a") == "$-1\r\n");
}

TEST_CASE("a Redis client learns which commands exist", "[redis]") {
  client one;
  CHECK(one.say("LPUSH a 1").starts_with("-ERR unknown command 'LPUSH': artillery supports append auth"));
  CHECK(one.say("GET") == "-ERR wrong number of arguments for 'get' command\r\n");
  CHECK(one.say("COMMAND COUNT") == ":55\r\n");
  CHECK(one.say("COMMAND").starts_with("*55\r\n*10\r\n$6\r\nappend\r\n:3\r\n*3\r\n+write\r\n+denyoom\r\n+fast\r\n"));
  CHECK(one.say("COMMAND DOCS get") ==
        "*2\r\n$3\r\nget\r\n*6\r\n$7\r\nsummary\r\n$26\r\nReturns the value of a key\r\n$5\r\nsince\r\n$5\r\n1.0.0"
        "\r\n$5\r\ngroup\r\n$6\r\nstring\r\n");
  CHECK(one.say("COMMAND INFO nothing") == "*1\r\n$-1\r\n");
  CHECK(one.say("SELECT 1").starts_with("-ERR DB index is out of range"));
  CHECK(one.say("WAIT 2 100") == ":2\r\n");
  CHECK(one.say("CONFIG GET save") == "*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
  CHECK(one.say("CONFIG GET dir") == "*0\r\n");
}

TEST_CASE("a Redis client whose SELECT has failed reaches no object until it selects database 0", "[redis]") {
  client one;
  one.say("SET a 1");
  CHECK(one.say(GENERATE("SELECT 1", "SELECT ''", "SELECT", "SELECT 0 1")).starts_with("-ERR"));
  for (const char* line : {"FLUSHDB", "FLUSHALL", "SET a 2", "DEL a", "GET a", "DBSIZE", "KEYS *", "SCAN 0", "WATCH a"})
    CHECK(one.say(line).starts_with("-ERR SELECT has failed"));
  CHECK(one.say("PING") == "+PONG\r\n");
  for (const char* line : {"MULTI", "SET a 2"}) one.say(line);
  CHECK(one.say("EXEC").starts_with("-EXECABORT"));
  one.say(GENERATE("SELECT 0", "RESET"));
  CHECK(one.say("GET a") == "$1\r\n1\r\n");
}

TEST_CASE("a transaction of a Redis client that selects another database changes nothing", "[redis]") {
  client one;
  for (const char* line : {"MULTI", "SET a 1", "SELECT 1", "SET b 1"}) one.say(line);
  CHECK(one.say("EXEC").starts_with("-EXECABORT"));
  CHECK(client{one.chain}.say("DBSIZE") == ":0\r\n");
}

TEST_CASE("INFO returns the sections that it names, and CLIENT LIST all connections", "[redis]") {
  client one;
  CHECK(one.say("INFO KEYSPACE server") == "$41\r\n# Server\r\na:1\r\n\r\n# Keyspace\r\ndb0:keys=1\r\n\r\n");
  CHECK(one.say("INFO") == one.say("INFO all"));
  CHECK(one.say("INFO nothing") == "$0\r\n\r\n");
  {
    client other{one.chain};
    other.say("HELLO 3 SETNAME other");
    CHECK_THAT(one.say("CLIENT LIST"), Catch::Contains("id=7 addr=a laddr=b name=other age=") &&
                                           Catch::Contains("cmd=hello user=default resp=3\n") &&
                                           Catch::Contains("cmd=client"));
  }
  CHECK_THAT(one.say("CLIENT LIST"), !Catch::Contains("other"));
  CHECK(one.chain.shared().clients.since_start().connections == 2);
  CHECK(one.chain.shared().clients.since_start().commands == 7);
}

TEST_CASE("the Unix time that an object already has is neither earlier nor later", "[redis]") {
  using namespace std::chrono;
  const auto at = floor<seconds>(system_clock::now()) + 1000s;
  const auto reply = [&](const char* name, auto wanted, const char* option) {
    // The write of the object took 20 ms.
    const std::vector<artillery::replication::entry> snapshot{
        {.key = "a", .value = "1", .expires_in = at + 20ms - system_clock::now()}};
    tool::redis::workspace objects{snapshot};
    const std::string number = std::to_string(wanted.time_since_epoch().count());
    std::string text;
    tool::redis::expire_step({name, "a", number, option}).run(objects, {text, tool::redis::protocol::resp2});
    return text;
  };
  CHECK(reply("EXPIREAT", at, "LT") == ":0\r\n");
  CHECK(reply("EXPIREAT", at, "GT") == ":0\r\n");
  CHECK(reply("PEXPIREAT", at + 0ms, "LT") == ":0\r\n");
  CHECK(reply("EXPIREAT", at - 1s, "LT") == ":1\r\n");
  CHECK(reply("EXPIREAT", at + 1s, "GT") == ":1\r\n");
  CHECK(reply("PEXPIREAT", at - 100ms, "LT") == ":1\r\n");
}

TEST_CASE("a web page cannot send requests to the port for Redis clients", "[redis]") {
  client one;
  CHECK(one.say("POST / HTTP/1.1").starts_with("-ERR this is not a web server"));
  CHECK(one.talk().is_over());
}

TEST_CASE("a chain of an older release refuses the newer commands of Redis, and says why", "[redis]") {
  client one;
  one.chain.is_older_release = true;
  for (const char* line : {"SET a 1 EX 10", "INCR a", "MSET a 1 b 2", "SCAN 0", "SUBSCRIBE x"})
    CHECK(one.say(line).starts_with("-ERR a replica of the chain runs an older release"));
  CHECK(one.say("EXISTS a b") == ":0\r\n");
}

TEST_CASE("EXEC runs again after a conflict, unless the key was watched", "[redis]") {
  client one;
  client other{one.chain};
  const bool watches = GENERATE(false, true);
  if (watches) one.say("WATCH a");
  for (const char* line : {"MULTI", "INCR a", "INCR a", "SET b 1"}) one.say(line);
  one.chain.answers_at_once = false;
  one.say("EXEC");
  one.chain.answer_next();  // it has read that the key is absent
  other.say("SET a 10");
  one.chain.answer_next(1);
  one.chain.answers_at_once = true;
  one.chain.answer_next();
  CHECK(one.replies() == (watches ? "*-1\r\n" : "*3\r\n:11\r\n:12\r\n+OK\r\n"));
  CHECK(one.say("EXISTS b") == (watches ? ":0\r\n" : ":1\r\n"));
}

TEST_CASE("transactions of Redis clients on the same key take turns instead of conflicting", "[redis]") {
  client one;
  client other{one.chain};
  one.chain.answers_at_once = false;
  for (client* each : {&one, &other}) {
    for (const char* line : {"MULTI", "INCR a", "EXEC"}) each->say(line);
  }
  for (int call = 0; call < 4; ++call) {
    REQUIRE(one.chain.waiting() == 1);
    one.chain.answer_next();
  }
  CHECK(one.replies() + other.replies() == "*1\r\n:1\r\n*1\r\n:2\r\n");
}

TEST_CASE("a transaction of a Redis client has limits, and changes nothing above them", "[redis]") {
  client one;
  const auto [count, expected] = GENERATE(table<int, std::string>(
      {{5'001, "-ERR a transaction may change 10000 keys"}, {10'001, "-EXECABORT Transaction discarded"}}));
  one.say("MULTI");
  for (int i = 0; i < count; ++i) one.say("MSET a" + std::to_string(i) + " 1 b" + std::to_string(i) + " 1");
  CHECK(one.say("EXEC").starts_with(expected));
  CHECK(one.say("DBSIZE") == ":0\r\n");
}

TEST_CASE("EXEC fails if WATCH has failed", "[redis]") {
  client one;
  one.chain.fault = errc::timed_out;
  CHECK(one.say("WATCH a").starts_with("-CLUSTERDOWN"));
  one.chain.fault = {};
  for (const char* line : {"MULTI", "SET a 1"}) one.say(line);
  CHECK(one.say("EXEC").starts_with("-EXECABORT"));
}

TEST_CASE("a long scan does not displace the cursors of other Redis clients", "[redis]") {
  using tool::redis::cursor_table;
  cursor_table cursors;
  const std::uint64_t slow = cursors.add("a");
  for (std::size_t i = 0; i < 2 * cursor_table::open_max; ++i) static_cast<void>(cursors.find(cursors.add("b")));
  CHECK(cursors.find(slow) == "a");
  CHECK(cursors.find(slow) == "a");
  const std::uint64_t abandoned = cursors.add("c");
  for (std::size_t i = 0; i < cursor_table::open_max; ++i) static_cast<void>(cursors.add("d"));
  CHECK_FALSE(cursors.find(abandoned));
}

TEST_CASE("the chain is watched only while Redis clients subscribe", "[redis]") {
  client one;
  client other{one.chain};
  one.chain.answers_at_once = false;
  CHECK(one.say("SUBSCRIBE x").empty());
  CHECK(one.talk().is_full());
  other.say("PSUBSCRIBE *");
  REQUIRE(one.chain.waiting() == 1);
  one.chain.answer_next();
  CHECK(one.replies() == "*3\r\n$9\r\nsubscribe\r\n$1\r\nx\r\n:1\r\n");
  CHECK_FALSE(one.talk().is_full());
  one.say("UNSUBSCRIBE");
  CHECK(one.chain.watcher);
  other.talk().close();
  CHECK_FALSE(one.chain.watcher);
}

TEST_CASE("a Redis client that misses notifications is disconnected", "[redis]") {
  client one;
  one.say("CONFIG SET notify-keyspace-events KEA");
  one.say("PSUBSCRIBE *");
  SECTION("since it does not read") {
    artillery::replication::change_batch batch;
    batch.changes.assign(100, {.key = std::string(1000, 'k'), .value = "v"});
    for (int i = 0; i < 100; ++i) one.chain.watcher({}, batch);
    CHECK(one.talk().is_overrun());
    CHECK(one.replies().size() < std::size_t{9} << 20U);
  }
  SECTION("since the agent stops") {
    std::exchange(one.chain.watcher, {})(errc::not_running, {});
    CHECK(one.replies().starts_with("-ERR notifications were lost: the agent is stopping"));
  }
  SECTION("since the changes are no longer kept") {
    std::exchange(one.chain.watcher, {})(errc::compacted, {});
    CHECK(one.replies().starts_with("-ERR notifications were lost"));
    client next{one.chain};
    next.say("SUBSCRIBE x");
    CHECK(one.chain.watcher);
  }
  CHECK(one.talk().is_over());
  CHECK_FALSE(one.talk().take_warning().empty());
}

TEST_CASE("with many chains, commands that Redis clients need atomic fail across slots", "[redis]") {
  const std::string refused = "-CROSSSLOT Keys in request don't hash to the same slot\r\n";
  client one;
  one.chain.shared().chains = 4;
  SECTION("a command fails at once") {
    CHECK(one.say(GENERATE("MSET a 1 b 2", "MSETNX a 1 b 2", "WATCH a b")) == refused);
  }
  SECTION("a transaction fails at its end") {
    one.say("MULTI");
    CHECK(one.say("SET a 1") == "+QUEUED\r\n");
    CHECK(one.say("GET b") == "+QUEUED\r\n");
    CHECK(one.say("EXEC") == refused);
  }
  SECTION("a watched key belongs to the transaction") {
    CHECK(one.say("WATCH b") == "+OK\r\n");
    one.say("MULTI");
    one.say("SET a 1");
    CHECK(one.say("EXEC") == refused);
  }
  SECTION("a refused command or WATCH aborts the transaction") {
    const bool watches = GENERATE(true, false);
    if (watches) one.say("WATCH a b");
    one.say("MULTI");
    if (!watches) CHECK(one.say("DEL a b") == refused);
    one.say("SET a 1");
    CHECK(one.say("EXEC").starts_with("-EXECABORT"));
  }
  CHECK(one.say("GET a") == "$-1\r\n");
  for (const char* line : {"UNWATCH", "WATCH {t}a", "MULTI", "MSET {t}a 1 {t}b 2", "GET t"}) one.say(line);
  CHECK(one.say("EXEC") == "*2\r\n+OK\r\n$-1\r\n");
}

TEST_CASE("with many chains, MGET and DEL take one call for each slot, which may end in any order", "[redis]") {
  client one;
  one.chain.shared().chains = 4;
  for (const char* line : {"SET a 1", "SET b 2", "SET {a}c 3"}) one.say(line);
  one.chain.answers_at_once = false;
  one.chain.reads_locally = false;
  const auto [line, reply] = GENERATE(table<std::string, std::string>({
      {"MGET a b none {a}c a", "*5\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n$1\r\n3\r\n$1\r\n1\r\n"},
      {"EXISTS a b none {a}c a", ":4\r\n"},
      {"DEL a b none {a}c a", ":3\r\n"},
  }));
  CHECK(one.say(line).empty());
  CHECK(one.say("SET b 4").empty());
  REQUIRE(one.chain.waiting() == 3);
  for (std::size_t left = 3; left > 0; --left) one.chain.answer_next(left - 1);
  CHECK(one.replies() == reply);
  CHECK(one.chain.waiting() == 1);
}

TEST_CASE("an erasure that fails at one of many chains never claims that nothing was changed", "[redis]") {
  client one;
  one.chain.shared().chains = 4;
  one.say("SET a 1");
  one.chain.answers_at_once = false;
  one.say("DEL b a");
  one.chain.fault = errc::timed_out;
  one.chain.answer_next();
  CHECK(one.replies().empty());
  const auto [fault, reply] = GENERATE(table<std::error_code, std::string>({
      {std::error_code{}, "-ERR only a part of the keys was deleted, at least 1"},
      {make_error_code(errc::outcome_unknown), "-ERR the outcome is unknown"},
  }));
  one.chain.fault = fault;
  one.chain.answer_next();
  CHECK(one.replies().starts_with(reply));
  one.chain.fault = errc::timed_out;
  CHECK(one.say("FLUSHALL").starts_with("-ERR only a part of the keys was deleted, or none"));
}

TEST_CASE("only an agent with many chains shows itself to Redis clients as a cluster", "[redis]") {
  client one;
  CHECK(one.say("CLUSTER SLOTS").starts_with("-ERR unknown command 'CLUSTER'"));
  one.chain.shared().chains = 4;
  one.chain.shared().node_id = std::string(32, 'a');
  const std::string id = std::string(32, 'a') + "00000000";
  CHECK(one.say("CLUSTER SLOTS") ==
        "*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$3\r\n::1\r\n:6379\r\n$40\r\n" + id + "\r\n*0\r\n");
  CHECK(one.say("CLUSTER NODES").ends_with(id + " ::1:6379@0 myself,master - 0 0 0 connected 0-16383\n\r\n"));
  CHECK(one.say("CLUSTER FAILOVER").starts_with("-ERR unknown subcommand 'FAILOVER': CLUSTER supports"));
  CHECK(one.say("COMMAND COUNT") == ":59\r\n");
}

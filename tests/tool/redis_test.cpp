#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "redis/conversation.hpp"
#include "redis/request_reader.hpp"

using namespace tool::redis;
using artillery::bytes;
using artillery::errc;
using artillery::replication::condition;
using artillery::replication::local_read;
using artillery::replication::read_result;
using artillery::replication::write_result;

namespace {

/// A chain in memory. It answers at once, or when the test calls `answer_next`.
class fake_chain final : public service {
public:
  bool answers_at_once = true;
  bool reads_locally = true;
  std::error_code fault;

  [[nodiscard]] local_read try_read(std::string_view key) const override {
    if (!reads_locally) return {};
    const auto found = objects_.find(std::string{key});
    if (found == objects_.end()) return {.what = local_read::outcome::absent, .value = {}, .version = {}};
    return {.what = local_read::outcome::found, .value = found->second.value, .version = found->second.version};
  }
  void read(bytes key, read_done done) override {
    begin([this, key, done = std::move(done)] {
      read_result result;
      if (const auto found = objects_.find(std::string{key.text()}); found != objects_.end()) {
        result.value = found->second.value;
        result.version = found->second.version;
      }
      done(fault, result);
    });
  }
  void write(artillery::replication::write what, write_done done) override {
    begin([this, what = std::move(what), done = std::move(done)] { done(fault, apply(what)); });
  }
  [[nodiscard]] std::size_t further_copies() const override { return 2; }
  [[nodiscard]] std::string info() const override { return "role:master\r\n"; }

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }
  void answer_next(std::size_t place = 0) {
    const auto next = waiting_.begin() + static_cast<std::ptrdiff_t>(place);
    const auto call = std::move(*next);
    waiting_.erase(next);
    call();
  }

private:
  struct object {
    bytes value;
    artillery::replication::version version;
  };

  void begin(std::function<void()> call) {
    if (answers_at_once) return call();
    waiting_.push_back(std::move(call));
  }
  write_result apply(const artillery::replication::write& what) {
    const auto found = objects_.find(std::string{what.key.text()});
    const bool exists = found != objects_.end();
    if (what.when.what() == condition::kind::if_absent && exists) return {};
    if (what.when.what() == condition::kind::if_version && (!exists || found->second.version != what.when.expected()))
      return {};
    const artillery::replication::version made{1, ++last_};
    if (what.what == artillery::replication::write::kind::put)
      objects_[std::string{what.key.text()}] = {what.value, made};
    else if (exists)
      objects_.erase(found);
    return {.applied = true, .version = made};
  }

  std::map<std::string, object> objects_;
  std::vector<std::function<void()>> waiting_;
  std::uint64_t last_ = 0;
};

/// A client that is connected to the chain.
class client {
public:
  fake_chain chain;

  /// Sends a line, and returns the replies that are ready.
  std::string say(std::string_view line) {
    std::string typed{line};
    arguments words;
    REQUIRE(split_line(typed, words));
    talk_->handle(words);
    return replies();
  }
  std::string replies() {
    std::string text;
    talk_->take_replies(text);
    return text;
  }
  conversation& talk() { return *talk_; }

private:
  std::shared_ptr<conversation> talk_ = std::make_shared<conversation>(chain, 7, [] {});
};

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
  CHECK(one.say("SET a 1 XX") == "$-1\r\n");
  CHECK(one.say("SET a 1 NX") == "+OK\r\n");
  CHECK(one.say("SET a 2 NX") == "$-1\r\n");
  CHECK(one.say("SETNX a 2") == ":0\r\n");
  CHECK(one.say("SET a 3 XX GET") == "$1\r\n1\r\n");
  CHECK(one.say("SET a 4 NX GET") == "$1\r\n3\r\n");
  CHECK(one.say("SET b 5 GET KEEPTTL") == "$-1\r\n");
  CHECK(one.say("MGET a b") == "*2\r\n$1\r\n3\r\n$1\r\n5\r\n");
  CHECK(one.say("SET a 1 NX XX").starts_with("-ERR syntax error"));
  CHECK(one.say("SET a 1 EX 10").starts_with("-ERR artillery has no expiry"));
  CHECK(one.say("GET a") == "$1\r\n3\r\n");
}

TEST_CASE("a condition of SET holds although others write the object meanwhile", "[redis]") {
  client one;
  one.say("SET a 1");
  one.chain.answers_at_once = false;
  CHECK(one.say("SET a 2 GET").empty());
  one.chain.answer_next();  // it has read 1
  one.chain.write(artillery::replication::write::put("a", "other"), [](std::error_code, const write_result&) {});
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
  CHECK(one.say("SET a 1").starts_with("-ERR artillery has no transactions"));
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
      {errc::too_large, "-ERR the data is larger than its limit"},
  }));
  one.chain.fault = fault;
  for (const char* line : {"GET a", "SET a 1", "MGET a b", "DEL a", "SET a 1 XX"})
    CHECK(one.say(line).starts_with(expected));
}

TEST_CASE("Redis clients choose the version of the protocol", "[redis]") {
  client one;
  CHECK(one.say("HELLO").starts_with("*14\r\n$6\r\nserver\r\n$9\r\nartillery\r\n"));
  CHECK(one.say("HELLO 4").starts_with("-NOPROTO"));
  CHECK(one.say("HELLO 3 AUTH default x").starts_with("-ERR this agent has no passwords"));
  CHECK(one.say("HELLO 3 SETNAME me").starts_with("%7\r\n"));
  CHECK(one.say("CLIENT GETNAME") == "$2\r\nme\r\n");
  CHECK(one.say("GET a") == "_\r\n");
  CHECK(one.say("INFO") == "=17\r\ntxt:role:master\r\n\r\n");
  CHECK(one.say("RESET") == "+RESET\r\n");
  CHECK(one.say("GET a") == "$-1\r\n");
}

TEST_CASE("a Redis client learns which commands exist", "[redis]") {
  client one;
  CHECK(one.say("LPUSH a 1").starts_with("-ERR unknown command 'LPUSH': artillery supports auth client"));
  CHECK(one.say("GET") == "-ERR wrong number of arguments for 'get' command\r\n");
  CHECK(one.say("COMMAND COUNT") == ":20\r\n");
  CHECK(one.say("COMMAND").starts_with("*20\r\n*10\r\n$4\r\nauth\r\n:-2\r\n*2\r\n+noscript\r\n+fast\r\n:0\r\n"));
  CHECK(one.say("COMMAND DOCS get") ==
        "*2\r\n$3\r\nget\r\n*6\r\n$7\r\nsummary\r\n$30\r\nReturns the value of an object\r\n$5\r\nsince\r\n$5\r\n1.0.0"
        "\r\n$5\r\ngroup\r\n$6\r\nstring\r\n");
  CHECK(one.say("COMMAND INFO nothing") == "*1\r\n$-1\r\n");
  CHECK(one.say("SELECT 1").starts_with("-ERR DB index is out of range"));
  CHECK(one.say("WAIT 2 100") == ":2\r\n");
  CHECK(one.say("CONFIG GET save") == "*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
  CHECK(one.say("CONFIG GET dir") == "*0\r\n");
}

TEST_CASE("a web page cannot send requests to the port for Redis clients", "[redis]") {
  client one;
  CHECK(one.say("POST / HTTP/1.1").starts_with("-ERR this is not a web server"));
  CHECK(one.talk().is_over());
}

#include <string>
#include <vector>

#include "bench/peers/grpc_framing.hpp"
#include "bench/peers/peer_url.hpp"
#include "bench/peers/protobuf.hpp"
#include "bench/peers/resp_parser.hpp"
#include "catch.hpp"
#include "exit_code.hpp"

using namespace std::string_view_literals;
using namespace tool::bench;

TEST_CASE("a RESP reply is complete with its last byte, although its buffer moves", "[peers]") {
  const std::string text = "*4\r\n$4\r\na\r\nb\r\n$-1\r\n*2\r\n:7\r\n-ERR no\r\n*0\r\n";
  resp_parser parser;
  for (std::size_t size = 0; size < text.size(); ++size) {
    const std::string buffer = text.substr(0, size);
    std::string_view input = buffer;
    REQUIRE(parser.parse(input) == resp_parser::outcome::incomplete);
  }
  const std::string buffer = text + "+OK\r\n";
  std::string_view input = buffer;
  REQUIRE(parser.parse(input) == resp_parser::outcome::complete);
  const resp_reply& reply = parser.reply();
  CHECK(std::vector<std::string>(reply.parts.begin(), reply.parts.end()) ==
        std::vector<std::string>{"a\r\nb", "", "7", "ERR no"});
  CHECK(reply.nulls == 1);
  CHECK(std::string{reply.error} == "ERR no");
  REQUIRE(parser.parse(input) == resp_parser::outcome::complete);
  CHECK(reply.error.empty());
  CHECK(input.empty());
}

TEST_CASE("a malformed or oversized RESP reply is refused before the rest arrives", "[peers]") {
  const auto parse = [](std::string_view input) { return resp_parser{}.parse(input); };
  for (const char* each : {"H", "$\r\n", "$-2\r\n", "$1x\r\n", "$1\r\nabc", "*99999999999999999999\r\n"})
    CHECK(parse(each) == resp_parser::outcome::malformed);
  for (const char* each : {"$1073741824\r\n", "$18446744073709551615\r\n", "*4000000\r\n*4000000\r\n"})
    CHECK(parse(each) == resp_parser::outcome::too_large);
  CHECK(parse(std::string(resp_parser::line_size_max + 1, '+')) == resp_parser::outcome::too_large);
}

TEST_CASE("protobuf fields are found among fields of every wire type", "[peers]") {
  std::string message = protobuf::writer{}.number(1, 300).bytes(2, "x").take();
  CHECK(message == "\x08\xac\x02\x12\x01x");
  message += "\x19........\x25....";
  message += protobuf::writer{}.bytes(2, "last").number(16, UINT64_MAX).take();
  CHECK(protobuf::find(message, 2).value().count == 2);
  CHECK(std::string{protobuf::find(message, 2).value().bytes} == "last");
  CHECK(protobuf::find(message, 16).value().number == UINT64_MAX);
  CHECK(protobuf::find(message, 9).value().count == 0);
  for (const char* each : {"\x08", "\x08\x80", "\x12\x02x", "\x0b", "\x19..."}) CHECK_FALSE(protobuf::find(each, 1));
}

TEST_CASE("a gRPC message is taken only if it is whole and not compressed", "[peers]") {
  const std::string framed = frame_grpc_message(std::string(258, 'x'));
  CHECK(framed.starts_with("\0\0\0\1\2x"sv));
  std::string_view input{framed.data(), framed.size() - 1};
  CHECK_FALSE(take_grpc_message(input));
  input = framed;
  CHECK(take_grpc_message(input).value().size() == 258);
  CHECK(input.empty());
  input = "\1\0\0\0\1x"sv;
  CHECK_FALSE(take_grpc_message(input));
}

TEST_CASE("a target has host names or addresses, with default ports", "[peers]") {
  const auto servers = [](std::string_view url) {
    std::string all;
    for (const server_address& each : parse_peer_url(url).servers) all += each.text() + ' ';
    return all;
  };
  CHECK(servers("valkey://localhost") == "localhost:6379 ");
  CHECK(servers("redis://[::1]:7000/0") == "[::1]:7000 ");
  CHECK(servers("etcd://a,127.0.0.1:1,[::1]/") == "a:2379 127.0.0.1:1 [::1]:2379 ");
}

TEST_CASE("an unsupported target is refused without repeating its password", "[peers]") {
  const std::vector<std::pair<std::string, std::string>> cases{{"", "expected redis://"},
                                                               {"http://a", "unknown scheme"},
                                                               {"rediss://:secret@a", "TLS"},
                                                               {"redis://:secret@a", "ARTILLERY_REDIS_PASSWORD"},
                                                               {"etcd://root:secret@a", "authentication"},
                                                               {"redis://a/1", "database"},
                                                               {"redis://a?password=secret", "query"},
                                                               {"redis://a,b", "one address"},
                                                               {"redis://", "invalid host"},
                                                               {"etcd://a,", "invalid host"},
                                                               {"etcd://a:65536", "invalid host"}};
  for (const auto& each : cases) {
    std::string error;
    try {
      (void)parse_peer_url(each.first);
    } catch (const tool::failure& refused) {
      error = refused.what();
    }
    CAPTURE(each.first, error);
    CHECK(error.find(each.second) != std::string::npos);
    CHECK(error.find("secret") == std::string::npos);
  }
}

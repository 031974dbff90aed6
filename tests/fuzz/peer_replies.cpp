#include <algorithm>
#include <string>

#include "bench/peers/grpc_framing.hpp"
#include "bench/peers/protobuf.hpp"
#include "bench/peers/resp_parser.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

/// Parses replies that arrive in pieces of this size, and writes them in another form.
std::string parse_replies(std::string_view all, std::size_t piece_size) {
  using enum tool::bench::resp_parser::outcome;
  tool::bench::resp_parser parser;
  std::string parsed;
  std::string_view arrived = all.substr(0, 0);
  for (std::size_t end = 0; end < all.size();) {
    const std::size_t begin = end - arrived.size();
    end = std::min(end + piece_size, all.size());
    arrived = all.substr(begin, end - begin);
    for (auto result = parser.parse(arrived); result != incomplete; result = parser.parse(arrived)) {
      if (result != complete) return parsed + '?';
      check(parser.reply().parts.size() <= end, "memory is in proportion to what has arrived");
      for (const std::string_view part : parser.reply().parts) parsed.append(part).append(",");
      parsed.append(parser.reply().error).append("\n");
    }
  }
  return parsed;
}

void run_redis_reply(bytes_view data) {
  const std::string_view all = artillery::as_text(data);
  check(parse_replies(all, all.size()) == parse_replies(all, 3), "the pieces in which input arrives have no effect");
}

std::vector<input> redis_replies() {
  return {copy_of(artillery::as_bytes("+OK\r\n:2\r\n-ERR no\r\n$-1\r\n$2\r\nab\r\n")),
          copy_of(artillery::as_bytes("*3\r\n*0\r\n*2\r\n$0\r\n\r\n*-1\r\n:1\r\n$99999999999\r\n"))};
}

void run_grpc_response(bytes_view data) {
  namespace protobuf = tool::bench::protobuf;
  std::string_view rest = artillery::as_text(data);
  while (const auto message = tool::bench::take_grpc_message(rest)) {
    const auto found = protobuf::find(*message, 2);
    if (!found) continue;
    const std::string longer = std::string{*message} + protobuf::writer{}.bytes(2, found->bytes).take();
    const auto again = protobuf::find(longer, 2);
    check(again && again->count == found->count + 1 && again->bytes == found->bytes, "an appended field is found");
  }
}

std::vector<input> grpc_responses() {
  const std::string framed = tool::bench::frame_grpc_message(
      tool::bench::protobuf::writer{}.bytes(1, "header").bytes(2, "one").bytes(2, "two").number(4, 300).take());
  return {copy_of(artillery::as_bytes(framed))};
}

}  // namespace

const target grpc_response{"grpc_response", run_grpc_response, grpc_responses};
const target redis_reply{"redis_reply", run_redis_reply, redis_replies};

}  // namespace fuzz

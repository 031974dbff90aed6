#include "admin/http/syntax.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

void run_http_request(bytes_view data) {
  const auto asked = artillery::admin::http::parse_request(artillery::as_text(data));
  if (!asked) return;
  const std::string fields = asked->path + asked->host + asked->after;
  check(fields.size() < data.size(), "the fields are parts of the request");
  check(fields.find_first_of("\r\n") == std::string::npos, "no field contains a line end");
}

std::vector<input> http_requests() {
  const std::string_view head =
      "GET /state?after=1 HTTP/1.1\r\nHost: a\r\nConnection: TE, close\r\nContent-Length: 0\r\n\r\n";
  return {copy_of(artillery::as_bytes(head))};
}

}  // namespace

const target http_request{"http_request", run_http_request, http_requests};

}  // namespace fuzz

#include "admin/http/syntax.hpp"
#include "catch.hpp"

using artillery::admin::http::parse_request;

TEST_CASE("the headers of an HTTP request are read in any spelling", "[admin]") {
  const auto asked =
      parse_request("GET /state?x&after=7 HTTP/1.1\r\nhOST:\t a:1 \r\nConnection: TE, Close\r\n\r\n").value();
  CHECK(asked.path == "/state");
  CHECK(asked.after == "7");
  CHECK(asked.host == "a:1");
  CHECK(asked.is_last);
}

TEST_CASE("an HTTP request with a body is the last of its connection", "[admin]") {
  CHECK_FALSE(parse_request("GET / HTTP/1.1\r\nContent-Length: 0\r\n\r\n").value().is_last);
  CHECK(parse_request("GET / HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 0\r\n\r\n").value().is_last);
  CHECK(parse_request("GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n").value().is_last);
}

TEST_CASE("an ambiguous HTTP request is refused", "[admin]") {
  for (const std::string headers : {"Host: a\r\nHost: b", "Host : a", " Host: a", "Host", ": a", "A: b\nHost: c"})
    CHECK_FALSE(parse_request("GET / HTTP/1.1\r\n" + headers + "\r\n\r\n"));
  for (const std::string line : {"", "GET /", "GET  HTTP/1.1", "GET / HTTP/2.0", "GET /a b HTTP/1.1"})
    CHECK_FALSE(parse_request(line + "\r\n\r\n"));
}

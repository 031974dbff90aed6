#include "etcd/gateway.hpp"

#include <utility>

#include "etcd/base64.hpp"
#include "etcd/calls.hpp"
#include "etcd/failure.hpp"
#include "etcd/version_check.hpp"

using namespace etcd_test;
using namespace artillery::etcd;

TEST_CASE("base64 has the values of RFC 4648, and refuses other text", "[etcd]") {
  for (const auto& [raw, text] : std::vector<std::pair<std::string, std::string>>{
           {"", ""}, {"f", "Zg=="}, {"fo", "Zm8="}, {"foobar", "Zm9vYmFy"}, {"\xff\xef\xfe", "/+/+"}}) {
    CHECK(encode_base64(raw) == text);
    CHECK(decode_base64(text) == raw);
  }
  for (const char* text : {"Zg", "Zh==", "Z===", "Zg==Zg==", "Zm 9"}) CHECK_FALSE(decode_base64(text));
}

TEST_CASE("a write without changes has an operation, so that its conditions are linearizable", "[etcd]") {
  CHECK_THAT(encode_write("p/", {.conditions = {{"a"}}}).body, Contains(R"("success":[{"request_range")"));
}

TEST_CASE("an answer may leave out default values, and have numbers of 64 bits", "[etcd]") {
  const auto answer = decode_answer("p/", R"({"header":{"cluster_id":"18446744073709551615","revision":"7"},)"
                                          R"("responses":[{"response_range":{}},)"
                                          R"({"response_range":{"kvs":[{"key":"cC9h","mod_revision":"5"}]}}]})");
  REQUIRE(answer);
  CHECK(answer->cluster == UINT64_MAX);
  CHECK_FALSE(answer->succeeded);
  REQUIRE(answer->rows.size() == 1);
  CHECK(answer->rows[0].key == "a");
  CHECK(answer->rows[0].value.empty());
  CHECK(answer->rows[0].version.seq == 5);
}

TEST_CASE("a malformed answer is not taken for an empty table", "[etcd]") {
  const std::string header = R"({"header":{"cluster_id":"1","revision":"7"},)";
  for (const std::string& body :
       strings{"", "{}", "[]", "<html>", R"({"header":3})", R"({"header":{"cluster_id":"-1","revision":"7"}})", header,
               header + R"("kvs":{}})", header + R"("kvs":[1]})", header + R"("more":true})",
               header + R"("kvs":[{"key":"cC9h"}]})", header + R"("kvs":[{"key":"cS9h","mod_revision":"5"}]})",
               std::string(20'000, '[') + std::string(20'000, ']')}) {
    CAPTURE(body.substr(0, 100));
    CHECK_FALSE(decode_answer("p/", body));
    CHECK_FALSE(decode_error(body));
    CHECK_FALSE(decode_version(body));
  }
}

TEST_CASE("only releases without the fix for stale reads are warned of", "[etcd]") {
  for (const char* old : {"3.3.27", "3.4.23", "3.4.41", "3.5.0", "3.5.27", "3.6.0-rc.1", "3.6.8"})
    CHECK(has_stale_reads(old));
  for (const char* other : {"3.4.42", "3.5.28", "3.6.9", "3.6.10", "3.7.0", "4.0.0", "", "unknown"})
    CHECK_FALSE(has_stale_reads(other));
}

TEST_CASE("a member that refuses its own gateway is named, whenever the gateway notices it", "[etcd]") {
  for (const char* message : {"connection closed", "transport is closing",
                              "write tcp 127.0.0.1:5->127.0.0.2:6: write: connection reset by peer",
                              "read tcp 127.0.0.1:5->127.0.0.2:6: read: connection reset by peer"}) {
    const std::string body = std::string{R"({"code":14,"message":")"} + message + R"("})";
    CHECK_THAT(failure_of({.status = 503, .body = body}).text, Contains("must also be valid for clients"));
  }
}

TEST_CASE("an unknown error of etcd is quoted on one short line", "[etcd]") {
  const std::string body = R"({"code":2,"message":"odd\u001b)" + std::string(5000, 'x') + R"(\nmore"})";
  const std::string text = failure_of({.status = 500, .body = body}).text;
  CHECK_THAT(text, Contains("(odd?xxx"));
  CHECK(text.size() < 400);
}

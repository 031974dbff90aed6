#include "chains/fuller_copy.hpp"

#include <optional>

#include "catch.hpp"

namespace fuller_copy_test {

using namespace artillery;
using namespace artillery::chains;
using replication::version;

/// This node's copy ends with the version 5.20. Without `answer`, the other node does not answer.
std::optional<held_copy> compared_with(const std::optional<bytes>& answer) {
  const node_id self{1, 1};
  const node_id other{1, 2};
  survey_answers answers{{self, {{.last = version{5, 20}}}}};
  if (answer) answers[other] = decode_report(*answer).value();
  status known;
  known.chains.emplace_back();
  known.hosts.push_back({.id = other, .is_present = true, .has_answered = answer.has_value()});
  find_fuller_copies(self, answers, known);
  return known.chains.front().fuller_copy;
}

/// Leaves out the four bytes that 0.3 does not send.
bytes answer_of_older_release(std::uint64_t objects) {
  const bytes whole = encode_report({{.usage = {.objects = objects}}});
  return whole.slice(0, whole.size() - 4);
}

TEST_CASE("copies of a lost chain rank by their epoch, and then by their length") {
  CHECK(compared_with(encode_report({{.last = version{5, 21}}})).value().last == 21U);
  CHECK(compared_with(encode_report({{.last = version{6, 15}}})).value().last == 15U);
  CHECK_FALSE(compared_with(encode_report({{.last = version{5, 20}}})));
  CHECK_FALSE(compared_with(encode_report({{.last = version{4, 90}}})));
  CHECK_FALSE(compared_with(encode_report({})));
}

TEST_CASE("a node that is silent, has not read its disk, or holds objects under 0.3 may have the fuller copy") {
  CHECK_FALSE(compared_with(std::nullopt).value().last);
  CHECK_FALSE(compared_with(encode_report({{.is_reading = true}})).value().last);
  CHECK_FALSE(compared_with(encode_report({{.has_failed = true}})).value().last);
  CHECK_FALSE(compared_with(answer_of_older_release(3)).value().last);
  CHECK_FALSE(compared_with(answer_of_older_release(0)));
}

}  // namespace fuller_copy_test

// A learner becomes the tail before it has committed the contents of its checkpoint. The test runs its core alone, and
// sends it the frames of the previous tail.
#include <chrono>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "base/codec/wire.hpp"
#include "catch.hpp"
#include "replication/core.hpp"
#include "replication/views/checkpoint.hpp"
#include "sim/planting.hpp"
#include "sim/protocols/chain_store.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

constexpr time_point time_of_test{1h};
constexpr std::uint64_t first = 7;  // epoch

member replica(std::uint8_t number) {
  return {{{1, number}, 2}, endpoint::v4(10, 0, 0, number, 7000)};
}

/// Records the core's requests to the authority, and its answers to reads.
class outcome final : public core_effects {
public:
  using network_effects::send;
  void send(const connection&, bytes_view, std::span<const bytes>) override {}
  void open(std::uint64_t number, const endpoint&) override { link = connection::stream(number); }
  void close(std::uint64_t) override {}
  void persist(operation, std::span<const bytes>) override {}
  void deliver(event) override {}
  void answer(request_id, std::error_code error, const read_result& result) override {
    if (error) return;
    answers.push_back(result.value ? std::string{result.value->text()} : "absent");
  }
  void changed(request_id, std::error_code) override {}
  void ask(const authority_question& question) override { questions.push_back(question); }
  time_point sample_clock() override { return time_of_test; }

  connection link;  // to the tail
  std::vector<authority_question> questions;
  std::vector<std::string> answers;
};

/// A core that is a learner. Replica 1 is the head, 2 the tail, and 3 the learner.
class learner {
public:
  learner() {
    core_.start(replica(3).at, at_);
    follow(first - 1, {replica(1), replica(2)}, {});
    core_.begin_anew(replica(3).id.incarnation, at_);  // a missed view may have listed its first incarnation
    follow(first, {replica(1), replica(2)}, {replica(3)});
    core_.link(out_.link, link_state::up, at_);
  }

  void follow(std::uint64_t number, std::vector<member> replicas, std::vector<member> learners) {
    view next;
    next.chain = 1;
    next.epoch = number;
    next.replicas = std::move(replicas);
    next.learners = std::move(learners);
    next.readers = {replica(1).id, replica(2).id, replica(3).id};
    next.leases = lease_mode::timed;
    next.lease = 1s;
    core_.answered(authority_view{.id = 1, .newest = {next, {}}, .fences = true}, at_);
    core_.flush(at_);
  }

  template <class... Message>
  void receive(const Message&... message) {
    encode(sent_, message...);
    receive_frame();
  }

  /// Receives the records 11 to 15. The last one puts `value`.
  void receive_records(const bytes& key, const bytes& value) {
    append_encoder records{sent_, first, 11};
    for (std::uint64_t seq = 11; seq <= 15; ++seq) {
      record next;
      next.seq = seq;
      next.epoch = first;
      next.session = 1;
      next.number = seq;
      next.lowest = 1;
      next.result = {true, {first, seq}};
      if (seq == 15) next.effects.push_back({object_effect::kind::put, key, value, detail::crc32c(value)});
      records.add(next);
    }
    records.finish();
    receive_frame();
  }

  void renew_lease() {
    for (const authority_question& each : std::vector{out_.questions}) {
      const auto* renewal = std::get_if<authority_renew>(&each);
      if (renewal != nullptr) core_.answered(authority_renewed{renewal->id, true}, at_);
    }
  }

  [[nodiscard]] std::vector<std::string> answers_to_bounded_reads(const bytes& key) {
    core_.read(1, key, bounded(3U), {}, std::nullopt, at_);
    core_.read(2, key, bounded(10s), {}, std::nullopt, at_);
    return out_.answers;
  }

  [[nodiscard]] replica_status status() const { return core_.status(); }

private:
  void receive_frame() {
    std::string whole{reinterpret_cast<const char*>(sent_.header.data()), sent_.header.size()};
    for (const bytes& each : sent_.body) whole += each.text();
    core_.receive(out_.link, bytes{std::move(whole)}, at_);
    core_.flush(at_);
  }

  static replica_config config() {
    replica_config own;
    own.self = {replica(3).id.node, 1};
    return own;
  }

  outcome out_;
  sim::chain_store objects_;
  step_context at_{time_of_test, objects_, out_};
  core core_{config(), detail::random{1}};
  frame sent_;
};

/// The object exists all the time. Its version 15 is copied into a checkpoint at position 10. The view changes before
/// the learner receives the watermark of the records in between.
std::vector<std::string> answers_of_a_new_tail() {
  const bytes key{std::string{"k"}};
  const bytes value{std::string{"new"}};
  learner here;
  here.receive(detail::cluster_tag(replica_config{}.cluster),
               welcome{.chain = 1, .epoch = first, .from = replica(2).id, .last = {first, 10}, .commit = 10});
  checkpoint_part part;
  part.what = checkpoint_part::stage::begin;
  part.base = {first, 10};
  here.receive(first, part);
  part.what = checkpoint_part::stage::objects;
  part.objects.push_back({key, stored{{first, 15}, value, detail::crc32c(value)}});
  here.receive(first, part);
  part = {};
  part.what = checkpoint_part::stage::end;
  here.receive(first, part);
  here.receive_records(key, value);
  here.follow(first + 1, {replica(2)}, {replica(3)});
  here.follow(first + 2, {replica(2), replica(3)}, {});
  here.renew_lease();
  REQUIRE(here.status().last == 15);
  REQUIRE(here.status().commit == 10);
  return here.answers_to_bounded_reads(key);
}

}  // namespace

TEST_CASE("mutant: a new tail that answers reads before it commits its checkpoint reports objects as absent",
          "[sim][views][mutants]") {
  CHECK(answers_of_a_new_tail().empty());  // the reads wait
  const planting mistake{mutation::serves_before_checkpoint};
  CHECK(answers_of_a_new_tail() == std::vector<std::string>{"absent", "absent"});
}

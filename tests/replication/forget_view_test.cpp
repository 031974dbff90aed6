// A node that switches to the authority of another chain.
#include <algorithm>
#include <chrono>
#include <variant>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/core.hpp"

namespace {

namespace replication = artillery::replication;

/// A node that ran before, and has one record of epoch 900 on its disk.
struct switching_node : replication::core_effects {
  using network_effects::send;
  void send(const artillery::connection&, artillery::bytes_view, std::span<const artillery::bytes>) override {}
  void open(std::uint64_t number, const artillery::endpoint&) override { streams.push_back(number); }
  void close(std::uint64_t number) override { std::erase(streams, number); }
  void persist(artillery::operation, std::span<const artillery::bytes>) override {}
  void deliver(replication::event what) override { last_event = what.what; }
  void answer(replication::request_id, std::error_code, const replication::read_result&) override {}
  void changed(replication::request_id, std::error_code error) override { change_error = error; }
  void ask(const replication::authority_question& question) override {
    if (const auto* read = std::get_if<replication::authority_read>(&question)) last_read = read->id;
  }
  artillery::time_point sample_clock() override { return {}; }

  switching_node() {
    replication::restored found;
    found.base = {900, 1};
    found.recent.restart(found.base);
    node.restore(std::move(found), at());
    node.end_restore(at());
    node.start(address, at());
    tell(last_read, 1000, other);
    node.begin_anew(self.incarnation, at());
  }
  replication::step_context at() { return {now, objects, *this}; }
  void tell(replication::question_id id, std::uint64_t epoch, const replication::replica_id& replica) {
    replication::view newest;
    newest.chain = 1;
    newest.epoch = epoch;
    newest.leases = replication::lease_mode::none;
    newest.replicas = {{replica, artillery::endpoint::v4(10, 0, 0, 1, 7000)}};
    node.answered(replication::authority_view{.id = id, .newest = {newest, {}}, .fences = true}, at());
  }

  artillery::time_point now{};
  replication::replica_id self{{1, 2}, 2};
  replication::replica_id other{{1, 1}, 1};
  artillery::endpoint address = artillery::endpoint::v4(10, 0, 0, 2, 7000);
  std::vector<std::uint64_t> streams;
  replication::question_id last_read = 0;
  replication::event::kind last_event{};
  std::error_code change_error;
  replication::memory_store objects;
  replication::core node{{.self = {self.node, 1}}, artillery::detail::random{1}, replication::storage::disk};
};

}  // namespace

TEST_CASE_METHOD(switching_node, "a spare that forgets its view takes a lower epoch, and no late answer",
                 "[replication][recovery]") {
  const replication::question_id before = last_read;
  REQUIRE(streams.size() == 1);
  node.forget_view(at());
  CHECK(streams.empty());
  tell(before, 1001, other);
  CHECK(node.in_force().epoch == 0);
  tell(last_read, 5, other);
  CHECK(node.in_force().epoch == 5);
  CHECK(node.status().has_copy);

  // The chain's versions would be below those that the objects have already.
  node.begin_anew(3, at());
  node.change(1, replication::view_change::restart(), std::nullopt, at());
  CHECK(change_error == artillery::errc::stale_epoch);
}

TEST_CASE_METHOD(switching_node, "a replica that forgets its view stops serving, and takes a lower epoch",
                 "[replication][recovery]") {
  tell(last_read, 1001, self);
  REQUIRE(node.status().role == replication::role::single);
  node.forget_view(at());
  CHECK(last_event == replication::event::kind::removed);
  CHECK(node.status().role == replication::role::none);

  SECTION("the new name comes first") {
    node.begin_anew(3, at());
    tell(last_read, 5, other);
  }
  SECTION("the new view comes first") {
    tell(last_read, 5, other);
    node.begin_anew(3, at());
  }
  CHECK(node.in_force().epoch == 5);
  CHECK(node.status().has_copy);
}

TEST_CASE_METHOD(switching_node, "a log of another chain does not become the start of an empty one",
                 "[replication][recovery]") {
  node.forget_view(at());
  tell(last_read, 1, self);
  CHECK(last_event == replication::event::kind::removed);
  CHECK(node.status().role == replication::role::none);
}

TEST_CASE_METHOD(switching_node, "a node reports that its authority went back, until the authority has its view again",
                 "[replication][recovery]") {
  const auto answer_next_question = [&](std::uint64_t epoch, const replication::replica_id& replica) {
    now += std::chrono::minutes{1};
    node.expire(at());
    tell(last_read, epoch, replica);
    return node.status().authority_went_back;
  };
  CHECK(answer_next_question(999, other));
  CHECK_FALSE(answer_next_question(1000, other));
  CHECK(answer_next_question(1000, {other.node, 2}));
}

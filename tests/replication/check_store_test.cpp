// The checks that authors of stores and engines run.
#include <algorithm>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/check_store.hpp"
#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/map_engine.hpp"

using namespace artillery::replication;

namespace {

/// An engine with few slots for values that are in use, as LMDB has them for transactions.
class engine_with_slots final : public map_engine {
public:
  [[nodiscard]] stored fetch(std::string_view key) const override {
    constexpr long slots = 126;
    if (slot_.use_count() > slots) throw std::runtime_error{"no slot is free"};
    stored found = map_engine::fetch(key);
    if (!found.value) return found;
    found.value = artillery::bytes::over(found.value->view(), [slot = slot_, value = *found.value] {});
    return found;
  }

private:
  std::shared_ptr<int> slot_ = std::make_shared<int>();
};

/// An engine that reads each value into the same memory.
class engine_with_one_buffer final : public map_engine {
public:
  [[nodiscard]] stored fetch(std::string_view key) const override {
    stored found = map_engine::fetch(key);
    if (!found.value) return found;
    *buffer_ = found.value->text();
    found.value = artillery::bytes::over(artillery::as_bytes(*buffer_), [buffer = buffer_] {});
    return found;
  }

private:
  std::shared_ptr<std::string> buffer_ = std::make_shared<std::string>(std::string(20'000, ' '));
};

std::vector<std::string> faults_of(const std::function<void(map_engine&)>& spoil) {
  const auto made = std::make_shared<map_engine>();
  spoil(*made);
  return check_engine([&] { return made; });
}

bool mentions(const std::vector<std::string>& faults, std::string_view text) {
  return std::any_of(faults.begin(), faults.end(),
                     [&](const std::string& each) { return each.find(text) != each.npos; });
}

}  // namespace

TEST_CASE("an engine that does what it should passes the check", "[replication][engine]") {
  CHECK(faults_of([](map_engine&) {}) == std::vector<std::string>{});
}

TEST_CASE("the check of engines names what an engine does wrong", "[replication][engine]") {
  CHECK(mentions(faults_of([](map_engine& e) { e.forgets_erases = true; }), "fetch does not return the value"));
  CHECK(mentions(faults_of([](map_engine& e) { e.forgets_checksums = true; }), "version and checksum"));
  CHECK(mentions(faults_of([](map_engine& e) { e.ranges_skip_first = true; }), "does not begin with the key"));
  CHECK(mentions(faults_of([](map_engine& e) { e.fails_with = std::make_error_code(std::errc::io_error); }),
                 "an exception of write"));
}

TEST_CASE("the check of engines reads while it writes, and finds a batch that is written in two steps",
          "[replication][engine]") {
  CHECK(mentions(faults_of([](map_engine& e) { e.writes_in_two_steps = true; }), "returns a part of a batch"));
}

TEST_CASE("the check of engines names a position that is lost when the engine is closed", "[replication][engine]") {
  const auto made = std::make_shared<map_engine>();
  const auto faults = check_engine([&] {
    made->forget_position();
    return made;
  });
  CHECK(faults == std::vector<std::string>{"after the engine was closed and opened again: last_applied does not return "
                                           "the version of the last batch"});
}

TEST_CASE("the check of engines finds values that cannot be used for long", "[replication][engine]") {
  const auto few_slots = std::make_shared<engine_with_slots>();
  CHECK(mentions(check_engine([&] { return few_slots; }), "126 values are in use: no slot is free"));
  const auto one_buffer = std::make_shared<engine_with_one_buffer>();
  CHECK(mentions(check_engine([&] { return one_buffer; }), "a value changes while it is in use"));
}

TEST_CASE("the default store, and one with an engine, pass the check of stores", "[replication][engine]") {
  memory_store in_memory;
  CHECK(check_store(in_memory) == std::vector<std::string>{});
  engine_store with_engine{std::make_shared<map_engine>()};
  CHECK(check_store(with_engine) == std::vector<std::string>{});
}

TEST_CASE("a row of an engine contains the value, its version and its checksum", "[replication][engine]") {
  const stored written{.version = {7, 300}, .value = "value", .checksum = 0x12345678};
  const row_end end = row_end_of(written);
  const std::string row = "value" + std::string{artillery::as_text(end)};
  const stored found = from_row(row);
  CHECK(found.version == written.version);
  CHECK(found.value == written.value);
  CHECK(found.checksum == written.checksum);
  CHECK_THROWS_AS(from_row("too short"), std::system_error);
}

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "redis/conversation.hpp"

namespace redis_fakes {

using artillery::bytes;
using artillery::replication::change_batch;
using artillery::replication::condition;
using artillery::replication::count_result;
using artillery::replication::entry;
using artillery::replication::erase_result;
using artillery::replication::key_range;
using artillery::replication::local_read;
using artillery::replication::objects_result;
using artillery::replication::read_result;
using artillery::replication::scan_options;
using artillery::replication::transaction;
using artillery::replication::transaction_result;
using artillery::replication::write_result;
using tool::redis::conversation;

/// A chain in memory. It knows no lifetimes. It answers at once, or when the test calls `answer_next`.
class fake_chain final : public tool::redis::service {
public:
  using service::service;

  bool answers_at_once = true;
  bool reads_locally = true;
  bool is_older_release = false;
  std::size_t puts_at_once = 1024;
  std::size_t series = 0;              ///< number of calls of `put_some`
  std::string refused_key = "(none)";  ///< the store is full for its puts
  std::string dirty_key;               ///< `try_read` cannot answer for it
  std::error_code fault;
  handler<change_batch> watcher;

  [[nodiscard]] local_read try_read(std::string_view key) const override {
    if (!reads_locally || key == dirty_key) return {};
    const auto found = objects_.find(std::string{key});
    if (found == objects_.end()) return {.what = local_read::outcome::absent, .value = {}, .version = {}};
    return {.what = local_read::outcome::found, .value = found->second.value, .version = found->second.version};
  }
  void try_read_each(std::span<const std::string_view> keys, std::span<local_read> into) const override {
    for (std::size_t i = 0; i < keys.size(); ++i) into[i] = try_read(keys[i]);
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
    begin([this, what = std::move(what), done = std::move(done)] {
      what.key.text() == refused_key ? done(artillery::errc::store_full, {}) : done(fault, apply(what));
    });
  }
  void put_some(std::span<const artillery::replication::key_value> puts, handler<std::size_t> done) override {
    std::vector<artillery::replication::write> writes;
    ++series;
    for (const auto& each : puts.first(std::min(puts.size(), puts_at_once))) {
      if (each.key == refused_key) break;
      writes.push_back(artillery::replication::write::put(each.key, each.value));
    }
    begin([this, writes = std::move(writes), done = std::move(done)] {
      if (newer_fault()) return done(newer_fault(), 0);
      if (writes.empty()) return done(artillery::errc::store_full, 0);
      std::vector<bytes> keys;
      for (const auto& each : writes) keys.push_back(each.key);
      require_one_slot(keys);
      for (const auto& each : writes) apply(each);
      done({}, writes.size());
    });
  }
  void read_together(std::vector<bytes> keys, objects_done done) override {
    begin([this, keys = std::move(keys), done = std::move(done)] {
      if (newer_fault()) return done(newer_fault(), {});
      require_one_slot(keys);
      objects_result result;
      for (const bytes& key : keys) result.objects.push_back(entry_of(key));
      done({}, result);
    });
  }
  void transact(transaction what, transaction_done done) override {
    begin([this, what = std::move(what), done = std::move(done)] {
      newer_fault() ? done(newer_fault(), {}) : done({}, apply(what));
    });
  }
  void scan(key_range /*range*/, scan_options /*page*/, objects_done done) override { done(newer_fault(), {}); }
  void count_objects(handler<count_result> done) override { done(newer_fault(), {.count = objects_.size()}); }
  void erase_objects(handler<erase_result> done) override { done(newer_fault(), {}); }
  void begin_watch(handler<change_batch> changed) override {
    if (!newer_fault()) watcher = changed;
    begin([this, changed = std::move(changed)] { changed(newer_fault(), {}); });
  }
  void end_watch() override { watcher = {}; }
  void after(artillery::duration /*delay*/, std::function<void()> then) override { begin(std::move(then)); }
  [[nodiscard]] std::size_t further_copies() const override { return 2; }
  [[nodiscard]] std::string info() const override { return "# Server\r\na:1\r\n\r\n# Replication\r\nrole:master\r\n"; }
  void keyspace_info(std::function<void(const std::string&)> done) override { done("db0:keys=1\r\n"); }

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
  [[nodiscard]] std::error_code newer_fault() const {
    return is_older_release ? make_error_code(artillery::errc::unsupported_version) : fault;
  }
  [[nodiscard]] entry entry_of(const bytes& key) const {
    const auto found = objects_.find(std::string{key.text()});
    if (found == objects_.end()) return {.key = key};
    return {.key = key, .value = found->second.value, .version = found->second.version};
  }
  void require_one_slot(const std::vector<bytes>& keys) const {
    tool::redis::slot_set slots;
    for (const bytes& key : keys) slots.add(key.text());
    if (has_many_chains() && slots.has_several()) FAIL("a call has keys of several slots");
  }
  transaction_result apply(const transaction& what) {
    std::vector<bytes> keys;
    for (const transaction::test& each : what.conditions()) keys.push_back(each.key);
    for (const transaction::operation& each : what.on_success()) keys.push_back(each.key);
    require_one_slot(keys);
    for (const transaction::test& each : what.conditions()) {
      const entry now = entry_of(each.key);
      if (each.what == transaction::test::kind::present ? !now.found() : now.version != each.expected) return {};
    }
    transaction_result result{.succeeded = true};
    for (const transaction::operation& each : what.on_success()) result.numbers.push_back(apply(each));
    return result;
  }
  std::int64_t apply(const transaction::operation& what) {
    using artillery::replication::write;
    const entry now = entry_of(what.key);
    if (what.what == transaction::operation::kind::add) {
      const std::int64_t sum = std::stoll(std::string{now.value.value_or("0").text()}) + what.amount;
      apply(write::put(what.key, std::to_string(sum)));
      return sum;
    }
    const bool erases = what.what == transaction::operation::kind::erase;
    apply(erases ? write::erase(what.key) : write::put(what.key, what.value));
    return erases && now.found() ? 1 : 0;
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
  tool::redis::shared_state shared_;
  fake_chain own_{shared_};

public:
  client() : chain{own_} {}
  explicit client(fake_chain& of_other) : chain{of_other} {}
  client(const client&) = delete;
  client& operator=(const client&) = delete;
  ~client() { talk_->close(); }

  fake_chain& chain;

  /// Sends a line, and returns the replies that are ready.
  std::string say(std::string_view line) {
    send(line, false);
    return replies();
  }
  /// Likewise for lines that arrive together.
  std::string say_together(const std::vector<std::string>& lines) {
    for (const std::string& each : lines) send(each, &each != &lines.back());
    return replies();
  }
  /// `has_more`: further bytes have arrived.
  void send(std::string_view line, bool has_more) {
    std::string typed{line};
    tool::redis::arguments words;
    REQUIRE(tool::redis::split_line(typed, words));
    talk_->handle(words, has_more);
  }
  std::string replies() {
    std::string text;
    talk_->take_replies(text);
    return text;
  }
  conversation& talk() { return *talk_; }

private:
  std::shared_ptr<conversation> talk_ = std::make_shared<conversation>(
      chain, 7, "addr=a laddr=b", artillery::endpoint::v6({0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, 6379),
      [] {});
};

}  // namespace redis_fakes

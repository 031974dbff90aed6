#include <algorithm>
#include <cstddef>
#include <exception>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "artillery/replication/check_store.hpp"
#include "base/codec/crc32c.hpp"
#include "base/random.hpp"
#include "replication/model/object_walk.hpp"
#include "replication/store/check_readers.hpp"
#include "replication/store/key_list.hpp"

namespace artillery::replication {
namespace {

using model = std::map<std::string, stored, std::less<>>;

constexpr int turns = 400;
constexpr std::size_t faults_max = 20;

/// Few different keys, so that they are overwritten often. They contain zeroes and high bytes, and some begin with
/// others.
std::string key_of(std::uint64_t number) {
  std::string key(1 + number % 5, static_cast<char>(number / 5 * 37));
  key.back() = static_cast<char>(number % 3);
  return key;
}

/// Collects what is wrong, each fault once.
class fault_list {
public:
  /// `when` and `example` describe the first occurrence of a fault. Later ones are not reported.
  void fault(const std::string& what, const std::string& when = {}, const std::string& example = {}) {
    if (known_.insert(what).second) faults_.push_back(when + what + (example.empty() ? "" : ": " + example));
  }
  /// Names the function that is about to be called, for exceptions.
  void about_to(const char* call) { call_ = call; }
  [[nodiscard]] bool has_enough() const noexcept { return faults_.size() >= faults_max; }
  /// Runs a check and returns its faults. An exception is one, too.
  template <class Check>
  std::vector<std::string> run_check(Check&& check) {
    try {
      check();
    } catch (const std::exception& error) {
      fault(std::string{"an exception of "} + call_ + ": " + error.what());
    }
    return std::move(faults_);
  }

private:
  std::set<std::string> known_;
  std::vector<std::string> faults_;
  const char* call_ = "the constructor";
};

std::string shown(const std::string& key) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "key 0x";
  for (const char each : key) {
    const auto byte = static_cast<unsigned char>(each);
    text += {digits[byte >> 4U], digits[byte & 15U]};
  }
  return text;
}

std::string shown(const stored& one) {
  if (!one.value) return "no key";
  return std::to_string(one.value->size()) + " bytes, version " + std::to_string(one.version.epoch) + "." +
         std::to_string(one.version.seq) + ", checksum " + std::to_string(one.checksum);
}

class engine_check : fault_list {
public:
  engine_check(const engine_opener& open, std::uint64_t seed) : open_{open}, random_{seed} {}

  std::vector<std::string> run() {
    return run_check([this] {
      reopen();
      use_values();
      for (int i = 0; i < turns && !has_enough(); ++i) step();
      clear();
      about_to("write");
      if (const std::string seen = fault_seen_by_readers(*engine_); !seen.empty()) wrong(seen);
      clear();
    });
  }

private:
  void step() {
    if (random_.chance(1, 40)) return load();
    if (random_.chance(1, 20)) return reopen();
    write();
    if (random_.chance(1, 4)) compare();
  }

  void reopen() {
    if (engine_ != nullptr) {
      about_to("sync");
      engine_->sync();
    }
    engine_.reset();
    about_to("opening the engine");
    engine_ = open_();
    when_ = newest_ == version{} ? "an empty engine: " : "after the engine was closed and opened again: ";
    compare();
    when_.clear();
  }

  void clear() {
    about_to("clear");
    engine_->clear();
    expected_.clear();
    newest_ = {};
    when_ = "after `clear`: ";
    compare();
    when_.clear();
  }

  /// What is written first is part of a bulk load.
  void load() {
    clear();
    const stored loaded{.version = {1, 1}, .value = "loaded"};
    about_to("write");
    engine_->write(std::vector<object>{{"k", loaded}}, {});
    expected_.emplace("k", loaded);
    compare();
  }

  /// Users may keep many values, also when the objects were changed and the engine was closed.
  void use_values() {
    constexpr std::size_t values = 1000;
    constexpr std::size_t value_size = 20'000;
    const stored first{.version = {1, 1}, .value = std::string(value_size, '1')};
    const stored second{.version = {1, 2}, .value = std::string(value_size, '2')};
    about_to("write");
    engine_->write(std::vector<object>{{"k", first}}, first.version);
    std::vector<stored> used;
    try {
      while (used.size() < values) used.push_back(engine_->fetch("k"));
      engine_->write(std::vector<object>{{"k", second}}, second.version);
      if (!is_same(engine_->fetch("k"), second)) fault("fetch returns an old value while its value is in use");
    } catch (const std::exception& error) {
      fault("an exception while " + std::to_string(used.size()) + " values are in use: " + error.what());
      used.clear();
    }
    about_to("clear");
    engine_->clear();
    engine_.reset();
    if (!std::all_of(used.begin(), used.end(), [&](const stored& each) { return is_same(each, first); }))
      fault("a value changes while it is in use");
    used.clear();
    reopen();
  }

  void write() {
    constexpr std::uint64_t objects_max = 12;
    constexpr std::uint64_t keys = 200;
    constexpr std::uint64_t value_size_max = 3000;
    newest_.epoch += random_.below(2);
    newest_.seq += 1 + random_.below(objects_max);
    model changes;
    for (std::uint64_t i = random_.below(objects_max); i > 0; --i) {
      const std::string key = key_of(random_.below(keys));
      stored next{.version = {newest_.epoch, newest_.seq - random_.below(newest_.seq)}, .value = {}};
      if (!random_.chance(1, 4)) next.value = bytes{std::string(random_.below(value_size_max), key.front())};
      if (next.value) next.checksum = detail::crc32c(*next.value);
      changes.insert_or_assign(key, std::move(next));
    }
    std::vector<object> batch;
    for (const auto& [key, next] : changes) {
      batch.push_back({bytes{key}, next});
      if (next.value) expected_.insert_or_assign(key, next);
      if (!next.value) expected_.erase(key);
    }
    about_to("write");
    engine_->write(batch, newest_);
    if (random_.chance(1, 10)) engine_->write(batch, newest_);  // as after a crash, or if `sync` failed
  }

  void wrong(const std::string& what, const std::string& example = {}) { fault(what, when_, example); }

  static bool is_same(const stored& a, const stored& b) {
    return a.value == b.value && (!a.value || (a.version == b.version && a.checksum == b.checksum));
  }

  void compare() {
    about_to("last_applied");
    if (engine_->last_applied() != newest_) wrong("last_applied does not return the version of the last batch");
    about_to("fetch");
    for (std::uint64_t i = 0; i < 10; ++i) {
      const std::string key = key_of(random_.below(200));
      const auto found = expected_.find(key);
      const stored wanted = found == expected_.end() ? stored{} : found->second;
      const stored read = engine_->fetch(key);
      if (!is_same(read, wanted)) {
        wrong("fetch does not return the value that was written last, with its version and checksum",
              shown(key) + " should have " + shown(wanted) + ", and has " + shown(read));
      }
    }
    about_to("read_range");
    compare_ranges();
    about_to("read_forwards");
    compare_scan(key_order::ascending);
    about_to("read_backwards");
    compare_scan(key_order::descending);
  }

  void compare_scan(key_order order) {
    const bool ascends = order == key_order::ascending;
    const std::string from = key_of(random_.below(100));
    const key_range whole{from, random_.chance(1, 2) ? std::string{} : std::max(from, key_of(random_.below(200)))};
    std::vector<bytes> wanted;
    visit_range(expected_, whole, order, [&](const auto& each) {
      wanted.emplace_back(each.first);
      return true;
    });
    std::vector<bytes> found;
    for (key_range range = whole; !is_empty(range) && found.size() <= wanted.size();) {
      const std::vector<object> some =
          ascends ? engine_->read_forwards(range, 20'000) : engine_->read_backwards(range, 20'000);
      if (some.empty()) break;
      for (const object& each : some) found.push_back(each.key);
      range = beyond(range, found.back(), order);
    }
    if (found == wanted) return;
    wrong(ascends ? "read_forwards does not return the keys of the range in ascending order"
                  : "read_backwards does not return the keys of the range in descending order");
  }

  void compare_ranges() {
    const std::size_t bytes_max = 1 + static_cast<std::size_t>(random_.below(20'000));
    std::string from;
    auto next = expected_.begin();
    for (std::vector<object> range; !(range = engine_->read_range(from, bytes_max)).empty();) {
      std::size_t size = 0;
      for (const object& each : range) {
        if (size > bytes_max) wrong("read_range returns more than it should");
        size += each.key.size() + (each.newest.value ? each.newest.value->size() : 0);
        if (next == expected_.end() || next->first != each.key.text()) {
          return wrong("read_range does not return all keys from `from` on, in ascending order of unsigned bytes");
        }
        if (!is_same(each.newest, next->second)) wrong("read_range returns another value than `fetch`");
        ++next;
      }
      from = std::string{range.back().key.text()} + '\0';
    }
    if (next != expected_.end()) wrong("read_range returns nothing although there are more keys");
    if (expected_.empty()) return;
    const std::string& first =
        std::next(expected_.begin(), static_cast<std::ptrdiff_t>(random_.below(expected_.size())))->first;
    const std::vector<object> range = engine_->read_range(first, 1);
    if (range.empty() || range.front().key.text() != first)
      wrong("read_range does not begin with the key `from` itself");
  }

  const engine_opener& open_;
  std::string when_;  ///< before the check, for messages; empty: a batch was written
  detail::random random_;
  std::shared_ptr<engine> engine_;
  model expected_;
  version newest_;
};

class store_check : fault_list {
public:
  store_check(store& checked, std::uint64_t seed) : store_{checked}, random_{seed} {}

  std::vector<std::string> run() {
    return run_check([this] {
      about_to("a function of the store");
      store_.clear();
      for (int i = 0; i < turns * 5 && !has_enough(); ++i) step();
      store_.clear();
      versions_.clear();
      if (store_.size() != 0) fault("size is not 0 after clear");
    });
  }

private:
  void step() {
    constexpr std::uint64_t keys = 30;
    const std::string key = key_of(random_.below(keys));
    stored next{.version = {1, ++last_}, .value = {}};
    if (!random_.chance(1, 4)) next.value = bytes{std::string(random_.below(2000), 'v')};
    store_.apply(key, next);
    versions_[key].push_back(std::move(next));
    if (random_.chance(1, 3)) commit_to(committed_ + random_.below(last_ - committed_ + 1));
    read(key_of(random_.below(keys)));
    if (random_.chance(1, 50)) copy();
    if (store_.is_ordered() && random_.chance(1, 10)) scan();
  }

  void scan() {
    const std::string from = key_of(random_.below(15));
    const key_range range{from, random_.chance(1, 2) ? std::string{} : std::max(from, key_of(random_.below(30)))};
    const key_order order = random_.chance(1, 2) ? key_order::ascending : key_order::descending;
    std::vector<std::pair<bytes, version>> wanted;
    const auto counts = [this](const stored& newest) { return newest.value || newest.version.seq > committed_; };
    visit_range(versions_, range, order, [&](const auto& each) {
      if (!each.second.empty() && counts(each.second.back()))
        wanted.emplace_back(each.first, each.second.back().version);
      return true;
    });
    std::vector<std::pair<bytes, version>> found;
    std::size_t seen = 0;
    walk_all(store_, range, order, 3, [&](const object& each) {
      if (counts(each.newest)) found.emplace_back(each.key, each.newest.version);
      return ++seen <= versions_.size();
    });
    if (found != wanted)
      fault("scan does not return the newest versions of the range in order, with uncommitted deletes");
  }

  /// As a replica does it: in the order of the log, and only the newest version of each object.
  void commit_to(std::uint64_t watermark) {
    std::map<std::uint64_t, std::string> commits;
    for (auto& [key, versions] : versions_) {
      const auto newer =
          std::find_if(versions.begin(), versions.end(), [&](const stored& s) { return s.version.seq > watermark; });
      if (newer == versions.begin() || std::prev(newer)->version.seq <= committed_) continue;
      commits.emplace(std::prev(newer)->version.seq, key);
      versions.erase(versions.begin(), std::prev(newer));
    }
    for (const auto& [seq, key] : commits) store_.commit(key, seq);
    committed_ = watermark;
  }

  [[nodiscard]] std::optional<bytes> expected_at(const std::string& key, std::uint64_t watermark) {
    std::optional<bytes> value;
    for (const stored& each : versions_[key]) {
      if (each.version.seq <= watermark) value = each.value;
    }
    return value;
  }

  void read(const std::string& key) {
    if (store_.fetch(key).value != expected_at(key, last_)) fault("fetch does not return the newest version");
    const std::uint64_t watermark = committed_ + random_.below(last_ - committed_ + 1);
    if (store_.fetch_at(key, watermark).value != expected_at(key, watermark)) {
      fault("fetch_at does not return the newest version up to the watermark");
    }
  }

  void copy() {
    std::map<std::string, bytes> copied;
    for (std::size_t part = 0; part < store_.parts(); ++part) {
      std::optional<std::string> from{std::string{}};
      while (from) {
        copied_range next = store_.copy_range(part, *from, committed_);
        for (object& each : next.objects) copied.insert_or_assign(std::string{each.key.text()}, *each.newest.value);
        from = std::move(next.rest);
      }
    }
    std::map<std::string, bytes> expected;
    for (const auto& [key, versions] : versions_) {
      if (const auto value = expected_at(key, committed_)) expected.emplace(key, *value);
    }
    if (copied != expected) fault("the parts together do not contain all committed keys, or contain others");
  }

  store& store_;
  detail::random random_;
  std::map<std::string, std::vector<stored>, std::less<>> versions_;
  std::uint64_t last_ = 0;
  std::uint64_t committed_ = 0;
};

}  // namespace

std::vector<std::string> check_engine(const engine_opener& open, std::uint64_t seed) {
  return engine_check{open, seed}.run();
}

std::vector<std::string> check_store(store& checked, std::uint64_t seed) {
  return store_check{checked, seed}.run();
}

}  // namespace artillery::replication

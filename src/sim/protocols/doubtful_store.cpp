#include "sim/protocols/doubtful_store.hpp"

#include <stdexcept>
#include <utility>

#include "base/assert.hpp"

namespace artillery::sim {

using replication::object;
using replication::stored;

namespace {

/// What a replica may keep in memory for a failing store. The limit is low, so that runs reach it.
constexpr std::size_t kept_bytes_max = 4'000;
constexpr duration world_begins_at = std::chrono::hours{1};

/// Whether both are the same to a reader. An erased object may be kept as erased, or be missing.
bool is_same(const stored& a, const stored& b) {
  return (!a.value && !b.value) || (a.value && b.value && a.version == b.version && *a.value == *b.value);
}

}  // namespace

/// A user's store that sometimes throws, either before or after it has done its work.
class doubtful_store::users_store final : public replication::store {
public:
  users_store(std::size_t parts, const store_doubts& doubts, detail::random random)
      : held_{parts}, doubts_{doubts}, random_{random} {
    const stored old{.version = {7, 1'000'000}, .value = bytes{"of an earlier life"}, .checksum = 0};
    for (const char* key : {"a", "b", "c", "d"}) held_.apply_committed(key, old);
  }

  [[nodiscard]] stored fetch(std::string_view key) const override {
    return doubt([&] { return held_.fetch(key); });
  }
  using store::fetch;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const override {
    return doubt([&] { return held_.fetch_at(key, watermark); });
  }
  void apply(std::string_view key, const stored& written) override {
    doubt([&] { held_.apply(key, written); });
  }
  void commit(std::string_view key, std::uint64_t seq) override {
    doubt([&] { held_.commit(key, seq); });
  }
  [[nodiscard]] std::size_t parts() const override { return held_.parts(); }
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override {
    return doubt([&] { return held_.copy_part(part, watermark); });
  }
  void clear() override {
    held_.clear();  // never throws: a replica does not start with a store that cannot be cleared
  }
  [[nodiscard]] bool is_ordered() const override { return doubts_.is_ordered; }
  [[nodiscard]] std::vector<object> scan(const replication::key_range& range, replication::key_order order,
                                         std::size_t count_max) const override {
    return doubt([&] { return held_.scan(range, order, count_max); });
  }
  [[nodiscard]] std::size_t size() const override { return held_.size(); }

  time_point now{};

private:
  template <class Function>
  auto doubt(Function&& function) const -> decltype(function()) {
    const bool throws = now < time_point{world_begins_at} + doubts_.until && random_.chance(doubts_.throws, 1000);
    if (throws && random_.chance(1, 2)) throw std::runtime_error{"no room"};
    if constexpr (std::is_void_v<decltype(function())>) {
      function();
      if (throws) throw std::runtime_error{"no room, though it was done"};
    } else {
      return function();
    }
  }

  chain_store held_;
  store_doubts doubts_;
  mutable detail::random random_;
};

doubtful_store::doubtful_store(std::shared_ptr<chain_store> sound, const store_doubts& doubts, detail::random random)
    : sound_{std::move(sound)},
      users_{std::make_unique<users_store>(sound_->parts(), doubts, random)},
      guard_{*users_, kept_bytes_max, [](std::string_view, std::string_view, std::string_view) {}} {
  guard_.begin();
}

doubtful_store::~doubtful_store() = default;

void doubtful_store::at(time_point now) noexcept {
  users_->now = now;
}

stored doubtful_store::fetch(std::string_view key) const {
  const stored found = guard_.fetch(key);
  ARTILLERY_INVARIANT(is_same(found, sound_->fetch(key)));
  return found;
}

stored doubtful_store::fetch_at(std::string_view key, std::uint64_t watermark) const {
  const stored found = guard_.fetch_at(key, watermark);
  const stored sound = sound_->fetch_at(key, watermark);
  // Versions older than a committed one may still exist.
  ARTILLERY_INVARIANT(!sound.value || is_same(found, sound));
  return found;
}

void doubtful_store::apply(std::string_view key, const stored& written) {
  guard_.apply(key, written);
  const bool is_given_again = sound_->fetch_at(key, written.version.seq).version == written.version;
  if (!is_given_again) sound_->apply(key, written);
}

void doubtful_store::commit(std::string_view key, std::uint64_t seq) {
  lost_ = replication::version{0, seq};
  guard_.commit(key, seq);
  lost_.reset();
  sound_->commit(key, seq);
}

void doubtful_store::apply_committed(std::string_view key, const stored& written) {
  guard_.apply_committed(key, written);
  const bool is_put_back = lost_ && lost_->seq == written.version.seq;
  lost_.reset();
  if (is_put_back) return sound_->commit(key, written.version.seq);
  sound_->apply_committed(key, written);
}

void doubtful_store::new_writes::apply(std::string_view key, const stored& written) {
  all_.guard_.for_new_writes().apply(key, written);
  all_.sound_->apply(key, written);
}

void doubtful_store::new_writes::apply_committed(std::string_view key, const stored& written) {
  all_.guard_.for_new_writes().apply_committed(key, written);
  all_.sound_->apply_committed(key, written);
}

std::size_t doubtful_store::parts() const {
  return guard_.parts();
}

std::vector<object> doubtful_store::copy_part(std::size_t part, std::uint64_t watermark) const {
  return guard_.copy_part(part, watermark);
}

void doubtful_store::clear() {
  guard_.clear();
  sound_->clear();
  lost_.reset();
}

std::optional<replication::copied_range> doubtful_store::end_copy() {
  std::optional<replication::copied_range> copied;
  try {
    copied = guard_.copy(job_);
  } catch (const replication::store_failure&) {  // NOLINT(bugprone-empty-catch): nothing is the result
  }
  guard_.end_copy();
  return copied;
}

}  // namespace artillery::sim

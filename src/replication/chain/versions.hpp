#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "base/indexed.hpp"
#include "base/ring.hpp"
#include "base/state_hash.hpp"
#include "base/text_hash.hpp"

namespace artillery::replication {

/// The index of dirty objects (section 2.3 of the CRAQ paper). For each object with records above this replica's
/// commit, it knows how many there are and when they arrived. The objects and their values are in the store.
///
/// Most objects have one such record, and nobody asks about it. They only pass a queue, and enter the table when it is
/// needed.
class dirty_objects {
public:
  explicit dirty_objects(std::uint64_t hash_key) : hash_{hash_key} {}

  void add(const bytes& key, std::uint64_t seq, time_point arrived);
  /// The same for an object that is known to have no other record.
  void add_clean(const bytes& key, std::uint64_t seq, time_point arrived) { queued_.push_back({key, {seq, arrived}}); }
  /// The record `seq` of `key` is committed, and with it every older record of that key.
  void commit(const bytes& key, std::uint64_t seq);
  /// The same, unless a newer record of that key up to `watermark` is committed, too. Returns whether there is none.
  bool commit_newest(const bytes& key, std::uint64_t seq, std::uint64_t watermark);
  void clear() noexcept {
    table_.clear();
    queued_ = {};
  }

  [[nodiscard]] std::size_t size() const noexcept { return table_.size() + queued_.size(); }
  /// Number of records of `key` above the commit.
  [[nodiscard]] std::size_t count(const bytes& key);
  /// When the oldest of them arrived here.
  [[nodiscard]] std::optional<time_point> since(const bytes& key);

  void hash(detail::state_hash& into, time_point now) const;

private:
  struct pending {
    std::uint64_t seq = 0;
    time_point arrived;
  };
  /// The records of one object, ascending. Most objects have only one, which needs no memory of its own.
  class pending_records {
  public:
    explicit pending_records(const pending& first) : oldest_{first} {}

    void add(const pending& next) { later_.push_back(next); }
    /// Returns false if there is only one.
    [[nodiscard]] bool drop_oldest();
    [[nodiscard]] std::size_t size() const noexcept { return 1 + later_.size() - dropped_; }
    [[nodiscard]] const pending& operator[](std::size_t i) const noexcept {
      return i == 0 ? oldest_ : later_[dropped_ + i - 1];
    }
    /// Returns how many have arrived with a seq up to `watermark`.
    [[nodiscard]] std::size_t count_up_to(std::uint64_t watermark) const noexcept;

  private:
    pending oldest_;
    std::vector<pending> later_;
    std::size_t dropped_ = 0;  // of `later_`
  };
  /// The hash of a key is computed once for each call.
  struct name {
    const bytes& text;
    std::uint64_t hash;
  };
  struct hashed_key {
    bytes text;
    std::uint64_t hash;

    friend bool operator==(const hashed_key& a, const name& b) noexcept { return a.hash == b.hash && a.text == b.text; }
    friend bool operator==(const hashed_key& a, const hashed_key& b) noexcept = default;
  };
  struct row {
    hashed_key key;
    pending_records records;
  };
  struct queued_object {
    bytes key;
    pending record;
  };
  struct known_hash {
    template <class Key>
    [[nodiscard]] std::uint64_t operator()(const Key& key) const noexcept {
      return key.hash;
    }
  };

  [[nodiscard]] name named(const bytes& key) const noexcept { return {key, hash_(key.text())}; }
  [[nodiscard]] row* find(const bytes& key);
  void index_queued();
  void drop_up_to(row& from, std::uint64_t seq);

  detail::text_hash hash_;
  detail::indexed<row, known_hash> table_;
  detail::ring<queued_object> queued_;  // oldest first; none of them is in the table
};

}  // namespace artillery::replication

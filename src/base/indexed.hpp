#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/random.hpp"

namespace artillery::detail {

/// A table with its rows in one vector and a keyed hash index beside it. Iteration goes over the vector. The order of
/// the rows depends only on the preceding insertions and removals, so it is the same on every machine. The hash is
/// keyed so that a peer that chooses its ids cannot cause collisions.
///
/// `Row` has a member `key`, which must not change while the row is in the table. `Hash` maps a key to 64 bits.
/// The index uses open addressing with linear probing and backward-shift deletion. Its load stays at or below one half.
template <class Row, class Hash>
class indexed {
public:
  using key_type = std::remove_cvref_t<decltype(std::declval<Row>().key)>;

  explicit indexed(std::uint64_t hash_key = 0) : hash_key_{hash_key} {}

  [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }
  [[nodiscard]] bool empty() const noexcept { return rows_.empty(); }
  [[nodiscard]] auto begin() noexcept { return rows_.begin(); }
  [[nodiscard]] auto end() noexcept { return rows_.end(); }
  [[nodiscard]] auto begin() const noexcept { return rows_.begin(); }
  [[nodiscard]] auto end() const noexcept { return rows_.end(); }
  [[nodiscard]] Row& operator[](std::size_t position) noexcept { return rows_[position]; }
  [[nodiscard]] const Row& operator[](std::size_t position) const noexcept { return rows_[position]; }

  template <class Key>
  [[nodiscard]] Row* find(const Key& key) noexcept {
    const std::size_t slot = slot_of(key);
    return slot == none ? nullptr : &rows_[slots_[slot] - 1];
  }
  template <class Key>
  [[nodiscard]] const Row* find(const Key& key) const noexcept {
    const std::size_t slot = slot_of(key);
    return slot == none ? nullptr : &rows_[slots_[slot] - 1];
  }
  template <class Key>
  [[nodiscard]] bool contains(const Key& key) const noexcept {
    return slot_of(key) != none;
  }

  /// Adds a row. Its key must not be in the table yet. Invalidates pointers to rows.
  Row& insert(const Row& row) { return insert(Row{row}); }
  Row& insert(Row&& row) {
    if ((rows_.size() + 1) * 2 > slots_.size()) rebuild(slots_.empty() ? 16 : slots_.size() * 2);
    rows_.push_back(std::move(row));
    place(static_cast<std::uint32_t>(rows_.size()));
    return rows_.back();
  }

  /// Removes the row of `key`, if there is one. The last row takes its position. Invalidates pointers to rows. `key`
  /// may be the one in the row.
  template <class Key>
  bool erase(const Key& key) {
    const std::size_t slot = slot_of(key);
    if (slot == none) return false;
    const std::uint32_t position = slots_[slot];
    vacate(slot);
    if (position != rows_.size()) {
      const std::size_t moved = slot_of(rows_.back().key);
      slots_[moved] = position;
      rows_[position - 1] = std::move(rows_.back());
    }
    rows_.pop_back();
    return true;
  }

  /// Frees memory if most rows were removed. Invalidates pointers to rows.
  void shrink() {
    if (slots_.size() <= 64 || rows_.size() * 16 > slots_.size()) return;
    rows_.shrink_to_fit();
    rebuild(slots_.size() / 4);
  }

  void clear() noexcept {
    rows_.clear();
    slots_.clear();
  }

private:
  static constexpr std::size_t none = static_cast<std::size_t>(-1);

  template <class Key>
  [[nodiscard]] std::size_t home_of(const Key& key) const noexcept {
    return static_cast<std::size_t>(mix64(Hash{}(key) ^ hash_key_)) & (slots_.size() - 1);
  }
  template <class Key>
  [[nodiscard]] std::size_t slot_of(const Key& key) const noexcept {
    if (slots_.empty()) return none;
    for (std::size_t slot = home_of(key);; slot = (slot + 1) & (slots_.size() - 1)) {
      if (slots_[slot] == 0) return none;
      if (rows_[slots_[slot] - 1].key == key) return slot;
    }
  }
  void place(std::uint32_t position) noexcept {
    std::size_t slot = home_of(rows_[position - 1].key);
    while (slots_[slot] != 0) slot = (slot + 1) & (slots_.size() - 1);
    slots_[slot] = position;
  }
  void rebuild(std::size_t slots) {
    slots_ = std::vector<std::uint32_t>(slots);
    for (std::uint32_t position = 1; position <= rows_.size(); ++position) place(position);
  }
  void vacate(std::size_t slot) noexcept {
    const std::size_t mask = slots_.size() - 1;
    std::size_t hole = slot;
    for (std::size_t next = (hole + 1) & mask; slots_[next] != 0; next = (next + 1) & mask) {
      const std::size_t home = home_of(rows_[slots_[next] - 1].key);
      // The row at `next` may move into the hole only if its home slot does not lie between the two.
      if (((next - home) & mask) >= ((next - hole) & mask)) {
        slots_[hole] = slots_[next];
        hole = next;
      }
    }
    slots_[hole] = 0;
  }

  std::vector<Row> rows_;
  std::vector<std::uint32_t> slots_;  // 0: free; otherwise position + 1
  std::uint64_t hash_key_;
};

/// Hash functions for the keys in use.
struct node_id_hash {
  [[nodiscard]] std::uint64_t operator()(const node_id& id) const noexcept { return id.high ^ mix64(id.low); }
};
struct number_hash {
  [[nodiscard]] std::uint64_t operator()(std::uint64_t number) const noexcept { return number; }
};

}  // namespace artillery::detail

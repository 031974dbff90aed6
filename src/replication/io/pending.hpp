#pragma once

#include <cstdint>
#include <utility>

#include "artillery/detail/async.hpp"
#include "base/indexed.hpp"

namespace artillery::replication {

/// Operations that wait for their core's answer, by the numbers that the core uses for them. Unlike a standard map,
/// this allocates nothing per operation.
template <class Signature>
class pending_operations {
public:
  void add(std::uint64_t number, detail::completion<Signature> done) { rows_.insert({number, std::move(done)}); }

  [[nodiscard]] bool empty() const noexcept { return rows_.size() == 0; }

  /// Removes the operation and returns its completion, which is empty if the operation has ended.
  [[nodiscard]] detail::completion<Signature> take(std::uint64_t number) {
    detail::completion<Signature> done;
    if (row* found = rows_.find(number)) {
      done = std::move(found->done);
      rows_.erase(number);
    }
    return done;
  }

  /// Completes all operations with the same results.
  template <class... Results>
  void complete_all(const Results&... results) {
    auto all = std::exchange(rows_, table{});
    for (row& one : all) one.done(results...);
  }

private:
  struct row {
    std::uint64_t key = 0;
    detail::completion<Signature> done;
  };
  using table = detail::indexed<row, detail::number_hash>;
  table rows_;
};

}  // namespace artillery::replication

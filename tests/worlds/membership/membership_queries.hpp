#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "membership/core.hpp"

namespace artillery::sim {

/// Records the queries between members, and checks each guarantee about them. A query is identified by its call, a
/// number that no other query of the run has.
class query_book {
public:
  [[nodiscard]] static bytes payload(std::uint64_t call);
  /// The payload of an answer: the call of the query, the member that answers, then `more` further bytes.
  [[nodiscard]] static bytes answer_to(const membership::query& asked, const node_id& by, std::size_t more);

  /// Records a query to the members in `named`, or to all if it is empty.
  void asked(std::uint64_t call, std::size_t process, const node_id& by, std::vector<node_id> named);
  void refused(std::uint64_t call) { entries_.erase(call); }
  /// Each of these records what happened, and returns a description of what is wrong with it, or an empty string.
  [[nodiscard]] std::string heard(std::size_t process, const node_id& id, const membership::query& what);
  [[nodiscard]] std::string came(std::size_t process, const membership::query_news& what);

  /// Number of queries of a process that have not ended.
  [[nodiscard]] std::size_t open(std::size_t process) const;
  /// The result of a query; zeros if it has not ended.
  [[nodiscard]] membership::query_end end_of(std::uint64_t call) const;

  struct totals {
    std::uint64_t asked = 0;
    std::uint64_t heard = 0;
    std::uint64_t answers = 0;
  };
  [[nodiscard]] const totals& seen() const noexcept { return totals_; }

private:
  struct entry {
    std::size_t process = 0;
    node_id by;
    std::vector<node_id> named;
    std::set<std::size_t> heard_by;
    std::set<node_id> answered_by;
    bool ended = false;
    membership::query_end end;
  };

  std::map<std::uint64_t, entry> entries_;
  totals totals_;
};

}  // namespace artillery::sim

#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/replica_step.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// Lets the tail answer a writer at the commit, which is one message sooner than the head can. The head still answers
/// later, so nothing depends on these answers.
///
/// Only clients that wait for a single write gain from this. If a batch of commits has any other record, the tail tells
/// the head instead, which answers all writers.
class tail_answers {
public:
  /// The client on this stream writes in this session from now on.
  void listen(std::uint64_t stream, std::uint64_t session);
  void forget(std::uint64_t stream);

  void note_committed(const record& done, const placement& place);
  /// Sends the answers to the records since the last call, if `may_answer`. Returns whether each of them got one.
  [[nodiscard]] bool flush(bool may_answer, const replica_step& step);

  void hash(detail::state_hash& into) const;

private:
  struct answer {
    std::uint64_t stream = 0;
    write_reply reply;
  };

  std::map<std::uint64_t, std::uint64_t> streams_;  // by session; at most one for each client
  std::vector<answer> due_;
  bool has_others_ = false;  // a record since the last flush gets no answer here
};

}  // namespace artillery::replication

#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/replica_step.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// Lets the tail answer a writer at the commit, which is one message sooner than the head can. The head still answers
/// later, so nothing depends on these answers.
///
/// The tail answers only a record that is committed alone, and only to a client that waits for no other write. Under
/// more load it tells the head instead: an answer on the stream of its request saves TCP's own acknowledgements.
class tail_answers {
public:
  /// The client on this stream writes in this session from now on.
  void listen(std::uint64_t stream, std::uint64_t session);
  void forget(std::uint64_t stream);

  void note_committed(const record& done, const placement& place);
  /// Sends the answer to the only record since the last call, if `may_answer`. Returns whether it has done so.
  [[nodiscard]] bool flush(bool may_answer, const replica_step& step);

  void hash(detail::state_hash& into) const;

private:
  struct answer {
    std::uint64_t stream = 0;
    write_reply reply;
  };

  std::map<std::uint64_t, std::uint64_t> streams_;  // by session; at most one for each client
  std::optional<answer> due_;
  bool has_others_ = false;  // a record since the last flush gets no answer here
};

}  // namespace artillery::replication

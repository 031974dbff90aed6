#include "replication/chain/tail_answers.hpp"

namespace artillery::replication {

void tail_answers::listen(std::uint64_t stream, std::uint64_t session) {
  forget(stream);
  streams_[session] = stream;
}

void tail_answers::forget(std::uint64_t stream) {
  if (std::erase_if(streams_, [stream](const auto& each) { return each.second == stream; }) != 0) has_others_ = true;
}

void tail_answers::note_committed(const record& done, const placement& place) {
  if (has_others_) return;
  const bool may_answer = !due_ && place.is_tail() && !place.is_head() && done.is_only_open_write();
  const auto listener = may_answer ? streams_.find(done.session) : streams_.end();
  has_others_ = listener == streams_.end();
  if (has_others_) return;
  due_ = {listener->second,
          {.result = done.result, .session = done.session, .outcome = done.outcome, .number = done.number}};
}

bool tail_answers::flush(bool may_answer, const replica_step& step) {
  const bool answers = may_answer && !has_others_ && due_.has_value();
  if (answers) step.send(due_->stream, due_->reply);
  due_.reset();
  has_others_ = false;
  return answers;
}

/// The other members are empty after each flush.
void tail_answers::hash(detail::state_hash& into) const {
  for (const auto& [session, stream] : streams_) into.add(session).add(stream);
}

}  // namespace artillery::replication

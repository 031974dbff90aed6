#include "replication/chain/series_write.hpp"

#include <array>
#include <span>
#include <string_view>

#include "base/codec/crc32c.hpp"
#include "replication/mutant.hpp"
#include "replication/wire/frame_parts.hpp"

namespace artillery::replication {

series_write::series_write(const write_request& request)
    : request_{request}, plan_{request.value.compact()}, puts_{series_reader::open(plan_)} {
  if (!puts_) refusal_ = reply_status::invalid;
}

bool series_write::evaluate_next(record& next, const write_step& step) {
  for (; take_fresh_put(step); ++done_) {
    refusal_ = evaluate_put(next, step);
    if (refusal_ == reply_status::ok) return true;
    if (!mutant(mutation::series_skips_refused) || !has_progress_) break;
    next = {};
  }
  return false;
}

/// Passes the puts that are in the log already. Returns false if none is left, or if the session takes no more.
bool series_write::take_fresh_put(const write_step& step) {
  for (;; ++done_) {
    if (!puts_ || puts_->at_end()) return false;
    if (done_ == prefetched_ && step.direct != nullptr) prefetch(*step.direct);
    current_ = puts_->take();
    const sessions::finding found = look_up(done_, step).what;
    if (found == sessions::finding::fresh) return true;
    is_refused_by_session_ = found != sessions::finding::known;
    if (is_refused_by_session_) return false;
  }
}

reply_status series_write::evaluate_put(record& next, const write_step& step) const {
  const bytes_view key = as_bytes(current_.key);
  const bytes_view value = as_bytes(current_.value);
  write_request put{.session = request_.session,
                    .number = request_.number + done_,
                    .lowest = request_.lowest,
                    .when = {},
                    .key = {},
                    .value = {},
                    .checksum = detail::crc32c(value)};
  // The direct store and the history copy what is small. Everything else would keep the whole series alive.
  if (step.direct != nullptr && value.size() <= inline_value_max) {
    put.key = slice_of(plan_, key);
    put.value = slice_of(plan_, value);
  } else {
    copy_both(key, value, put.key, put.value);
  }
  return write_path::evaluate(put, next, step);
}

void series_write::store_failed(const store_failure& why, const write_step& step) {
  refusal_ = write_path::store_failed(current_.key, why, step);
}

void series_write::answer(asker who, const write_step& step) const {
  if (!has_progress_ && refusal_ != reply_status::ok) return write_path::refuse_series(who, refusal_, step);
  const bool is_refused = !has_progress_ && is_refused_by_session_;
  const sessions::lookup found = look_up(is_refused ? done_ : done_ - 1, step);
  if (!has_progress_ && found.is_repetition()) ++step.counters.duplicate_writes;
  who.puts = done_;
  write_path::answer_from_session(who, found, request_.is_acked_by_head, step);
}

void series_write::prefetch(const direct_store& objects) {
  std::array<std::string_view, direct_store::prefetched_max / 2> keys;
  std::size_t count = 0;
  for (auto ahead = puts_; ahead && !ahead->at_end() && count < keys.size();) keys[count++] = ahead->take().key;
  objects.prefetch_keys(std::span{keys}.first(count));
  prefetched_ += count;
}

sessions::lookup series_write::look_up(std::size_t put, const write_step& step) const {
  return step.data.sessions().find(request_.session, request_.number + put, request_.lowest);
}

}  // namespace artillery::replication

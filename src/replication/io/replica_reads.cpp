// Reads and queries of the replica's own process.
#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <utility>

#include "replication/deadline.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery::replication {
namespace {

/// Number of keys that one call to `try_read` looks up at a time.
constexpr std::size_t batch_max = 64;

}  // namespace

// --- on the caller's thread ---

local_read replica_driver::try_read(std::string_view key, bool counts_absent) const {
  const read_note noted = note(published_);
  if (noted.epoch == 0) return {};
  stored found;
  try {
    found = fetch(objects_, key);
  } catch (...) {  // `async_read` reports the reason
    return {};
  }
  const duration lead = wall_lead_.load();
  const serving_state serving = published_.load();
  const time_point now = clock::now();
  if (!shared_lead::trusts_clock(lead, now)) return {};
  local_read result = answer_of(serving, noted, found, now);
  if (result.found() || (counts_absent && result.absent())) local_reads_.add(1);
  return result;
}

void replica_driver::try_read(std::span<const std::string_view> keys, std::span<local_read> into) const {
  const std::size_t wanted = std::min(keys.size(), into.size());
  std::array<stored, batch_max> found;
  std::uint64_t answered = 0;
  for (std::size_t start = 0; start < wanted; start += batch_max) {
    const std::size_t count = std::min(batch_max, wanted - start);
    const read_note noted = note(published_);
    try {
      objects_.fetch(keys.subspan(start, count), std::span{found}.first(count));
    } catch (...) {
      for (std::size_t i = start; i < start + count; ++i) into[i] = try_read(keys[i]);
      continue;
    }
    const duration lead = wall_lead_.load();
    const serving_state serving = published_.load();
    const time_point now = clock::now();  // after all of these fetches
    const bool trusts_clock = shared_lead::trusts_clock(lead, now);
    for (std::size_t i = 0; i < count; ++i) {
      into[start + i] = trusts_clock ? answer_of(serving, noted, found[i], now) : local_read{};
      if (into[start + i].what != local_read::outcome::ask) ++answered;
    }
  }
  if (answered != 0) local_reads_.add(answered);
}

// --- through the core ---

void replica_driver::read(bytes key, consistency level, const session_token& after, duration timeout,
                          detail::completion<read_signature> done) {
  if (timeout <= duration{0}) return done(errc::invalid_argument, read_result{});
  read_call call{0, std::move(key), level, after, timeout, std::move(done)};
  put_read(call, call.done.slot());
}

void replica_driver::run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                               detail::completion<query_signature> done) {
  read_call call{0, {}, level, options.after(), options.timeout(), {}, std::move(asked), std::move(done)};
  put_read(call, call.query_done.slot());
}

void replica_driver::put_read(read_call& call, asio::cancellation_slot slot) {
  call.number = next_request_.fetch_add(1, std::memory_order_relaxed);
  const auto self = std::static_pointer_cast<replica_driver>(shared_from_this());
  detail::on_cancel(slot, self, [number = call.number](replica_driver& own) { own.cancel_read(number); });
  switch (inbox_.put(call)) {
    case inbox<read_call>::taken::full: return call.fail(errc::busy);
    case inbox<read_call>::taken::joined: return;
    case inbox<read_call>::taken::first: asio::post(executor(), [self] { self->take_reads(); });
  }
}

void replica_driver::take_reads() {
  inbox_.take(taken_);
  if (is_over_) {
    for (read_call& call : taken_) call.fail(errc::not_running);
    return taken_.clear();
  }
  for (read_call& call : taken_) {
    if (call.asked) {
      queries_.add(call.number, std::move(call.query_done));
    } else {
      reads_.add(call.number, std::move(call.done));
    }
  }
  step([this](core& c, const step_context& at) {
    for (const read_call& call : taken_) {
      const auto deadline = deadline_after(at.now, call.timeout);
      if (call.asked) {
        c.query(call.number, call.asked, call.level, call.after, deadline, at);
      } else {
        c.read(call.number, call.key.compact(), call.level, call.after, deadline, at);
      }
    }
  });
  taken_.clear();
}

void replica_driver::cancel_read(request_id number) {
  step([number](core& c, const step_context&) { c.cancel(number); });
  answered(number, asio::error::operation_aborted, {});
}

void replica_driver::answered(request_id request, std::error_code error, const read_result& result) {
  if (auto done = reads_.take(request)) return done(error, result);
  queries_.take(request)(error, {});
}

}  // namespace artillery::replication

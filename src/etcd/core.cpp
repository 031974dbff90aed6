#include "etcd/core.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "artillery/error.hpp"
#include "etcd/failure.hpp"

namespace artillery::etcd {

namespace {

/// A read without an answer for this long also goes to the next member. It is a small part of a lease of 3 s.
constexpr duration hedge_after = std::chrono::milliseconds{250};
/// No lease depends on a page, and it costs etcd much more.
constexpr duration hedge_page_after = std::chrono::seconds{1};
/// Grows to four times as much. An election takes one to two seconds.
constexpr duration retry_pause = std::chrono::milliseconds{50};
/// At this interval the releases are checked, and the next member is tried. So a restarted member gets its share again.
constexpr duration review_interval = std::chrono::minutes{1};
/// A read that is no longer needed may go on for this long. Cancelling it would close its connection.
constexpr duration linger_time = std::chrono::seconds{5};
/// 1,024 chains on 3,000 nodes have about 11,000.
constexpr std::size_t table_rows_max = 100'000;

}  // namespace

core::core(std::vector<std::string> endpoints, std::string prefix, std::uint64_t first)
    : endpoints_{std::move(endpoints)},
      prefix_{std::move(prefix)},
      preferred_{first % endpoints_.size()},
      versions_{endpoints_} {}

void core::start(call_id id, const question& what, time_point deadline, time_point now, output& out) {
  if (calls_.size() >= calls_max) {
    out.replies.emplace_back(id, chains::table_reply{errc::would_overflow, std::to_string(calls_max) +
                                                                               " calls wait for etcd already. Check "
                                                                               "that it runs and is not overloaded"});
    return;
  }
  call& added = calls_[id];
  added.deadline = deadline;
  added.known_before = newest_;
  added.attempts.resize(endpoints_.size());
  added.next_member = preferred_;
  if (const auto* write = std::get_if<chains::table_write>(&what)) {
    added.kind = call_kind::write;
    added.request = encode_write(prefix_, *write);
    return;
  }
  const auto& keys = std::get<std::vector<std::string>>(what);
  added.kind = keys.empty() ? call_kind::all_rows : call_kind::some_rows;
  added.request = keys.empty() ? encode_page(prefix_, {}, 0) : encode_read(prefix_, keys);
  if (now < reviews_at_) return;
  if (reviews_at_ != time_point::min()) added.next_member = (preferred_ + 1) % endpoints_.size();
  reviews_at_ = now + review_interval;
  versions_.ask(last_request_, out.requests, out.cancelled);
}

time_point core::update(time_point now, output& out) {
  time_point next = cancel_abandoned(now, out);
  // The newest call comes first. Under overload, the older ones would time out after they were sent.
  for (auto place = calls_.end(); place != calls_.begin();) {
    auto& [id, each] = *--place;
    if (!rollback_.empty()) each.error = errc::table_mismatch;
    if (!each.error && each.deadline <= now) each.error = errc::timed_out;
    if (!each.error && (each.is_queued || each.sends_at <= now)) send(id, each, now, out);
    if (!each.error) {
      next = std::min({next, each.deadline, each.sends_at});
      continue;
    }
    out.replies.emplace_back(id, failure_reply(each));
    if (each.attempts[preferred_].open != 0) preferred_ = (preferred_ + 1) % endpoints_.size();
    abandon_requests(each, now);
    place = calls_.erase(place);
    next = now;  // its requests are yet to be cancelled
  }
  // Later calls work again, since the table may be rebuilt in this etcd.
  if (!std::exchange(rollback_, {}).empty()) newest_ = {};
  return next;
}

/// Sends the call to the next member that can take it now.
void core::send(call_id id, call& which, time_point now, output& out) {
  const bool is_write = which.kind == call_kind::write;
  bool is_open = false;
  which.sends_at = time_point::max();
  which.is_queued = false;
  for (std::size_t i = 0; i < endpoints_.size(); ++i) {
    const std::size_t member = (which.next_member + i) % endpoints_.size();
    attempt& there = which.attempts[member];
    is_open = is_open || there.open != 0;
    if (there.open != 0) continue;
    if (now < there.allowed_from) {
      which.sends_at = std::min(which.sends_at, there.allowed_from);
      continue;
    }
    if (which.kind == call_kind::some_rows && is_full(member)) {
      which.is_queued = true;
      continue;
    }

    which.is_queued = false;
    there.open = ++last_request_;
    requests_[there.open] = {id, member};
    // A write can go to another member only while it has no connection. Half of its time remains for that.
    const duration connect_timeout = is_write && endpoints_.size() > 1 ? (which.deadline - now) / 2 : duration{0};
    out.requests.push_back({there.open, endpoints_[member] + std::string{which.request.path}, which.request.body,
                            is_write, connect_timeout});
    which.next_member = (member + 1) % endpoints_.size();
    const duration pause = which.kind == call_kind::all_rows ? hedge_page_after : hedge_after;
    which.sends_at = is_write ? time_point::max() : now + pause;
    return;
  }
  if (!is_open && !which.is_queued && which.sends_at == time_point::max())
    which.error = make_error_code(std::errc::io_error);
}

void core::on_result(const http_result& result, time_point now, output& out) {
  const auto ended = requests_.extract(result.id);
  if (ended.empty()) return versions_.on_result(result);
  const auto [id, member, cancels_at] = ended.mapped();
  if (cancels_at) return;
  call& which = calls_.at(id);
  which.attempts[member].open = 0;
  const bool has_body = result.fault == http_fault::none && result.status == 200;
  std::optional<gateway_answer> answer = has_body ? decode_answer(prefix_, result.body) : std::nullopt;
  if (!answer) return on_failure(which, member, result, now);
  abandon_requests(which, now);
  if (!on_answer(which, member, *std::move(answer))) return;
  which.so_far.problem = versions_.warning();
  out.replies.emplace_back(id, std::move(which.so_far));
  calls_.erase(id);
}

void core::on_failure(call& which, std::size_t member, const http_result& result, time_point now) {
  failure found = failure_of(result);
  attempt& there = which.attempts[member];
  there.problem = std::move(found.text);
  there.allowed_from = found.is_transient ? now + retry_pause * std::min(++there.failures, 4U) : time_point::max();
  which.sends_at = now;
  if (which.kind == call_kind::write && result.was_sent) which.error = errc::outcome_unknown;
  if (member == preferred_) preferred_ = (member + 1) % endpoints_.size();
}

bool core::on_answer(call& which, std::size_t member, gateway_answer answer) {
  check_revision(which, answer);
  if (!rollback_.empty()) return false;
  preferred_ = member;
  chains::table_reply& reply = which.so_far;
  if (reply.source != 0 && reply.source != answer.cluster) {
    which.attempts[member].problem = "it is in another etcd cluster than the other endpoints. List only one cluster";
    which.error = make_error_code(std::errc::io_error);
    return false;
  }
  reply.source = answer.cluster;
  if (which.kind == call_kind::write) {
    reply.applied = answer.succeeded;
    return true;
  }
  std::ranges::move(answer.rows, std::back_inserter(reply.rows));
  if (!answer.has_more) return true;

  // All pages show the moment of the first one.
  if (which.pages_revision == 0) which.pages_revision = answer.revision;
  which.request = encode_page(prefix_, reply.rows.back().key + '\0', which.pages_revision);
  which.attempts.assign(endpoints_.size(), {});
  which.next_member = member;
  which.sends_at = time_point::min();
  if (reply.rows.size() >= table_rows_max) {
    which.attempts[member].problem = failure_of({.fault = http_fault::too_large}).text;
    which.error = make_error_code(std::errc::io_error);
  }
  return false;
}

/// The user of the table compares the ids of clusters, also across restarts.
void core::check_revision(const call& which, const gateway_answer& answer) {
  const revision_mark& known = which.known_before;
  if (rollback_.empty() && answer.cluster == known.cluster && answer.revision < known.revision) {
    rollback_ = "the placement table went back in time: etcd's revision fell from " + std::to_string(known.revision) +
                " to " + std::to_string(answer.revision) + ", so etcd was emptied or restored from an older snapshot";
  }
  if (answer.cluster != newest_.cluster || answer.revision > newest_.revision)
    newest_ = {answer.cluster, answer.revision};
}

chains::table_reply core::failure_reply(const call& which) const {
  if (!rollback_.empty()) return {which.error, rollback_};
  std::error_code error = which.error;
  std::vector<std::string> problems;
  problems.reserve(which.attempts.size());
  for (const attempt& each : which.attempts) {
    const bool is_silent = (each.open != 0 || which.is_queued) && each.problem.empty();
    problems.push_back(is_silent ? failure_of({.fault = http_fault::no_answer}).text : each.problem);
    if (each.open != 0 && which.kind == call_kind::write) error = errc::outcome_unknown;
  }
  const std::string problem = join_by_member(endpoints_, problems);
  return {error, problem.empty() ? "the time ran out before etcd was asked. Check the load of this host" : problem};
}

bool core::is_full(std::size_t member) const noexcept {
  const auto is_there = [member](const auto& each) { return each.second.member == member; };
  return std::cmp_greater_equal(std::ranges::count_if(requests_, is_there), member_requests_max);
}

void core::abandon_requests(call& which, time_point now) {
  for (attempt& each : which.attempts) {
    if (each.open == 0) continue;
    requests_.at(std::exchange(each.open, 0)).cancels_at = which.kind == call_kind::write ? now : now + linger_time;
  }
}

time_point core::cancel_abandoned(time_point now, output& out) {
  time_point next = time_point::max();
  std::erase_if(requests_, [&](const auto& each) {
    const time_point due = each.second.cancels_at.value_or(time_point::max());
    if (due <= now) out.cancelled.push_back(each.first);
    if (due > now) next = std::min(next, due);
    return due <= now;
  });
  return next;
}

}  // namespace artillery::etcd

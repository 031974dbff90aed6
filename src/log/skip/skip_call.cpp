#include "log/skip/skip_call.hpp"

#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

/// A follower takes no calls. But each one reports to all replicas once per second.
constexpr duration skip_listening_time = std::chrono::seconds{2};
/// A release is always safe: a call that is still open holds its entry again.
constexpr duration hold_time_max = std::chrono::seconds{30};
constexpr duration skip_append_timeout = std::chrono::seconds{5};
constexpr duration skip_append_pause = std::chrono::milliseconds{100};

constexpr const char* silent_chain_problem = "the chain did not answer in time: see `artillery status`";

}  // namespace

void skip_call::begin(ticket request, std::uint64_t index, const std::vector<known_node>& members,
                      std::optional<time_point> deadline, const log_step& step) {
  if (open_)
    return step.out.skip_ended(request, errc::already_running, "this node skips an entry already: wait for that");
  if (!step.setup.has_machine)
    return step.out.skip_ended(request, errc::invalid_argument, "a log without state machines applies no entries");
  open_.emplace(request, index, skip_poll{index, members}, deadline.value_or(time_point::max()),
                step.now + skip_listening_time);
}

void skip_call::cancel(ticket request) noexcept {
  if (open_ && open_->request == request) close();
}

void skip_call::stop(const log_step& step) {
  refuse({errc::not_running, "the log has ended"}, step);
}

void skip_call::flush(const facts& known, const log_step& step) {
  if (open_ && known.skips && known.skips->has(open_->index)) {
    step.out.skip_ended(open_->request, {}, {});
    open_.reset();
  }
  if (!open_) return release_old_hold(known, step);
  const skip_obstacle why = advance(*open_, known, step).value_or(skip_obstacle{errc::timed_out, silent_chain_problem});
  if (why.error == errc::timed_out && !step.is_due(open_->deadline)) return;
  refuse(why, step);
  release_old_hold(known, step);
}

/// Returns nothing while only the chain's answer is missing.
std::optional<skip_obstacle> skip_call::advance(open_call& call, const facts& known, const log_step& step) {
  if (!known.skips) return std::nullopt;
  call.poll.flush(known.own, step);
  if (!step.is_due(call.listens_until))
    return skip_obstacle{errc::timed_out, "the nodes need more than 2 s to answer: raise the timeout"};
  if (auto wrong = check_entry(call.index, known)) return wrong;
  const bool is_held = known.skips->held == call.index;
  if (auto why = call.poll.obstacle(is_held ? std::optional{known.skips->version} : std::nullopt, step.chain))
    return why;
  if (appending_ != 0 || !step.is_due(appends_at_)) return std::nullopt;
  call.may_have_skipped = call.may_have_skipped || is_held;
  change({is_held ? skip_change::kind::skip : skip_change::kind::hold, known.skips->version, call.index}, known, step);
  return std::nullopt;
}

std::optional<skip_obstacle> skip_call::check_entry(std::uint64_t index, const facts& known) {
  if (index == 0 || index > known.newest) {
    return skip_obstacle{errc::future_version, "there is no entry " + std::to_string(index) + ": the newest one is " +
                                                   std::to_string(known.newest)};
  }
  if (!known.is_at_replica)
    return skip_obstacle{errc::not_serving,
                         "this node is no replica. Repeat this at one: `artillery status` lists them"};
  if (known.skips && known.skips->entries.size() >= log_skips::count_max) {
    return skip_obstacle{errc::too_large, "the log has skipped " + std::to_string(log_skips::count_max) +
                                              " entries, which is its limit. Correct the program instead"};
  }
  return std::nullopt;
}

void skip_call::release_old_hold(const facts& known, const log_step& step) {
  if (!known.skips || known.skips->held == 0 || !known.is_at_replica) return;
  const log_skips& skips = *known.skips;
  if (std::exchange(hold_version_, skips.version) != skips.version) hold_ends_at_ = step.now + hold_time_max;
  if (std::exchange(abandoned_, 0) == skips.held)
    hold_ends_at_ = step.now;
  else if (mutant(log_mutation::hold_never_ends))
    return;
  if (appending_ == 0 && step.is_due(hold_ends_at_) && step.is_due(appends_at_))
    change({skip_change::kind::release, skips.version, skips.held}, known, step);
}

void skip_call::change(const skip_change& what, const facts& known, const log_step& step) {
  appending_ = step.next_ticket();
  step.out.append(appending_,
                  {.log = known.own.log,
                   .has_machines = true,
                   .origin = {step.setup.submitter, appending_},
                   .stored_in = step.chain.epoch,
                   .frees_space = true,  // the skipped entry may be what has filled the disks
                   .skip = what},
                  step.now + skip_append_timeout);
}

bool skip_call::appended(ticket which, const append_outcome& outcome, const log_step& step) {
  if (which != appending_) return false;
  appending_ = 0;
  appends_at_ = step.now + skip_append_pause;
  for (const errc lasting : {errc::unsupported_version, errc::disk_full, errc::store_full, errc::store_failed,
                             errc::invalid_argument, errc::foreign_data}) {
    if (outcome.error == lasting)
      refuse({outcome.error, outcome.problem.empty() ? outcome.error.message() : outcome.problem}, step);
  }
  return true;
}

void skip_call::refuse(const skip_obstacle& why, const log_step& step) {
  if (!open_) return;
  const std::string entry = "entry " + std::to_string(open_->index);
  if (open_->may_have_skipped)
    step.out.skip_ended(open_->request, errc::outcome_unknown,
                        entry + " may be skipped, so repeat this: " + why.problem);
  else
    step.out.skip_ended(open_->request, why.error, entry + " was not skipped: " + why.problem);
  close();
}

void skip_call::close() noexcept {
  abandoned_ = open_ ? open_->index : 0;
  open_.reset();
}

}  // namespace artillery::replication::machines

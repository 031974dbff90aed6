#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/error_replies.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {
namespace {

constexpr std::size_t queued_count_max = 10'000;
/// The longest request may come on top of this.
constexpr std::size_t queued_size_max = artillery::replication::transaction::bytes_max;
constexpr std::size_t watched_max = artillery::replication::keys_per_read_max;

/// As in Redis, a request with wrong words is queued. Its error becomes one of the replies of EXEC.
step step_or_error(const command& what, const arguments& request) {
  try {
    step made = what.to_step(request);
    made.direct.reset();
    return made;
  } catch (const command_error& why) {
    return {.run = [text = std::string{why.what()}](workspace&, reply_writer to) { to.error(text); },
            .only_reads = true};
  }
}

void note_versions(conversation& in, std::error_code error, const artillery::replication::objects_result& found) {
  transaction_state& state = in.transaction();
  if (error) state.has_failed_watch = true;
  for (const artillery::replication::entry& each : found.objects) state.watched.emplace(each.key, each.version);
}

}  // namespace

void enqueue(conversation& in, const command& what, const arguments& request) {
  queued_steps& queued = *in.transaction().queued;
  if (what.to_step == nullptr) return in.refuse_request("ERR Command not allowed inside a transaction");
  if (queued.steps.size() >= queued_count_max || queued.size >= queued_size_max)
    return in.refuse_request("ERR a transaction may have " + std::to_string(queued_count_max) + " commands with " +
                             std::to_string(queued_size_max >> 20U) + " MiB: use smaller ones");
  if (!queued.is_refused) {
    queued.steps.push_back(step_or_error(what, request));
    if (in.chain().has_many_chains()) what.add_keys(request, in.transaction().slots);
    for (const std::string_view word : request) queued.size += word.size() + sizeof(artillery::bytes);
  }
  in.reply([](reply_writer to) { to.simple("QUEUED"); });
}

void multi(conversation& in, const arguments& /*request*/) {
  if (in.transaction().queued) throw command_error{"ERR MULTI calls can not be nested"};
  in.transaction().queued.emplace();
  in.reply_ok();
}

void exec(conversation& in, const arguments& /*request*/) {
  if (!in.transaction().queued) throw command_error{"ERR EXEC without MULTI"};
  transaction_state state = std::exchange(in.transaction(), {});
  if (state.slots.has_several()) throw command_error{cross_slot_error};
  if (state.queued->is_refused) throw command_error{"EXECABORT Transaction discarded because of previous errors."};
  if (state.has_failed_watch) throw command_error{"EXECABORT Transaction discarded because WATCH has failed."};
  in.add_to_request_size(state.queued->size + state.watched.size() * artillery::replication::key_size_max);
  perform_together(in, std::move(state.queued->steps), std::move(state.watched));
}

void discard(conversation& in, const arguments& /*request*/) {
  if (!in.transaction().queued) throw command_error{"ERR DISCARD without MULTI"};
  in.transaction() = {};
  in.reply_ok();
}

void watch_keys(conversation& in, const arguments& request) {
  transaction_state& state = in.transaction();
  if (state.queued) throw command_error{"ERR WATCH inside MULTI is not allowed"};
  std::vector<artillery::bytes> keys = distinct_valid_keys({request.begin() + 1, request.end()});
  std::erase_if(keys, [&](const artillery::bytes& key) { return state.watched.contains(key); });
  if (keys.empty()) return in.reply_ok();
  if (state.watched.size() + keys.size() > watched_max) {
    state.has_failed_watch = true;
    throw command_error{"ERR a connection may watch " + std::to_string(watched_max) + " keys"};
  }
  // The conversation has checked that these keys are in one slot.
  if (in.chain().has_many_chains()) state.slots.add(keys.front().text());
  in.run_and_pause([&of = in.chain(), keys = std::move(keys)](const conversation::finish& finish) {
    read_snapshot(of, keys, [finish](std::error_code error, const auto& found) {
      if (const auto alive = finish.owner()) note_versions(*alive, error, found);
      finish(error, [&](reply_writer to) { error ? explain(error, to) : static_cast<void>(to.simple("OK")); });
    });
  });
}

/// After MULTI it has no effect: EXEC checks the watched keys first, and forgets them in any case.
void unwatch(conversation& in, const arguments& /*request*/) {
  in.transaction() = {};
  in.reply_ok();
}

}  // namespace tool::redis

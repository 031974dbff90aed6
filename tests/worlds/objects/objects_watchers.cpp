#include "worlds/objects/objects_watchers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "sim/protocols/chain_client.hpp"
#include "worlds/history/objects_model.hpp"
#include "worlds/objects/objects_calls.hpp"

namespace artillery::sim {

void objects_watchers::begin(std::vector<host> clients) {
  clients_ = std::move(clients);
  watches_.resize(mix_.watches);
  for (std::size_t i = 0; i < watches_.size(); ++i) {
    begin_after(watches_[i], {});
    poll_soon(i);
  }
}

void objects_watchers::begin_after(running_watch& which, const replication::version& position) {
  which.record = seen_.watches.size();
  which.position = position;
  seen_.watches.push_back({mix_.watches_keep_up ? replication::key_range{} : draw_range(random_), position, {}});
}

void objects_watchers::poll_soon(std::size_t index) {
  watches_[index].request = 0;
  const std::uint64_t longest = random_.chance(1, 20) ? 200'000 : 5'000;
  world_.schedule(world_.now() + std::chrono::microseconds{random_.below(longest)}, [this, index] { poll(index); });
}

void objects_watchers::poll(std::size_t index) {
  running_watch& watch = watches_[index];
  if (!is_calm_ && !mix_.watches_keep_up && !seen_.calls.empty() && random_.chance(1, 30)) {
    const objects_call& earlier = seen_.calls[static_cast<std::size_t>(random_.below(seen_.calls.size()))];
    if (earlier.came_to == objects_call::outcome::answered) begin_after(watch, earlier.position);
  }
  if (watch.at == 0 || random_.chance(1, 10))
    watch.at = clients_[static_cast<std::size_t>(random_.below(clients_.size()))];
  watch.request = next_request_++;
  constexpr std::array<std::size_t, 4> windows{0, 200, 1000, replication::watch_window};
  replication::query asked{.what = replication::query::kind::changes,
                           .range = seen_.watches[watch.record].range,
                           .after = watch.position,
                           .window = windows[static_cast<std::size_t>(random_.below(windows.size()))]};
  // Only a new watch has no window. It is refused sooner, while a replica still counts those of broken connections.
  if (asked.window == 0 && !seen_.watches[watch.record].batches.empty()) asked.window = 1;
  world_.call(watch.at,
              [this, index, asked, request = watch.request](program& p, time_point now, network_effects& out) {
                if (watches_[index].request != request) return;  // meant for an earlier process
                static_cast<client_program&>(p).query(request, asked, replication::strong, replication::routing::any(),
                                                      std::nullopt, now, out);
              });
}

void objects_watchers::client_crashed(host client) {
  for (std::size_t i = 0; i < watches_.size(); ++i) {
    if (watches_[i].at == client && watches_[i].request != 0) poll_soon(i);
  }
}

void objects_watchers::answered(replication::request_id request, std::error_code error,
                                const replication::query_result& result) {
  const auto watch = std::find_if(watches_.begin(), watches_.end(),
                                  [request](const running_watch& each) { return each.request == request; });
  if (watch == watches_.end()) {
    fault_ = "a watch is answered though nobody waits for it";
    return;
  }
  if (!result.part.goes_on) poll_soon(static_cast<std::size_t>(watch - watches_.begin()));
  if (error) return;
  if (!result.refusal) {
    watch->position = result.found.as_of;
    return seen_.watches[watch->record].batches.push_back({result.changes, result.found.as_of});
  }
  // A replica knows where its last 64 epochs began. It cannot tell whether an older position is of its own log.
  constexpr std::uint64_t epochs_known = 64;
  const bool is_too_old =
      result.found.as_of.seq > watch->position.seq || result.found.as_of.epoch >= watch->position.epoch + epochs_known;
  if (result.refusal != errc::compacted || !is_too_old || mix_.watches_keep_up) {
    fault_ = "a watch after " + position_text(watch->position) + " is refused: " + result.refusal.message();
    return;
  }
  ++compactions_;
  begin_after(*watch, result.found.as_of);
}

bool objects_watchers::have_reached(std::uint64_t seq) const {
  return std::all_of(watches_.begin(), watches_.end(),
                     [seq](const running_watch& each) { return each.position.seq >= seq; });
}

}  // namespace artillery::sim

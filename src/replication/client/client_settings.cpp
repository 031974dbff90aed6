// What a client learns of the chain's settings, and how it handles long frames.
#include <algorithm>

#include "replication/client/client_core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

/// Number of differences that are remembered, so that each is reported once.
constexpr std::size_t differences_kept_max = 16;

}  // namespace

// --- settings ---

void client_core::settings_told(peer& by, const bytes& frame, time_point now, client_effects& out) {
  const auto told = decode_settings(frame);
  if (!told) return malformed(by, now, out);
  by.here.settings = *told;
  if (&by != head()) return;
  // It does no harm if the chain accepts larger values than this client.
  const std::uint64_t taken = told->takes.size;
  if (taken < config_.value_size_max)
    note_difference({"value_size_max", config_.value_size_max, taken}, by.link.to(), out);
  pump(now, out);
}

void client_core::note_difference(const settings_difference& what, const endpoint& who, client_effects& out) {
  const bool is_known = std::find(differences_.begin(), differences_.end(), what) != differences_.end();
  if (what.own == what.others || what.others == 0 || is_known) return;
  if (differences_.size() == differences_kept_max) differences_.erase(differences_.begin());
  differences_.push_back(what);
  out.differs(what, who);
}

void client_core::refused_by_other_cluster(peer& by, const bytes& welcome, time_point now, client_effects& out) {
  by.here.is_of_other_cluster = true;
  other_cluster_ = cluster_name_of(welcome);
  note_difference({"cluster", cluster_, cluster_of(welcome)}, by.link.to(), out);
  malformed(by, now, out);
  if (!finds_only_other_clusters()) return;
  while (!operations_.empty()) refuse(operations_[0], errc::wrong_cluster, out);
}

/// The client goes on connecting, so this ends when one of its own replicas answers.
bool client_core::finds_only_other_clusters() const noexcept {
  return view_.epoch == 0 &&
         std::all_of(peers_.begin(), peers_.end(), [](const peer& each) { return each.here.is_of_other_cluster; });
}

/// Whether the write exceeds the limit of this client, or that of the head, which would refuse it.
bool client_core::is_too_large(const replication::write& what) const noexcept {
  const peer* const to = writer();
  const std::uint64_t taken = to == nullptr ? 0 : to->here.settings.takes.size;
  return what.value.size() > config_.value_size_max || (taken != 0 && what.value.size() > taken);
}

/// The head keeps this many results per session, and would refuse further writes.
std::uint64_t client_core::writes_at_once() const noexcept {
  const peer* const to = writer();
  const std::uint64_t results = to == nullptr ? 0 : to->here.settings.results_per_session_max;
  return results == 0 ? config_.writes_in_flight_max : std::min<std::uint64_t>(config_.writes_in_flight_max, results);
}

// --- long frames ---

void client_core::transfer(const connection& which, artillery::transfer what, time_point now, client_effects& out) {
  peer* const at = peer_of(which.number);
  if (at == nullptr || mutant(mutation::long_frames_are_silence)) return;
  at->link.heard(now);
  if (what != artillery::transfer::arriving || !at->link.open()) return;
  at->here.part_came_at = now;
  if (!reassurance_due(at->link.reassured_at(), now)) return;
  encode_bare(scratch_, frame_kind::pong, view_.epoch);
  send(*at, out);
}

/// Returns how long a read may wait for its answer while parts of a long answer arrive ahead of it. Nothing if the
/// usual timeout applies. That is so once as many answers have arrived as reads were sent up to this one: this read was
/// then overtaken, since its replica waits for another one.
std::optional<time_point> client_core::answer_due_at(const operation& read) const noexcept {
  const auto from =
      std::find_if(peers_.begin(), peers_.end(), [&](const peer& each) { return each.link.number() == read.stream; });
  const bool has_turn = from != peers_.end() && from->here.reads_answered < read.place;
  if (!has_turn || from->here.part_came_at == time_point::min()) return std::nullopt;
  return from->here.part_came_at + config_.attempt_timeout;
}

}  // namespace artillery::replication

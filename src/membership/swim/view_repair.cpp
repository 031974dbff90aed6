#include "membership/swim/view_repair.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace artillery::membership {
namespace {

/// Most buckets that are requested at a time.
constexpr std::size_t buckets_asked_max = 3;

/// This node's part of the view digest.
std::uint32_t own_digest_part(const local_member& self) noexcept {
  const standing known = self.known_standing();
  return self.is_running() ? digest_of(self.name(), known.boot, known.incarnation) : 0;
}

/// Lists the present members with names in [first, last], sorted. If they do not fit into a datagram, lists a random
/// run of them.
view_summary summarize_view(std::uint64_t first, std::uint64_t last, const datagram_channel& datagrams,
                            const step_context& step) {
  view_summary summary{
      .step = repair_step::question, .sender = step.self.name(), .first = first, .last = last, .entries = {}};
  const auto add = [&](short_name name, const standing& s) {
    if (name.value >= first && name.value <= last) summary.entries.push_back({name, version_of(name, s)});
  };
  if (step.self.is_running()) add(step.self.name(), step.self.known_standing());
  for (const member_row& row : step.members) {
    if (row.present()) add(row.name(), row.standing);
  }
  auto& entries = summary.entries;
  std::sort(entries.begin(), entries.end(),
            [](const view_entry& a, const view_entry& b) { return a.name.value < b.name.value; });
  const std::size_t most = view_entries_max(datagrams.safe_size());
  if (entries.size() > most) {
    const auto from = static_cast<std::size_t>(step.random.below(entries.size() - most + 1));
    // A run at either end also covers the names beyond its last entry, so that each name lies in some run.
    if (from > 0) summary.first = entries[from].name.value;
    if (from + most < entries.size()) summary.last = entries[from + most - 1].name.value;
    entries = {entries.begin() + static_cast<std::ptrdiff_t>(from),
               entries.begin() + static_cast<std::ptrdiff_t>(from + most)};
  }
  return summary;
}

}  // namespace

std::uint32_t view_digest(const step_context& step) noexcept {
  return step.members.digest() ^ own_digest_part(step.self);
}

view_buckets own_buckets(const step_context& step) noexcept {
  view_buckets ours{step.self.name(), step.members.buckets()};
  ours.sums[bucket_of(ours.sender)] ^= own_digest_part(step.self);
  return ours;
}

bucket_set differing_buckets(const bucket_sums& theirs, const step_context& step) noexcept {
  const bucket_sums ours = own_buckets(step).sums;
  bucket_set differ = 0;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    if (ours[i] != theirs[i]) differ |= bucket_set{1} << i;
  }
  return differ;
}

void view_repair::on_difference(const endpoint& from, datagram_channel& datagrams, const step_context& step) {
  if (!datagrams.budget().allows_claims(step.settings.datagram_max) || !try_begin(step)) return;
  ++step.counted.view_repairs;
  const bool large = step.members.present() >= view_entries_max(datagrams.safe_size());
  if (large) return datagrams.send(from, own_buckets(step), step);
  datagrams.send(from, summarize_view(0, ~std::uint64_t{0}, datagrams, step), step);
}

void view_repair::on_buckets(const endpoint& from, const view_buckets& m, datagram_channel& datagrams,
                             const step_context& step) {
  const member_row* sender = step.members.find(m.sender);
  if (!step.self.is_running() || sender == nullptr || !sender->present()) return;
  const std::size_t answered = 2 * step.settings.datagram_max;  // a list, and the claims that follow it
  if (!datagrams.budget().allows_claims(answered)) return;
  const std::size_t most = datagrams.budget().allows_claims(answered * buckets_asked_max) ? buckets_asked_max : 1;
  std::vector<std::uint64_t> buckets;
  const bucket_set differ = differing_buckets(m.sums, step);
  for (std::uint64_t i = 0; i < view_bucket_count; ++i) {
    if ((differ >> i & 1U) != 0) buckets.push_back(i);
  }
  step.random.shuffle(buckets);
  buckets.resize(std::min(buckets.size(), most));
  constexpr std::size_t shift = 64 - view_bucket_bits;
  for (const std::uint64_t bucket : buckets) {
    const std::uint64_t first = bucket << shift;
    datagrams.send(from, summarize_view(first, first | ((std::uint64_t{1} << shift) - 1), datagrams, step), step);
  }
}

void view_repair::on_summary(const endpoint& from, const view_summary& m, const roster& known,
                             datagram_channel& datagrams, const step_context& step) {
  if (!step.self.is_running() || m.step == repair_step::claims || m.first > m.last) return;
  if (!datagrams.budget().allows_claims(2 * step.settings.datagram_max)) return;
  const view_summary ours = summarize_view(m.first, m.last, datagrams, step);
  std::vector<short_name> differing;
  bool wanting = false;
  auto mine = ours.entries.begin();
  auto theirs = m.entries.begin();
  while (mine != ours.entries.end() || theirs != m.entries.end()) {
    const bool only_mine =
        theirs == m.entries.end() || (mine != ours.entries.end() && mine->name.value < theirs->name.value);
    const bool only_theirs =
        mine == ours.entries.end() || (theirs != m.entries.end() && theirs->name.value < mine->name.value);
    if (only_mine) {
      differing.push_back((mine++)->name);
    } else if (only_theirs) {
      wanting = true;
      differing.push_back((theirs++)->name);  // failed or left here, or unknown
    } else {
      const bool same = mine->version == theirs->version;
      if (!same) differing.push_back(mine->name);
      wanting |= !same;
      ++mine;
      ++theirs;
    }
  }
  // The claims may need several datagrams. These name the range of the question but list no members, so the receiver
  // compares nothing.
  view_summary reply{
      .step = repair_step::claims, .sender = step.self.name(), .first = m.first, .last = m.last, .entries = {}};
  datagram_writer writer = datagrams.begin(reply);
  const std::size_t empty = writer.size();
  std::uint32_t datagrams_left = datagrams.repair_allowance();
  for (const short_name& name : differing) {
    std::optional<claim> what;
    if (name == step.self.name()) {
      what = step.self.own_claim();
    } else if (const member_row* row = step.members.find(name)) {
      what = known.claim_to_spread(row->key, step);
    }
    if (!what || writer.add(*what)) continue;
    datagrams.send(from, writer, step);
    if (--datagrams_left == 0) break;
    writer = datagrams.begin(reply);
    writer.add(*what);
  }
  if (datagrams_left > 0 && writer.size() > empty) datagrams.send(from, writer, step);
  if (!wanting || m.step == repair_step::answer) return;
  view_summary list = ours;
  list.step = repair_step::answer;
  datagrams.send(from, list, step);
  pause_.start(step.now, step.settings.probe_interval / 2);
}

}  // namespace artillery::membership

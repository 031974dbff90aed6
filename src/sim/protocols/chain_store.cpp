#include "sim/protocols/chain_store.hpp"

#include <algorithm>
#include <iterator>

#include "replication/model/reserved.hpp"

namespace artillery::sim {

using replication::stored;

namespace {

std::size_t payload_of(std::string_view key, const stored& version) noexcept {
  return key.size() + (version.value ? version.value->size() : 0);
}

}  // namespace

stored chain_store::fetch(std::string_view key) const {
  const auto found = objects_.find(key);
  return found == objects_.end() ? stored{} : found->second.back();
}

stored chain_store::fetch_at(std::string_view key, std::uint64_t watermark) const {
  const auto found = objects_.find(key);
  if (found == objects_.end()) return {};
  const auto newest = std::find_if(found->second.rbegin(), found->second.rend(),
                                   [&](const stored& s) { return s.version.seq <= watermark; });
  return newest == found->second.rend() ? stored{} : *newest;
}

std::vector<replication::object> chain_store::copy_part(std::size_t part, std::uint64_t watermark) const {
  std::vector<replication::object> copied;
  for (const auto& [key, versions] : objects_) {
    if (static_cast<unsigned char>(key.front()) % parts_ != part) continue;
    stored newest = fetch_at(key, watermark);
    if (newest.value) copied.push_back({bytes{key}, std::move(newest)});
  }
  return copied;
}

std::vector<replication::object> chain_store::scan(const replication::key_range& range, replication::key_order order,
                                                   std::size_t count_max) const {
  std::vector<replication::object> found;
  for (auto at = objects_.lower_bound(range.from().text()); at != objects_.end() && range.contains(at->first); ++at) {
    found.push_back({bytes{at->first}, at->second.back()});
  }
  if (order == replication::key_order::descending) std::reverse(found.begin(), found.end());
  found.resize(std::min(found.size(), count_max));
  return found;
}

void chain_store::clear() {
  objects_.clear();
  deadlines_.clear();
  journal_.clear();
  versions_ = 0;
  payload_bytes_ = 0;
}

void chain_store::apply(std::string_view key, const stored& written) {
  ++versions_;
  payload_bytes_ += payload_of(key, written);
  objects_[std::string{key}].push_back(written);
  journal_.push_back({std::string{key}, written.version, !written.value,
                      written.value ? std::string{written.value->text()} : std::string{}});
}

void chain_store::commit(std::string_view key, std::uint64_t seq) {
  ++commits_;
  const auto found = objects_.find(key);
  if (found == objects_.end()) return;
  std::vector<stored>& versions = found->second;
  const auto newest_committed =
      std::find_if(versions.rbegin(), versions.rend(), [&](const stored& s) { return s.version.seq <= seq; });
  if (newest_committed == versions.rend()) return;
  const auto newest = std::prev(newest_committed.base());
  versions_ -= static_cast<std::size_t>(newest - versions.begin());
  for (auto each = versions.begin(); each != newest; ++each) payload_bytes_ -= payload_of(key, *each);
  versions.erase(versions.begin(), newest);
  if (versions.size() > 1 || versions.front().value) return;
  --versions_;
  payload_bytes_ -= key.size();
  objects_.erase(found);
}

chain_store::found_version chain_store::write(const new_version& next, bool commits) {
  const found_version former = find(next.key, direct_store::newest_seq);
  apply(next.key, {next.version, next.value == nullptr ? std::nullopt : std::optional{*next.value}, next.checksum});
  if (next.deadline) {
    deadlines_[std::string{next.key}][next.version.seq] = *next.deadline;
    const replication::object terms = replication::terms_object(next.key, next.version, *next.deadline);
    apply(terms.key.text(), terms.newest);
  }
  if (commits) commit_version(next.key, next.version.seq);
  return former;
}

void chain_store::commit_version(std::string_view key, std::uint64_t seq) {
  commit(key, seq);
  const auto found = deadlines_.find(key);
  if (found == deadlines_.end()) return;
  std::map<std::uint64_t, duration>& by_seq = found->second;
  const auto above = by_seq.upper_bound(seq);
  if (above == by_seq.begin()) return;
  commit(replication::reserved_key(replication::reserved_kind::terms, key).text(), std::prev(above)->first);
  by_seq.erase(by_seq.begin(), by_seq.lower_bound(seq));
  if (by_seq.empty()) deadlines_.erase(found);
}

chain_store::found_version chain_store::find(std::string_view key, std::uint64_t watermark) const {
  const stored object = fetch_at(key, watermark);
  const auto found = deadlines_.find(key);
  const bool has_deadline = found != deadlines_.end() && found->second.contains(object.version.seq);
  return {object.version, object.value.has_value(), has_deadline ? found->second.at(object.version.seq) : duration{0}};
}

bool chain_store::same_as(const chain_store& other) const {
  return std::equal(objects_.begin(), objects_.end(), other.objects_.begin(), other.objects_.end(),
                    [](const auto& a, const auto& b) {
                      return a.first == b.first && a.second.back().version == b.second.back().version &&
                             a.second.back().value == b.second.back().value;
                    });
}

void chain_store::hash(detail::state_hash& into) const {
  into.add(objects_.size());
  for (const auto& [key, versions] : objects_) {
    into.add(std::string_view{key}).add(versions.size());
    for (const stored& each : versions) {
      into.add(each.version.epoch).add(each.version.seq).add(each.value.has_value()).add(each.checksum);
      if (each.value) into.add(each.value->view());
    }
  }
}

}  // namespace artillery::sim

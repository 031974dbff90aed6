#include "discovery/mdns/record_cache.hpp"

#include <algorithm>

namespace artillery::discovery {
namespace {

/// Withdrawn and replaced records are kept for a second, in case another host still has them.
constexpr duration last_second = std::chrono::seconds{1};
/// Minimum time between two looks at all records.
constexpr duration looks_apart = std::chrono::milliseconds{50};
/// Parts of the ttl, in percent, at which a record is asked for again.
constexpr std::array<int, 4> ask_again_at{80, 85, 90, 95};
constexpr int room_candidates = 8;

/// Returns the data such that equal records have equal data: names without regard to case.
std::string comparable_data(const dns_record& record) {
  std::string data = canonical_data(record);
  if (std::holds_alternative<dns_name>(record.data))
    for (char& c : data)
      if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return data;
}

}  // namespace

time_point record_cache::next_change(const entry& e) const noexcept {
  const auto done = static_cast<std::size_t>(e.refreshes);
  if (done >= ask_again_at.size()) return e.expires;
  return std::min(e.expires, e.received + e.ttl / 1000 * (ask_again_at[done] * 10 + variation_));
}

bool record_cache::add(std::uint64_t link, const dns_record& record, const endpoint& source, time_point now) {
  key name{record.name, record.type, link, comparable_data(record)};
  // Some hosts wrongly set the bit for PTR records, which several hosts share.
  if (record.flush && record.type != dns_type::ptr) flush(name, now);
  auto at = records_.find(name);
  if (record.ttl <= 1) {  // some programs repeat a goodbye with the ttl that it has in their cache
    if (at == records_.end()) return false;
    at->second.expires = std::min(at->second.expires, now + last_second);
    at->second.refreshes = static_cast<int>(ask_again_at.size());
    look_at(at->second.expires);
    return false;
  }
  const bool is_new = at == records_.end();
  const endpoint host = source.with_port(0);
  if (is_new) {
    if (const auto known = of_source_.find(host); known != of_source_.end() && known->second >= records_of_source_max) {
      ++refused_;
      return false;
    }
    if (records_.size() >= records_max) make_room();
    at = records_.emplace(std::move(name), entry{}).first;
    at->second.source = host;
    ++of_source_[host];
  }
  entry& e = at->second;
  const bool is_change = is_new || is_superseded(e);
  e.record = record;
  e.link = link;
  e.received = now;
  e.ttl = std::min<duration>(std::chrono::seconds{record.ttl}, ttl_max);
  e.expires = now + e.ttl;
  e.refreshes = 0;
  e.replaced = false;
  look_at(next_change(e));
  return is_change;
}

/// Returns true if another record counts instead of this one. Of the SRV or TXT records of a name, the newest counts.
bool record_cache::is_superseded(const entry& e) const {
  bool result = e.replaced;
  if (e.record.type != dns_type::srv && e.record.type != dns_type::txt) return result;
  for_each(e.record.name, e.record.type,
           [&](const entry& other) { result = result || (&other != &e && other.received >= e.received); });
  return result;
}

/// Lets the other records of this name and type expire, unless they arrived within the last second.
void record_cache::flush(const key& latest, time_point now) {
  for (auto at = records_.lower_bound(key{latest.name, latest.type, latest.link, {}}); at != records_.end(); ++at) {
    const key& k = at->first;
    if (k.link != latest.link || k.type != latest.type || k.name != latest.name) return;
    if (k.data == latest.data || now - at->second.received <= last_second) continue;
    at->second.replaced = true;
    at->second.expires = std::min(at->second.expires, now + last_second);
    look_at(at->second.expires);
  }
}

void record_cache::expire(time_point now, std::vector<dns_record>& gone, std::vector<of_link>& old) {
  gone.insert(gone.end(), displaced_.begin(), displaced_.end());
  displaced_.clear();
  if (now < next_deadline().value_or(time_point::max())) return;
  looked_ = now;
  next_ = time_point::max();
  for (auto at = records_.begin(); at != records_.end();) {
    entry& e = at->second;
    if (e.expires <= now) {
      gone.push_back(e.record);
      at = remove(at);
      continue;
    }
    if (next_change(e) <= now) {
      old.push_back({e.link, {e.record.name, e.record.type}});
      while (next_change(e) <= now) ++e.refreshes;
    }
    look_at(next_change(e));
    ++at;
  }
}

std::optional<time_point> record_cache::next_deadline() const noexcept {
  if (next_ == time_point::max()) return std::nullopt;
  return std::max(next_, looked_ + looks_apart);
}

void record_cache::clear() {
  records_.clear();
  of_source_.clear();
  displaced_.clear();
  next_ = time_point::max();
}

bool record_cache::has(const dns_name& name, std::uint16_t type) const {
  bool found = false;
  for_each(name, type, [&](const entry&) { found = true; });
  return found;
}

bool record_cache::has_pointer(const dns_name& from, const dns_name& to) const {
  dns_record wanted;
  wanted.data = to;
  const std::string data = comparable_data(wanted);
  // The link is the only unknown part of the key.
  for (auto at = records_.lower_bound(key{from, dns_type::ptr, 0, {}}); at != records_.end();) {
    const key& k = at->first;
    if (k.type != dns_type::ptr || k.name != from) return false;
    if (k.data == data) return true;
    const key next = k.data < data ? key{from, dns_type::ptr, k.link, data} : key{from, dns_type::ptr, k.link + 1, {}};
    at = records_.lower_bound(next);
  }
  return false;
}

record_cache::map::iterator record_cache::remove(map::iterator at) {
  const auto count = of_source_.find(at->second.source);
  if (count != of_source_.end() && --count->second == 0) of_source_.erase(count);
  return records_.erase(at);
}

/// Removes one of the next few records: one of the source that has the most. So a source that sends many records does
/// not displace those of others.
void record_cache::make_room() {
  auto at = records_.upper_bound(hand_);
  auto victim = records_.end();
  std::size_t most = 0;
  for (int i = 0; i < room_candidates; ++i) {
    if (at == records_.end()) at = records_.begin();
    const std::size_t count = of_source_.at(at->second.source);
    if (count > most) {
      most = count;
      victim = at;
    }
    ++at;
  }
  hand_ = victim->first;
  ++refused_;
  displaced_.push_back(victim->second.record);
  remove(victim);
}

}  // namespace artillery::discovery

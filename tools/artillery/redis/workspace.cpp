#include "redis/workspace.hpp"

#include <utility>

#include "redis/object_calls.hpp"
#include "redis/words.hpp"

namespace tool::redis {

using artillery::bytes;
using artillery::replication::lifetime;

workspace::workspace(const std::vector<artillery::replication::entry>& snapshot) : snapshot_{snapshot} {
  for (const artillery::replication::entry& each : snapshot) {
    object& made = objects_[each.key];
    if (!each.value) continue;
    made.value = each.value->text();
    made.large_size = large_size(*each.value);
    if (each.expires_in) made.expires_in = std::chrono::ceil<std::chrono::milliseconds>(*each.expires_in);
  }
}

workspace::object& workspace::find(const bytes& key) {
  const auto [found, is_new] = objects_.try_emplace(key);
  if (is_new && is_valid_key(key.text())) missing_.push_back(key);
  return found->second;
}

const std::optional<std::string>& workspace::value(const bytes& key) {
  const object& found = find(key);
  if (found.large_size) throw command_error{large_value_error(*found.large_size)};
  return found.value;
}

std::uint64_t workspace::size(const bytes& key) {
  const object& found = find(key);
  return found.large_size.value_or(found.value ? found.value->size() : 0);
}

void workspace::put(const bytes& key, const bytes& content, const lifetime& lasts) {
  require_valid_key(key.text());
  object& changed = lasts == lifetime::unchanged() ? find(key) : objects_[key];
  changed.value = content.text();
  changed.large_size.reset();
  record(changed, {operation::kind::put, key, content, 0, lasts});
}

bool workspace::erase(const bytes& key) {
  object& changed = find(key);
  if (!changed.value) return false;
  changed.value.reset();
  changed.large_size.reset();
  record(changed, {operation::kind::erase, key});
  return true;
}

std::int64_t workspace::add(const bytes& key, std::int64_t amount) {
  require_valid_key(key.text());
  object& changed = find(key);
  if (changed.large_size) throw command_error{not_an_integer};
  std::int64_t sum = changed.value ? integer_of(*changed.value) : 0;
  if (__builtin_add_overflow(sum, amount, &sum)) throw command_error{sum_overflows};
  changed.value = std::to_string(sum);
  record(changed, {operation::kind::add, key, {}, amount});
  return sum;
}

std::size_t workspace::append(const bytes& key, const bytes& more) {
  require_valid_key(key.text());
  object& changed = find(key);
  if (!value(key)) changed.value.emplace();
  *changed.value += more.text();
  record(changed, {operation::kind::append, key, more});
  return changed.value->size();
}

void workspace::set_lifetime(const bytes& key, const lifetime& lasts) {
  record(find(key), {operation::kind::set_lifetime, key, {}, 0, lasts});
}

void workspace::record(object& changed, operation what) {
  const bool keeps_lifetime = what.what == operation::kind::add || what.what == operation::kind::append ||
                              what.lifetime == lifetime::unchanged();
  if (!keeps_lifetime) {
    changed.lasts = what.lifetime;
    changed.expires_in.reset();
    if (what.lifetime.what() == lifetime::kind::expires)
      changed.expires_in = std::chrono::ceil<std::chrono::milliseconds>(what.lifetime.time());
  }
  if (what.what != operation::kind::set_lifetime) changed.has_new_value = true;
  if (changed.change_count++ == 0) changed_.push_back(what.key);
  changed.latest = std::move(what);
}

artillery::replication::transaction workspace::changes() const {
  artillery::replication::transaction all;
  for (const artillery::replication::entry& each : snapshot_) all.if_version(each.key, each.version);
  for (const bytes& key : changed_) {
    const object& changed = objects_.at(key);
    const bool is_merged = changed.change_count > 1 && changed.value && changed.has_new_value;
    is_merged ? all.put(key, *changed.value, changed.lasts) : all.with(changed.latest);
  }
  return all;
}

}  // namespace tool::redis

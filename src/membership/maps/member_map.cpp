#include "artillery/membership/member_map.hpp"

#include <utility>

#include "artillery/detail/enum_names.hpp"
#include "membership/maps/versioned_map.hpp"

namespace artillery::membership {

std::string_view to_string(map_status status) noexcept {
  return detail::enumerator_of<map_status>{status}.name;
}

std::string validate_map_ttl(duration ttl) {
  if (ttl >= map_ttl_min && ttl <= map_ttl_max) return {};
  const auto in = [ttl](duration unit, const char* name) { return std::to_string(ttl / unit) + name; };
  std::string value = in(std::chrono::nanoseconds{1}, " ns");
  if (ttl % std::chrono::milliseconds{1} == duration{}) value = in(std::chrono::milliseconds{1}, " ms");
  if (ttl > map_ttl_max && ttl % std::chrono::days{1} == duration{}) value = in(std::chrono::days{1}, " days");
  return "invalid ttl " + value + ": expected 1 ms to 365 days";
}

std::uint64_t member_map::generation() const noexcept {
  return content == nullptr ? 0 : content->head().generation;
}

std::uint64_t member_map::version() const noexcept {
  return content == nullptr ? 0 : content->head().stamp.version;
}

std::size_t member_map::keys() const noexcept {
  return content == nullptr ? 0 : content->entries().live().count;
}

std::size_t member_map::size_bytes() const noexcept {
  return content == nullptr ? 0 : content->entries().live().size;
}

std::optional<bytes> member_map::get(std::string_view key) const {
  const map_entry* const found = content == nullptr ? nullptr : content->entries().find(key);
  return found == nullptr ? std::nullopt : found->value;
}

std::map<std::string, bytes> member_map::entries(std::string_view prefix) const {
  std::map<std::string, bytes> all;
  for (map_change& each : changes_since({}, prefix))
    all.emplace_hint(all.end(), std::move(each.key), std::move(each.value).value());
  return all;
}

std::vector<map_change> member_map::changes_since(const member_map& earlier, std::string_view prefix) const {
  const entry_list none;
  const entry_list& own = content == nullptr ? none : content->entries();
  return own.changes_since(earlier.content == nullptr ? none : earlier.content->entries(), prefix);
}

}  // namespace artillery::membership

#include "node/zone_tag.hpp"

#include <algorithm>
#include <string_view>

namespace artillery::detail {

namespace {

constexpr std::string_view zone_key = "zone";
constexpr std::string_view blanks = " \t";

bool is_zone_in_any_form(std::string_view key) {
  key.remove_prefix(std::min(key.find_first_not_of(blanks), key.size()));
  key = key.substr(0, key.find_last_not_of(blanks) + 1);
  constexpr char lower_case_bit = 0x20;
  return std::ranges::equal(key, zone_key, [](char given, char own) { return (given | lower_case_bit) == own; });
}

/// Whether the value continues with another tag, as in `rack=1,zone=a`, and that is the zone.
bool hides_zone(std::string_view value) {
  for (std::size_t end = value.find('='); end != std::string_view::npos; end = value.find('=', end + 1)) {
    const std::string_view before = value.substr(0, value.substr(0, end).find_last_not_of(blanks) + 1);
    if (is_zone_in_any_form(before.substr(before.find_last_of(",; ") + 1))) return true;
  }
  return false;
}

}  // namespace

std::string misspelled_zone(const membership::tag_map& tags) {
  const auto zone = tags.find(std::string{zone_key});
  if (zone != tags.end()) {
    const std::string& name = zone->second;
    if (name.empty()) return "the tag 'zone' is empty, so this node has no zone. Give it a value, or remove it";
    if (name.contains('=')) return "the tag 'zone' has another tag in its value. Give each tag separately";
    const bool has_blank_end = blanks.contains(name.front()) || blanks.contains(name.back());
    return has_blank_end ? "the value of the tag 'zone' begins or ends with a space, which counts. Remove it" : "";
  }
  const bool is_meant = std::ranges::any_of(
      tags, [](const auto& each) { return is_zone_in_any_form(each.first) || hides_zone(each.second); });
  return is_meant
             ? "this node has no zone, although a tag seems to name one. Write a tag of its own, in lower case and "
               "without spaces, as in zone=a"
             : "";
}

}  // namespace artillery::detail

#include "node/keys_tag.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <system_error>

#include "artillery/node/types.hpp"

namespace artillery {
namespace {

constexpr char not_stored = '!';

}  // namespace

bool member_keys::has(std::uint8_t id) const noexcept {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

std::optional<member_keys> keys_of(const membership::member& who) {
  const auto tag = who.tags.find(std::string{node_config::keys_tag});
  if (tag == who.tags.end()) return std::nullopt;
  const std::string_view text = tag->second;
  const std::size_t space = text.find(' ');
  if (space == std::string_view::npos || space == 0 || space % 2 != 0 || space > 2 * cluster_keys::keys_max)
    return std::nullopt;
  const auto read = [](std::string_view digits, auto& into, int base) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), into, base);
    return !digits.empty() && error == std::errc{} && end == digits.data() + digits.size();
  };
  member_keys keys;
  for (std::size_t at = 0; at < space; at += 2) {
    std::uint8_t id = 0;
    if (!read(text.substr(at, 2), id, 16) || id == 0) return std::nullopt;
    keys.ids.push_back(id);
  }
  keys.choice.id = keys.ids.front();
  std::string_view number = text.substr(space + 1);
  keys.is_stored = !number.ends_with(not_stored);
  if (!keys.is_stored) number.remove_suffix(1);
  if (!read(number, keys.choice.number, 10)) return std::nullopt;
  return keys;
}

namespace detail {

std::string to_string(const member_keys& keys) {
  std::string text;
  for (const std::uint8_t id : keys.ids) text += key_id_text(id);
  text += ' ' + std::to_string(keys.choice.number);
  return keys.is_stored ? text : text + not_stored;
}

member_keys keys_here(const cluster_keys& keys) {
  member_keys here;
  here.choice = keys.choice();  // in one call, since another thread may change it
  here.ids.push_back(here.choice.id);
  for (const key_status& one : keys.list()) {
    if (one.id != here.choice.id) here.ids.push_back(one.id);
  }
  here.is_stored = keys.file_problem().empty();
  return here;
}

std::size_t keys_tag_size_max() noexcept {
  const std::size_t entry = 2;  // counted for each tag in addition to its key and value
  return node_config::keys_tag.size() + entry + 2 * cluster_keys::keys_max + 1 +
         std::numeric_limits<std::uint32_t>::digits10 + 1 + sizeof not_stored;
}

bool have_common_key(const member_keys& one, const member_keys& other) noexcept {
  return std::any_of(one.ids.begin(), one.ids.end(), [&](std::uint8_t id) { return other.has(id); });
}

key_decision decide_on_key(const member_keys& own, const std::vector<membership::member>& members) {
  key_decision result;
  key_choice newest = own.choice;
  key_choice lacking = own.choice;
  for (const membership::member& each : members) {
    const auto keys = keys_of(each);
    if (!keys || keys->choice.number == 0) continue;
    key_choice& known = own.has(keys->choice.id) ? newest : lacking;
    known = std::max(known, keys->choice);
  }
  if (newest != own.choice) result.follow = newest;
  if (lacking > newest) result.lacks = lacking.id;
  return result;
}

}  // namespace detail
}  // namespace artillery

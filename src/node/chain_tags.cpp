#include "node/chain_tags.hpp"

#include <algorithm>
#include <charconv>
#include <system_error>

#include "artillery/node/types.hpp"

namespace artillery::detail {

namespace {

constexpr std::size_t digits = 16;
constexpr std::size_t mark_digits = 8;
constexpr std::string_view genesis_mark = "genesis ";
constexpr std::string_view waits_text = "waits";
constexpr char short_list_mark = '=';
constexpr std::string_view short_alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::size_t short_digits = 11;  // of six bits each, but the first has four
/// Length of "[0000:0000:0000:0000:0000:0000:0000:0000%4294967295]:65535".
constexpr std::size_t endpoint_size_max = 58;

std::string hex(std::uint64_t value) {
  std::string text(digits, '0');
  for (auto digit = text.rbegin(); digit != text.rend(); ++digit, value >>= 4U)
    *digit = "0123456789abcdef"[value & 15U];
  return text;
}

template <class Number>
std::optional<Number> parse_number(std::string_view text, int base) {
  Number value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<std::uint64_t> parse_incarnation(std::string_view text) {
  if (text.size() != digits) return std::nullopt;
  const auto value = parse_number<std::uint64_t>(text, 16);
  return value && *value != 0 && hex(*value) == text ? value : std::nullopt;
}

std::optional<std::uint32_t> parse_mark(std::string_view text) {
  if (text.size() != mark_digits) return std::nullopt;
  const auto value = parse_number<std::uint32_t>(text, 16);
  return value && *value != 0 ? value : std::nullopt;
}

/// Removes and returns the text before the first `separator`; all of it if there is none.
std::string_view next_part(std::string_view& text, char separator) {
  const std::size_t end = std::min(text.find(separator), text.size());
  const std::string_view part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

std::string short_text(const chain_list& list) {
  std::string text{short_list_mark};
  for (const std::uint64_t incarnation : list) {
    for (std::size_t digit = short_digits; digit-- > 0;) text += short_alphabet[(incarnation >> (6 * digit)) & 63U];
  }
  return text;
}

/// Returns the usual text of a short list; an empty one if it is invalid.
std::string expand_list(std::string_view text) {
  chain_list list((text.size() - 1) / short_digits);
  for (std::size_t i = 0; i < list.size() * short_digits; ++i)
    list[i / short_digits] = (list[i / short_digits] << 6U) | (short_alphabet.find(text[i + 1]) & 63U);
  return short_text(list) == text ? to_string(chain_tag{list}) : "";
}

}  // namespace

std::string_view tag_of(const membership::member& who, std::string_view key) {
  const auto found = who.tags.find(std::string{key});
  return found == who.tags.end() ? std::string_view{} : std::string_view{found->second};
}

std::string to_string(const replica_tag& tag) {
  return to_string(tag.at) + ' ' + hex(tag.incarnation) + (tag.uses_leases ? " " : " 0") + std::to_string(tag.expect) +
         (tag.keeps_vote && !tag.is_empty ? " " : " 0") + std::to_string(tag.voter_port) +
         (tag.restored == 0 ? "" : ' ' + hex(tag.restored).substr(digits - mark_digits));
}

std::string to_string(const chain_tag& tag) {
  if (tag.waits) return std::string{waits_text};
  if (tag.genesis != 0) return std::string{genesis_mark} + hex(tag.genesis);
  std::string text;
  for (const std::uint64_t incarnation : tag.list) {
    if (!text.empty()) text += ',';
    text += hex(incarnation);
  }
  return text;
}

std::optional<replica_tag> parse_replica_tag(std::string_view text) {
  const auto at = parse_endpoint(next_part(text, ' '));
  const auto incarnation = parse_incarnation(next_part(text, ' '));
  const bool uses_leases = !text.starts_with('0');
  const auto expect = parse_number<std::size_t>(next_part(text, ' '), 10);
  const bool keeps_vote = !text.starts_with('0') || text == "0";
  const std::string_view port = text.substr(0, text.find(' '));
  const auto voter_port = parse_number<std::uint16_t>(port, 10);
  const auto restored = port == text ? std::optional{std::uint32_t{0}} : parse_mark(text.substr(port.size() + 1));
  if (!at || at->is_none() || at->is_any() || !incarnation || !expect || !voter_port || !restored) return std::nullopt;
  if (*expect == 0 || *expect > node_config::expect_max || (*expect == 1) != (*voter_port == 0)) return std::nullopt;
  const bool is_empty = port == "00";
  return replica_tag{*at, *incarnation, *expect, *voter_port, uses_leases, keeps_vote || is_empty, *restored, is_empty};
}

std::optional<chain_tag> parse_chain_tag(std::string_view text) {
  if (text.starts_with(short_list_mark)) return parse_chain_tag(expand_list(text));
  chain_tag tag;
  tag.waits = text == waits_text;
  if (tag.waits) return tag;
  if (text.starts_with(genesis_mark)) {
    const auto genesis = parse_incarnation(text.substr(genesis_mark.size()));
    if (!genesis) return std::nullopt;
    tag.genesis = *genesis;
    return tag;
  }
  if (text.size() % (digits + 1) != digits || text.size() / (digits + 1) >= node_config::expect_max)
    return std::nullopt;
  while (!text.empty()) {
    const auto incarnation = parse_incarnation(next_part(text, ','));
    if (!incarnation || std::find(tag.list.begin(), tag.list.end(), *incarnation) != tag.list.end())
      return std::nullopt;
    tag.list.push_back(*incarnation);
  }
  if (tag.list.size() < 2) return std::nullopt;
  return tag;
}

void shorten_chain_tag(membership::tag_map& tags, std::string_view key) {
  const auto found = tags.find(std::string{key});
  if (found == tags.end() || membership::size_of(tags) <= membership::tags_size_max) return;
  if (const auto tag = parse_chain_tag(found->second); tag && !tag->list.empty()) found->second = short_text(tag->list);
}

std::size_t chain_tags_size_max(std::size_t expect) noexcept {
  if (expect == 0) return 0;
  const std::size_t entry = 2;  // counted for each tag in addition to its key and value
  // No address is so long that the zeros of `uses_leases` and `keeps_vote`, and a mark, do not fit, too.
  const std::size_t replica = node_config::replica_tag.size() + entry + endpoint_size_max + 1 + digits + 2 + 6;
  if (expect == 1) return replica;
  return replica + node_config::chain_tag.size() + entry +
         std::max(expect * (digits + 1) - 1, genesis_mark.size() + digits);
}

}  // namespace artillery::detail

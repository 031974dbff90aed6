#include "discovery/mdns/dns_sd.hpp"

#include <algorithm>
#include <set>

#include "base/random.hpp"

namespace artillery::discovery {
namespace {

constexpr std::size_t string_max = 255;
constexpr std::size_t id_digits = 32;
constexpr std::size_t mark_digits = 2 * id_digits + 2 + 8;

std::string hex(std::uint64_t value, int digits) {
  std::string text;
  for (int i = digits; i-- > 0;) text += "0123456789abcdef"[value >> (4 * i) & 15U];
  return text;
}

std::optional<std::uint32_t> parse_hex(std::string_view text) noexcept {
  std::uint32_t value = 0;
  for (const char c : text) {
    const auto digit = std::string_view{"0123456789abcdef"}.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    value = value << 4U | static_cast<std::uint32_t>(digit);
  }
  return value;
}

std::string lower(std::string_view text) {
  std::string result{text};
  for (char& c : result)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return result;
}

node_id id_of(std::string_view kind, std::string_view name) noexcept {
  const std::uint64_t high = detail::hash_name(name);
  return {high, detail::mix64(high ^ detail::hash_name(kind)) | 1U};
}

/// The label of a type such as "http". A type of 63 characters has no room for the underscore.
std::string label_of(std::string_view type) {
  std::string label = type.size() < dns_name::label_max ? "_" : "";
  return label += type;
}

/// Parses a type in the format of DNS-SD: `_http._tcp` or `_printer._sub._http._tcp`, perhaps with `.local` and a
/// final dot.
std::optional<sd_type> parse_sd_type(std::string_view type) {
  constexpr std::string_view domain = ".local";
  if (type.ends_with('.')) type.remove_suffix(1);
  if (lower(type).ends_with(domain)) type.remove_suffix(domain.size());
  auto name = dns_name::parse(type);
  if (!type.starts_with('_') || !name || !name->append("local")) return std::nullopt;
  auto labels = name->labels();
  const bool has_subtype = labels.size() == 5 && lower(labels[1]) == "_sub";
  if (labels.size() != 3 && !has_subtype) return std::nullopt;
  const std::string protocol = lower(labels[labels.size() - 2]);
  if (protocol != "_tcp" && protocol != "_udp") return std::nullopt;
  if (!has_subtype) return sd_type{std::move(*name), {}};
  return sd_type{name->parent().parent(), std::move(*name)};
}

sd_type with_protocol(std::string_view type, std::string_view protocol) {
  return {dns_name::of({label_of(type), protocol, "local"}).value_or(dns_name{}), {}};
}

std::string printable(std::string_view name) {
  std::string text{name};
  for (char& c : text)
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  return text;
}

/// The type of a service that does not name it itself, such as "http".
std::string short_type(const dns_name& type) {
  std::string label{type.first()};
  if (label.starts_with('_') && label.size() > 1) label.erase(0, 1);
  return validate_type(label).empty() ? label : std::string{};
}

std::optional<sd_mark> parse_mark(std::string_view value) {
  if (value.size() < mark_digits) return std::nullopt;
  const auto node = parse_node_id(value.substr(0, id_digits));
  const auto instance = parse_node_id(value.substr(id_digits, id_digits));
  const auto load = parse_hex(value.substr(2 * id_digits, 2));
  const auto cluster = parse_hex(value.substr(2 * id_digits + 2, 8));
  if (!node || !instance || instance->is_none() || !load || !cluster) return std::nullopt;
  sd_mark mark{*node, *instance, static_cast<std::uint8_t>(*load), *cluster, {}, {}};
  std::string_view rest = value.substr(mark_digits);
  // Later versions can append fields.
  for (std::string* field : {&mark.protocol, &mark.type}) {
    if (!rest.starts_with(',')) break;
    rest.remove_prefix(1);
    *field = rest.substr(0, rest.find(','));
    rest.remove_prefix(field->size());
  }
  if (!mark.type.empty() && !validate_type(mark.type).empty()) return std::nullopt;
  if (mark.protocol.size() > service::protocol_max || !validate_type(mark.protocol).empty()) return std::nullopt;
  return mark;
}

}  // namespace

const dns_name& sd_listing() {
  static const dns_name name = dns_name::of({"_services", "_dns-sd", "_udp", "local"}).value_or(dns_name{});
  return name;
}

std::vector<sd_type> sd_types(std::string_view type) {
  if (auto exact = parse_sd_type(type)) return {std::move(*exact)};
  return {with_protocol(type, "_tcp"), with_protocol(type, "_udp")};
}

sd_type sd_type_of(const service& what) {
  if (auto exact = parse_sd_type(what.type)) return *exact;
  return with_protocol(what.type, what.protocol == "udp" ? "_udp" : "_tcp");
}

std::uint32_t sd_cluster(std::string_view name) noexcept {
  return static_cast<std::uint32_t>(detail::hash_name(name) >> 32U) | 1U;
}

dns_txt to_txt(const service& what, const node_id& node, std::uint32_t cluster) {
  dns_txt txt;
  for (const txt_entry& entry : what.txt) {
    std::string text = entry.key + '=' + entry.value;
    if (text.size() <= string_max) {
      txt.strings.push_back(std::move(text));
      continue;
    }
    // Others ignore strings without a key (RFC 6763, section 6.4). A service has room for only one entry of this size.
    for (std::size_t at = 0; at < text.size(); at += string_max - 1)
      txt.strings.push_back('=' + text.substr(at, string_max - 1));
  }
  std::string mark = std::string{sd_mark::key} + '=' + to_string(node) + to_string(what.instance) + hex(what.load, 2) +
                     hex(cluster, 8) + ',' + what.protocol;
  if (short_type(sd_type_of(what).type) != what.type) mark += ',' + what.type;
  txt.strings.push_back(std::move(mark));
  return txt;
}

sd_attributes from_txt(const dns_txt& txt) {
  sd_attributes all;
  std::string long_entry;
  std::set<std::string> keys;
  const auto add = [&all, &keys](std::string_view text) {
    const std::size_t end = std::min(text.find('='), text.size());
    const std::string_view key = text.substr(0, end);
    const std::string_view value = text.substr(std::min(end + 1, text.size()));
    const bool is_allowed = std::all_of(key.begin(), key.end(), [](char c) { return c >= 0x20 && c < 0x7f; });
    if (key.empty() || !is_allowed) return;
    if (key == sd_mark::key && !all.mark) all.mark = parse_mark(value);
    if (key == sd_mark::key && all.mark) return;
    // Only the first entry of a key counts, and case does not matter (RFC 6763, section 6.4).
    if (keys.insert(lower(key)).second) all.entries.push_back({std::string{key}, std::string{value}});
  };
  for (const std::string& text : txt.strings) {
    if (text.starts_with('='))
      long_entry += text.substr(1);
    else
      add(text);
  }
  if (all.mark) add(long_entry);
  return all;
}

sd_service describe(const dns_name& instance, const dns_name& host, const dns_txt& txt) {
  dns_name type = instance.parent();
  std::string name{instance.first()};
  // Some programs write a name with dots as several labels.
  for (; type.labels().size() > 3; type = type.parent()) name.append(".").append(type.first());
  sd_attributes attributes = from_txt(txt);
  sd_service found;
  found.what.name = printable(with_suffix(name, {}));
  found.what.type = short_type(type);
  found.what.txt = std::move(attributes.entries);
  if (attributes.mark) {
    const sd_mark& mark = *attributes.mark;
    found.what.protocol = mark.protocol;
    found.what.instance = mark.instance;
    found.what.load = mark.load;
    if (!mark.type.empty()) found.what.type = mark.type;
    found.node = mark.node;
    found.cluster = mark.cluster;
    return found;
  }
  found.what.protocol = lower(type.parent().first());
  if (found.what.protocol.starts_with('_')) found.what.protocol.erase(0, 1);
  found.what.instance = id_of("mdns service", lower(instance.wire()));
  found.node = id_of("mdns host", lower(host.wire()));
  return found;
}

node_id instance_as(const node_id& instance, std::string_view type) noexcept {
  const std::uint64_t kind = detail::hash_name(type);
  return {detail::mix64(instance.high ^ kind), detail::mix64(instance.low ^ kind) | 1U};
}

std::string with_suffix(std::string_view name, std::string_view suffix) {
  if (name.size() + suffix.size() > dns_name::label_max) {
    name = name.substr(0, dns_name::label_max - suffix.size());
    const auto continues = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80; };
    std::size_t start = name.size();
    while (start > 0 && continues(name[start - 1])) --start;
    // `start` is behind the first byte of the last character. It is removed, since it may be cut.
    if (start > 0 && static_cast<unsigned char>(name[start - 1]) >= 0x80) name = name.substr(0, start - 1);
  }
  return std::string{name} += suffix;
}

}  // namespace artillery::discovery

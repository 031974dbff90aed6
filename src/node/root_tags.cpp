#include "node/root_tags.hpp"

#include <array>
#include <charconv>
#include <string>
#include <utility>

#include "artillery/node/types.hpp"

namespace artillery::detail {

namespace {

/// The name with one chain, and that with many.
constexpr std::array<std::pair<std::string_view, std::string_view>, 2> root_tag_names{
    {{node_config::replica_tag, root_replica_tag}, {node_config::chain_tag, root_chain_tag}}};

void rename_tag(membership::tag_map& tags, std::string_view from, std::string_view to) {
  if (auto found = tags.extract(std::string{from})) tags.insert_or_assign(std::string{to}, std::move(found.mapped()));
}

}  // namespace

bool is_root_tag(std::string_view name) noexcept {
  return name == node_config::chains_tag || name == root_tag_names[0].second || name == root_tag_names[1].second;
}

void publish_as_root(membership::tag_map& own, std::size_t chains, std::string_view rest) {
  for (const auto& [usual, of_root] : root_tag_names) rename_tag(own, usual, of_root);
  own.insert_or_assign(std::string{node_config::chains_tag}, std::to_string(chains) + ' ' + std::string{rest});
}

void read_root_tags(std::vector<membership::member>& members, std::size_t chains) {
  const std::string start = std::to_string(chains) + ' ';
  for (membership::member& each : members) {
    const auto tag = each.tags.find(std::string{node_config::chains_tag});
    const bool is_alike = tag != each.tags.end() && tag->second.starts_with(start);
    for (const auto& [usual, of_root] : root_tag_names) {
      if (is_alike) rename_tag(each.tags, of_root, usual);
      if (!is_alike) rename_tag(each.tags, usual, of_root);
    }
  }
}

std::uint64_t table_in_tag(std::string_view rest) noexcept {
  rest.remove_prefix(rest.find(' ') + 1);  // the port
  std::uint64_t table = 0;
  return std::from_chars(rest.data(), rest.data() + rest.size(), table).ec == std::errc{} ? table : 0;
}

}  // namespace artillery::detail

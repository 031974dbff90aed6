#include "admin/requests/member_lookup.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "admin/requests/request_fields.hpp"
#include "admin/text/printable.hpp"

namespace artillery::admin {

using artillery::node_id;
using artillery::membership::member;

namespace {

/// Number of members that an error lists.
constexpr std::size_t listed_max = 16;

std::string listed(const std::vector<member>& members) {
  std::string text;
  for (std::size_t i = 0; i < members.size() && i < listed_max; ++i) text += (i == 0 ? "" : ", ") + shown(members[i]);
  const bool is_all = members.size() <= listed_max;
  return is_all ? text : text + " and " + std::to_string(members.size() - listed_max) + " more";
}

bool is_gone(const member& one) noexcept {
  using artillery::membership::member_state;
  return one.state == member_state::failed || one.state == member_state::left;
}

/// Returns the members with this name or id, otherwise those whose ids start with the text.
std::vector<member> matches(const std::string& text, const std::vector<member>& members) {
  std::vector<member> found;
  for (const member& one : members) {
    if (one.name == text || artillery::to_string(one.id) == text) found.push_back(one);
  }
  if (!found.empty()) return found;
  for (const member& one : members) {
    if (abbreviates(text, one.id)) found.push_back(one);
  }
  return found;
}

std::vector<member> gone(std::vector<member> members) {
  std::erase_if(members, [](const member& one) { return !is_gone(one); });
  return members;
}

/// Returns the id of the only member in `found`, which are those of `members` that `text` means.
node_id only_one(const std::vector<member>& found, const std::string& text, const std::vector<member>& members) {
  if (found.size() == 1) return found.front().id;
  if (!found.empty()) {
    const std::vector<member> former = gone(found);
    throw bad_field{"there is more than one member '" + text + "': " + listed(found) + ". Give the id" +
                    (former.empty() ? "" : ". No longer present: " + listed(former))};
  }
  if (const auto id = artillery::parse_node_id(text)) return *id;
  throw bad_field{"there is no member '" + text + "'; the members are: " + listed(members)};
}

}  // namespace

std::string shown(const member& who) {
  const std::string name = who.name.empty() ? "a voter that is gone" : printable(who.name);
  return name + " (" + artillery::to_short_string(who.id) + ")";
}

bool abbreviates(const std::string& text, const node_id& id) {
  return text.size() >= 4 && artillery::to_string(id).starts_with(text);
}

node_id node_called(const std::string& text, const std::vector<member>& members) {
  return only_one(matches(text, members), text, members);
}

node_id gone_node_called(const std::string& text, const std::vector<member>& members) {
  std::vector<member> found = matches(text, members);
  if (std::any_of(found.begin(), found.end(), is_gone)) found = gone(std::move(found));
  return only_one(found, text, members);
}

node_id present_node_called(const std::string& text, const std::vector<member>& members) {
  std::vector<member> found = matches(text, members);
  if (!std::all_of(found.begin(), found.end(), is_gone)) found = present(std::move(found));
  return only_one(found, text, members);
}

std::vector<member> with_voters(std::vector<member> members, const std::optional<artillery::replication::view>& chain) {
  if (!chain) return members;
  for (const artillery::replication::member& each : chain->voters) {
    const bool is_known =
        std::any_of(members.begin(), members.end(), [&](const member& one) { return one.id == each.id.node; });
    if (is_known) continue;
    member& forgotten = members.emplace_back();
    forgotten.id = each.id.node;
    forgotten.state = artillery::membership::member_state::failed;
  }
  return members;
}

std::vector<member> present(std::vector<member> members) {
  std::erase_if(members, is_gone);
  return members;
}

}  // namespace artillery::admin

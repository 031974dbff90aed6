#include "node/procedures/key_changes.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "artillery/node/types.hpp"

namespace artillery {
namespace {

using membership::member;
using membership::member_state;
using cause = cut_off_member::cause;

bool is_down(const member& one) noexcept {
  return one.state == member_state::failed;
}

/// Whether a member that is down runs again as another node, since it has no directory. Then it has the same name.
bool has_returned(const member& one, const std::vector<member>& members) {
  return is_down(one) && std::any_of(members.begin(), members.end(), [&](const member& other) {
           return !is_down(other) && needs_keys(other) && other.name == one.name;
         });
}

std::string explain(const cut_off_member& one) {
  const std::string name = "\n- " + one.who.name + " (" + to_short_string(one.who.id) + ")";
  const std::string key = key_id_text(one.key);
  const bool down = is_down(one.who);
  const std::string forget = down ? ", or call `async_forget` if it will not return" : "";
  switch (one.why) {
    case cause::keys_unknown: return name + " does not say which keys it has";
    case cause::lacks_key:
      return name + (down ? " is down, and" : "") + " does not have the key " + key + ": " +
             (down ? "start it, and install" : "install") + " the key there" + forget;
    case cause::uses_key: break;
  }
  return name + (down ? " is down, and used the key " : " still uses the key ") + key + ": " +
         (down ? "start it, so that it follows the others" : "wait until it follows the others") + forget;
}

std::string explain(const std::vector<cut_off_member>& members) {
  std::string text = "this would cut off members, so nothing was changed:";
  for (const cut_off_member& one : members) text += explain(one);
  return text + "\nTo do it all the same, pass `key_change::forced`";
}

/// `problem_of` returns why a member would be cut off, and by which key.
template <class Problem>
std::vector<cut_off_member> cut_off(const std::vector<member>& members, const node_id& self, Problem problem_of) {
  std::vector<cut_off_member> all;
  for (const member& one : members) {
    if (one.id == self || one.state == member_state::left || has_returned(one, members)) continue;
    if (const std::optional<std::pair<cause, std::uint8_t>> problem = problem_of(one))
      all.push_back({one, problem->first, problem->second});
  }
  return all;
}

std::optional<std::pair<cause, std::uint8_t>> problem_of_use(const member& one, std::uint8_t next) {
  const auto keys = keys_of(one);
  if (!keys) return std::pair{cause::keys_unknown, next};
  return keys->has(next) ? std::nullopt : std::optional{std::pair{cause::lacks_key, next}};
}

}  // namespace

bool needs_keys(const member& who) {
  if (who.state == member_state::left) return false;
  return !is_down(who) || who.tags.contains(std::string{node_config::replica_tag});
}

members_cut_off::members_cut_off(std::vector<cut_off_member> members)
    : key_error{explain(members)}, members_{std::move(members)} {}

namespace detail {

std::vector<cut_off_member> cut_off_by_use(const std::vector<member>& members, const node_id& self, std::uint8_t next) {
  return cut_off(members, self, [next](const member& one) { return problem_of_use(one, next); });
}

std::vector<cut_off_member> cut_off_by_retirement(const std::vector<member>& members, const node_id& self,
                                                  std::uint8_t old, std::uint8_t used) {
  return cut_off(members, self, [old, used](const member& one) {
    const auto problem = problem_of_use(one, used);
    return problem || keys_of(one)->choice.id != old ? problem : std::optional{std::pair{cause::uses_key, old}};
  });
}

std::vector<cut_off_member> check_key_change(std::vector<cut_off_member> lost, key_change how) {
  std::vector<cut_off_member> needed = lost;
  std::erase_if(needed, [](const cut_off_member& one) { return !needs_keys(one.who); });
  if (how == key_change::checked && !needed.empty()) throw members_cut_off{std::move(needed)};
  // A member that has the new key changes to it automatically.
  std::erase_if(lost, [](const cut_off_member& one) { return one.why == cause::uses_key; });
  return lost;
}

std::string lockout_warning(const std::vector<cut_off_member>& lost, std::uint8_t used) {
  std::string names;
  for (const cut_off_member& one : lost) {
    names += (names.empty() ? "" : ", ") + one.who.name + " (" + to_short_string(one.who.id) +
             (is_down(one.who) ? ", asleep or failed)" : ")");
  }
  return "retiring the old key locks out these members: " + names + ". To admit one, install the key " +
         key_id_text(used) + " there: artillery key install FILE";
}

key_choice decision_for(std::uint8_t id, key_choice own, const std::vector<member>& members) {
  key_choice newest = own;
  for (const member& one : members) {
    if (const auto published = keys_of(one)) newest = std::max(newest, published->choice);
  }
  return newest.number == 0 || newest.id != id ? key_choice{newest.number + 1, id} : newest;
}

}  // namespace detail
}  // namespace artillery

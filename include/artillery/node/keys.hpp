#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "artillery/detail/enum_names.hpp"
#include "artillery/keys.hpp"
#include "artillery/membership/types.hpp"

namespace artillery {

class node;

/// The keys that a member has, as it publishes them in the tag `node_config::keys_tag`.
struct member_keys {
  key_choice choice;              ///< `id` is the key that the member uses
  std::vector<std::uint8_t> ids;  ///< of all its keys, also that one
  bool is_stored = true;          ///< false: its key file has other keys, with which it would start again

  /// Returns true if the member has the key with this id, in use or not.
  [[nodiscard]] bool has(std::uint8_t id) const noexcept;

  friend bool operator==(const member_keys&, const member_keys&) = default;
};

/// Returns whether a change of keys must not cut off this member. It may if the member has left, or if it is down and
/// has no replica. A change that cuts off the latter logs a warning with its name.
[[nodiscard]] bool needs_keys(const membership::member& who);

/// Whether `node::use_key` and `node::retire_key` may cut off members.
enum class key_change : std::uint8_t {
  checked,  ///< throws `members_cut_off` instead
  forced    ///< changes the keys all the same, for example to lock out a stolen host
};

/// A member that could not take part any more after a change of keys.
struct cut_off_member {
  /// Why the member would be cut off.
  enum class cause : std::uint8_t {
    keys_unknown,  ///< it does not publish which keys it has
    lacks_key,     ///< it does not have the key that all would use
    uses_key       ///< it still uses the key that would be retired
  };

  membership::member who;  ///< as this node lists it
  cause why{};             ///< what to repair at that member
  std::uint8_t key = 0;    ///< id of that key
};

/// A change of keys would cut off members, so nothing was changed. `what()` names them, and says what to do.
class members_cut_off : public key_error {
public:
  /// Composes the text of `what()` from the members and their causes.
  explicit members_cut_off(std::vector<cut_off_member> members);
  /// Returns the members that `what()` names.
  [[nodiscard]] const std::vector<cut_off_member>& members() const noexcept { return members_; }

private:
  std::vector<cut_off_member> members_;
};

/// Returns the keys of a member. Returns no value if it publishes none: it has no keys, or is no `node`.
[[nodiscard]] std::optional<member_keys> keys_of(const membership::member& who);

/// Deprecated form of `node::use_key`.
void use_key(node& at, std::uint8_t id, key_change how = key_change::checked);
/// Deprecated form of `node::retire_key`.
void retire_key(node& at, std::uint8_t id, key_change how = key_change::checked);

/// Deprecated form of `force_options::ignore_other_keys`. It applies to the next `node::async_force_chain`, or restart
/// of the chain. Any thread.
void disregard_other_keys(node& at);

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(
    detail::enumerator_of<key_change, cut_off_member::cause> value) noexcept {
  return value.name;
}

}  // namespace artillery

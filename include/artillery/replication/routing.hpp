#pragma once

#include <cstdint>
#include <string_view>

#include "artillery/detail/enum_names.hpp"
#include "artillery/node_id.hpp"

namespace artillery::replication {

/// Selects the replica that answers a read.
class routing {
public:
  /// Which function made a `routing`.
  enum class kind : std::uint8_t {
    any,          ///< `routing::any`
    round_robin,  ///< `routing::round_robin`
    replica,      ///< `routing::to`
    nearest,      ///< `routing::nearest`
    tagged        ///< `routing::tagged`
  };

  constexpr routing() noexcept = default;
  /// Lets the client choose. It reads at one replica at a time, avoids slow ones, and uses several if that is faster.
  [[nodiscard]] static constexpr routing any() noexcept { return {kind::any, {}}; }
  /// Selects each replica in turn.
  [[nodiscard]] static constexpr routing round_robin() noexcept { return {kind::round_robin, {}}; }
  /// Selects one particular replica. If this replica does not answer, the read fails with `errc::timed_out`. No other
  /// replica is asked.
  [[nodiscard]] static constexpr routing to(const node_id& node) noexcept { return {kind::replica, node}; }
  /// Selects the replica with the shortest round trip. The client measures it once a second while it routes this way.
  [[nodiscard]] static constexpr routing nearest() noexcept { return {kind::nearest, {}}; }
  /// Selects the nearest replica that has this tag, such as `tagged("zone", "a")`. If no such replica can be reached,
  /// selects the nearest of all. See `replica_config::tags`; the replica of a node has the node's tags.
  [[nodiscard]] static constexpr routing tagged(std::string_view name, std::string_view value) noexcept {
    // FNV-1a. The hash is part of the wire format.
    constexpr std::uint64_t prime = 0x100'0000'01b3;
    routing result{kind::tagged, {}};
    result.tag_ = 0xcbf2'9ce4'8422'2325;
    for (const char each : name) result.tag_ = (result.tag_ ^ static_cast<unsigned char>(each)) * prime;
    result.tag_ = (result.tag_ ^ name.size()) * prime;
    for (const char each : value) result.tag_ = (result.tag_ ^ static_cast<unsigned char>(each)) * prime;
    return result;
  }

  /// Returns which function made this value. The default is `kind::any`.
  [[nodiscard]] constexpr kind what() const noexcept { return kind_; }
  /// Returns the argument of `to`; none for the other kinds.
  [[nodiscard]] constexpr const node_id& node() const noexcept { return node_; }
  /// Returns the hash of the tag's name and value.
  [[nodiscard]] constexpr std::uint64_t tag() const noexcept { return tag_; }

private:
  constexpr routing(kind what, const node_id& node) noexcept : kind_{what}, node_{node} {}

  kind kind_ = kind::any;
  node_id node_;
  std::uint64_t tag_ = 0;
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<routing::kind> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication

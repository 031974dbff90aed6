#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/discovery/types.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "discovery/service_table.hpp"

namespace artillery::discovery {

/// Decides how this node looks for one good service until a deadline. First it asks the two known services with the
/// lowest load. If neither answers, it asks everyone, first on its own links and then behind more and more relays.
class seeker {
public:
  static constexpr std::size_t seeks_max = 64;
  /// Services of this protocol come from DNS. Their txt entry `weight_key` has the weight of an SRV record.
  static constexpr std::string_view weighted_protocol = "dns";
  static constexpr std::string_view weight_key = "weight";

  explicit seeker(detail::random random) : random_{random} {}

  /// Returns false if `seeks_max` seeks are active already.
  bool seek(std::uint64_t request, std::string_view type, time_point deadline, const service_table& known,
            time_point now);
  bool stop(std::uint64_t request);

  /// Call this when a link came up: all seeks ask everyone again.
  void restart(time_point now);

  struct step {
    enum class act : std::uint8_t {
      ask_one,       ///< ask `candidate` whether it is alive, and for its load
      ask_everyone,  ///< ask for the type, as far as `hop_limit` reaches
      widen,         ///< no known service has answered, so ask the other providers, too
      end            ///< the seek is over, with `found` or without a result
    };
    act what{};
    std::uint64_t request = 0;
    std::string type = {};
    service_key candidate = {};
    std::uint8_t hop_limit = 0;
    std::optional<service> found = {};
  };
  /// Returns what to do at `now`, if anything. Call it until it returns nothing.
  [[nodiscard]] std::optional<step> due(time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// Call this for each announcement and answer that was accepted. `wait` is the time that less loaded services still
  /// have to answer a question to everyone: 0 for an answer, which its sender has delayed by its load.
  void heard(const known_service& who, duration wait, time_point now);
  /// Call this if a service is no longer known.
  void lost(const service_key& who, time_point now);
  /// Call this if another provider has found a service that is not known on the links. Services there still have `wait`
  /// to answer. Of those that other providers find within that time, the one with the lowest load counts, and one with
  /// `has_expired` (its announcements on the links have ended) only if there is no other. Among equal ones, the choice
  /// is random, in proportion to their weights.
  void found_elsewhere(const service& what, bool has_expired, duration wait, time_point now);

  void add_to(detail::state_hash& hash, time_point now) const;

private:
  struct candidate {
    service_key key;
    std::uint8_t load = 0;
  };
  /// Service that only other providers know. Nothing shows that it is alive.
  struct unconfirmed {
    service what;
    bool has_expired = false;
    std::uint64_t weights = 1;  ///< sum over the services that were as good
    time_point counts_from;     ///< the seek ends with it then, unless a service on the links answers
  };
  /// Service that announced itself by chance while everyone was asked.
  struct announced {
    service_key key;
    service what;
    time_point counts_from;  ///< the seek ends with it then, unless a service answers
  };
  struct active {
    std::uint64_t request = 0;
    std::string type;
    time_point deadline;
    time_point next;
    std::vector<candidate> to_ask;   ///< known services, the best one last
    std::vector<service_key> asked;  ///< those of them that have been asked
    bool asks_everyone = false;
    std::uint8_t ring = 0;
    std::optional<candidate> best;  ///< has answered, but the other candidate may be better
    std::optional<service> found;   ///< the result, or the data of `best`
    std::optional<announced> by_chance;
    std::optional<unconfirmed> elsewhere;  ///< does not count if there is one in `by_chance`
    bool is_over = false;

    void end_with(const service& what, time_point now) {
      found = what;
      is_over = true;
      next = now;
    }
    /// Returns when the seek ends with a service that has not answered, if there is one.
    [[nodiscard]] std::optional<time_point> ends_unanswered() const noexcept {
      if (by_chance) return std::min(by_chance->counts_from, deadline);
      if (elsewhere) return std::min(elsewhere->counts_from, deadline);
      return std::nullopt;
    }
    [[nodiscard]] bool waits_for(const service_key& who) const noexcept {
      return std::find(asked.begin(), asked.end(), who) != asked.end();
    }
  };

  [[nodiscard]] std::vector<candidate> least_loaded(std::string_view type, const service_table& known, time_point now);
  [[nodiscard]] bool is_asked(const service_key& who, time_point now) const noexcept;
  void answered(active& s, const known_service& by, time_point now);
  [[nodiscard]] std::optional<step> advance(active& s, time_point now);

  detail::random random_;
  std::vector<active> seeks_;
};

}  // namespace artillery::discovery

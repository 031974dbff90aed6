#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "discovery/interface.hpp"
#include "discovery/message.hpp"
#include "discovery/rate_limit.hpp"
#include "discovery/service_table.hpp"

namespace artillery::discovery {

/// Largest hop limit: the number of relays that a frame can pass. Nodes send it in all frames that concern everyone, so
/// that relays need no configuration at other nodes.
inline constexpr std::uint8_t hop_limit_max = 8;

/// Decides which frames of other nodes this node forwards from one of its links to the others
/// (docs/internals/discovery.md, "Relays"). Answers return by the way of their question.
class relay {
public:
  static constexpr std::size_t seen_max = 1024;
  static constexpr std::size_t waiting_max = 128;
  static constexpr std::size_t questions_max = 512;
  static constexpr std::size_t reached_max = 64;  ///< links that a frame has reached

  /// One source can use half of the total, so that others are forwarded, too.
  static constexpr source_limit::rates rates{25, 25, 50};

  explicit relay(detail::random random) : delays_{random.fork("delays")}, limit_{rates, random.fork("limit").next()} {}

  struct forwarded {
    enum class target : std::uint8_t {
      host,        ///< `at`
      link,        ///< everyone on the link of `at`
      other_links  ///< everyone on the links that the frame has not reached yet
    };
    target to{};
    connection at;
    std::vector<connection> reached;  ///< from where the frame arrived so far
    frame what;                       ///< the caller sets the answer port
    std::size_t size = 0;             ///< as received; the frame is padded to this size

    [[nodiscard]] bool goes_to(const interface& link) const noexcept;
  };

  /// Returns true if there are two links among these interfaces to forward frames between.
  [[nodiscard]] static bool connects(const std::vector<interface>& usable) noexcept;

  /// Processes a frame of another node. `from` is the address that receives answers. `sought` is the service that a
  /// question is for, if it is for one that is known here.
  void receive(const frame& what, const connection& from, std::size_t size, const known_service* sought,
               time_point now);
  /// Returns the next frame to send at `now`, if any. Call it until it returns nothing.
  [[nodiscard]] std::optional<forwarded> due(time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// Returns how many bytes may still be sent in answer to a question that was forwarded, or null. This node's own
  /// answers count, too.
  [[nodiscard]] std::size_t* budget_of(std::uint64_t query) noexcept;

  /// Number of frames that were not forwarded because of a limit.
  [[nodiscard]] std::uint64_t limited() const noexcept { return limited_; }

  void add_to(detail::state_hash& hash, time_point now) const;

private:
  /// Identifies a frame. All copies of it are equal in this.
  struct name {
    node_id node;
    position at;

    friend bool operator==(const name&, const name&) = default;
  };
  struct waiting {
    time_point due;
    name which;
    forwarded what;
  };
  /// A question that was forwarded, and who waits for its answers.
  struct question_row {
    std::uint64_t query = 0;
    connection asker;
    std::size_t budget = 0;  ///< number of bytes that may still be sent to the asker
    bool first_wins = false;
    time_point until;
  };

  [[nodiscard]] bool is_copy(const frame& what, const connection& from);
  bool forward(forwarded what, const connection& from, duration delay, time_point now);
  void expect_answers(const frame& asked, const connection& from, std::size_t size, time_point now);
  void return_answer(const frame& what, const connection& from, std::size_t size, time_point now);

  detail::random delays_;
  source_limit limit_;
  std::deque<name> seen_;
  std::vector<waiting> waiting_;
  std::deque<question_row> questions_;
  std::uint64_t limited_ = 0;
};

}  // namespace artillery::discovery

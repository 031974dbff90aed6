#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/membership/types.hpp"
#include "base/state_hash.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// Number of other members' queries that wait for this node's application at a time. Further ones are not delivered to
/// it.
inline constexpr std::size_t queries_heard_max = 64;

/// A query of this node that has not ended.
struct open_query {
  std::uint64_t call = 0;    ///< the caller's number for it
  std::uint64_t number = 0;  ///< number of the event that contains the query, or of the direct query
  time_point deadline;
  std::uint64_t asked = 0;
  std::vector<node_id> heard;
  std::vector<node_id> answered;
  // of a direct query
  std::vector<node_id> receivers = {};
  std::string topic = {};
  bytes payload = {};
  std::uint64_t lamport = 0;
  std::optional<time_point> say_at = {};  ///< when to send it again; none: all receivers have confirmed it
  std::uint32_t said = 0;
};

/// Another member's query that was delivered to the application here. Replies to it are repeated until a receipt
/// arrives.
struct heard_query {
  node_id asker;
  std::uint64_t boot = 0;
  std::uint64_t number = 0;
  time_point deadline;
  std::optional<bytes> answer;
  std::optional<time_point> say_at;  ///< when to send the reply; none: its receipt has arrived
};

/// Progress of an own query, for its caller.
struct query_news {
  std::uint64_t call = 0;
  query_progress what;
};

/// Queries: this node's own, and those of other members that wait for the application's answer.
class queries {
public:
  // --- own ---
  void ask(open_query what);
  [[nodiscard]] std::size_t open() const noexcept { return open_.size(); }
  [[nodiscard]] std::vector<open_query>& open_ones() noexcept { return open_; }
  /// Counts a member that has received the query (`payload` is null) or answers it. The query ends when all members
  /// that were asked have answered.
  void take(std::uint64_t number, const node_id& from, const bytes* payload);
  /// Drops a query whose caller needs no more answers.
  void drop(std::uint64_t call) {
    std::erase_if(open_, [call](const open_query& q) { return q.call == call; });
  }
  void end_all();
  [[nodiscard]] std::vector<query_news> take_news() { return std::exchange(news_, {}); }

  // --- others' ---
  /// Adds a query. Returns false if too many wait.
  bool add(heard_query what);
  [[nodiscard]] heard_query* find(const node_id& asker, std::uint64_t number) noexcept;
  void forget(const node_id& asker, std::uint64_t number);
  [[nodiscard]] std::vector<heard_query>& heard() noexcept { return heard_; }
  [[nodiscard]] std::size_t heard_count() const noexcept { return heard_.size(); }

  /// Ends own queries whose time is over, and drops those of others.
  void expire(time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  template <class Visit>
  void for_each_timer(Visit visit) {
    for (open_query& q : open_) {
      visit(q.deadline);
      if (q.say_at) visit(*q.say_at);
    }
    for (heard_query& q : heard_) {
      visit(q.deadline);
      if (q.say_at) visit(*q.say_at);
    }
  }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void end(std::size_t position);

  std::vector<open_query> open_;
  std::vector<heard_query> heard_;
  std::vector<query_news> news_;
};

}  // namespace artillery::membership

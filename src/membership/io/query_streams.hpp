#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/membership/types.hpp"
#include "membership/messaging/queries.hpp"

namespace artillery::membership {

/// Progress of own queries that the application has not fetched yet. A query is kept until its end is fetched, or it is
/// dropped.
///
/// Thread safety: `reserve` from any thread, everything else on the owner's strand.
class query_streams {
public:
  using waiting = detail::completion<void(std::error_code, query_progress)>;

  /// The answers that wait have at most `bytes_max` bytes together, but each query can hold one. Further answers are
  /// dropped, and counted in `query_end::lost`.
  explicit query_streams(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Returns a number for a query, or for an operation that waits for answers.
  [[nodiscard]] std::uint64_t reserve() noexcept { return waiting_.reserve(); }
  [[nodiscard]] std::size_t size() const noexcept { return streams_.size(); }
  void open(std::uint64_t query) { streams_.try_emplace(query); }
  void drop(std::uint64_t query) {
    const auto found = streams_.find(query);
    if (found == streams_.end()) return;
    const stream gone = std::move(found->second);
    streams_.erase(found);
    for (const query_progress& each : gone.ready) bytes_ -= answer_size(each);
    for (const std::uint64_t number : gone.waiting) waiting_.complete(number, errc::invalid_argument, query_end{});
  }

  void push(query_news news) {
    const auto found = streams_.find(news.call);
    if (found == streams_.end()) return;
    if (auto* end = std::get_if<query_end>(&news.what)) end->lost = found->second.lost;
    std::deque<std::uint64_t>& waits = found->second.waiting;
    while (!waits.empty()) {
      const std::uint64_t number = std::exchange(waits.front(), 0);
      waits.pop_front();
      if (!waiting_.complete(number, {}, news.what)) continue;  // cancelled meanwhile
      return finish(found->first, news.what);
    }
    const std::size_t added = answer_size(news.what);
    if (added > 0 && bytes_ + added > bytes_max_ && !found->second.ready.empty()) {
      ++found->second.lost;
      return;
    }
    bytes_ += added;
    found->second.ready.push_back(std::move(news.what));
  }

  void next(std::uint64_t query, std::uint64_t number, waiting what) {
    const auto found = streams_.find(query);
    if (found == streams_.end() || found->second.ready.empty()) {
      waiting_.add(number, std::move(what));  // completes it at once if the list is closed
      if (found == streams_.end()) waiting_.complete(number, errc::invalid_argument, query_end{});
      if (found != streams_.end()) found->second.waiting.push_back(number);
      return;
    }
    const query_progress first = std::move(found->second.ready.front());
    found->second.ready.pop_front();
    bytes_ -= answer_size(first);
    what({}, first);
    finish(query, first);
  }
  void cancel(std::uint64_t number) { waiting_.cancel(number); }
  void close(std::error_code error) {
    waiting_.close(error);
    streams_.clear();
    bytes_ = 0;
  }

private:
  struct stream {
    std::deque<query_progress> ready;
    std::deque<std::uint64_t> waiting;
    std::uint64_t lost = 0;
  };

  [[nodiscard]] static std::size_t answer_size(const query_progress& what) noexcept {
    const auto* one = std::get_if<answer>(&what);
    return one == nullptr ? 0 : one->payload.size();
  }
  void finish(std::uint64_t query, const query_progress& fetched) {
    if (std::holds_alternative<query_end>(fetched)) drop(query);
  }

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::map<std::uint64_t, stream> streams_;
  detail::waiting_list<void(std::error_code, query_progress)> waiting_;
};

}  // namespace artillery::membership

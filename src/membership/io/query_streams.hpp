#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <system_error>
#include <utility>

#include "membership/messaging/reserved_queries.hpp"
#include "membership/notice.hpp"
#include "net/outlet.hpp"

namespace artillery::membership {

/// Progress of own queries that the application has not fetched yet. A query is kept until its end is fetched, or it is
/// dropped. Any thread may call all functions.
class query_streams {
public:
  /// The answers that wait have at most `bytes_max` bytes together, but each query can hold one. Further answers are
  /// dropped, and counted in `query_end::lost`.
  explicit query_streams(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Returns a number for a query.
  [[nodiscard]] std::uint64_t reserve() noexcept { return ++last_number_; }
  /// Returns false if `queries_max` are open. Reserved queries have their own places, and their own bytes.
  [[nodiscard]] bool open(std::uint64_t query, std::string_view topic, std::size_t queries_max) {
    const std::lock_guard guard{mutex_};
    std::erase_if(streams_, [](const auto& each) {
      return each.second->inspect([](const answer_list& list) { return static_cast<bool>(list.ended); });
    });
    const bool is_reserved = is_reserved_topic(topic);
    const byte_count& budget = is_reserved ? reserved_bytes_ : bytes_;
    const auto rivals = std::ranges::count_if(streams_, [&](const auto& each) {
      return each.second->inspect([&](const answer_list& list) { return list.bytes_of_all == budget; });
    });
    if (static_cast<std::size_t>(rivals) >= (is_reserved ? reserved_queries_max : queries_max)) return false;
    streams_.emplace(query, std::make_shared<stream>(answer_list{budget}));
    return true;
  }
  void drop(std::uint64_t query) {
    if (const auto found = find(query)) found->change([](answer_list& list) { list.end(errc::invalid_argument); });
  }

  void push(query_news news) {
    if (const auto found = find(news.call))
      found->change([&](answer_list& list) { list.push(std::move(news.what), bytes_max_); });
  }

  void read(std::uint64_t query, detail::completion<void(std::error_code, query_progress)> done) {
    if (const auto found = find(query)) return found->read(std::move(done));
    std::unique_lock guard{mutex_};
    const std::error_code error = of_unknown_query_;
    guard.unlock();
    done(error, query_end{});
  }

  void close(std::error_code error) {
    std::unique_lock guard{mutex_};
    of_unknown_query_ = error;
    const auto all = std::exchange(streams_, {});
    guard.unlock();
    for (const auto& each : all) each.second->change([error](answer_list& list) { list.end(error); });
  }

private:
  using byte_count = std::shared_ptr<std::atomic<std::size_t>>;

  struct answer_list {
    void push(query_progress what, std::size_t bytes_max) {
      if (ended) return;
      if (auto* last = std::get_if<query_end>(&what)) last->lost = lost;
      const std::size_t added = answer_size(what);
      if (added > 0 && *bytes_of_all + added > bytes_max && !ready.empty()) {
        ++lost;
        return;
      }
      *bytes_of_all += added;
      ready.push_back(std::move(what));
    }
    void end(std::error_code why) {
      ended = why;
      for (const query_progress& each : ready) *bytes_of_all -= answer_size(each);
      ready.clear();
    }

    [[nodiscard]] bool empty() const noexcept { return ready.empty() && !ended; }
    [[nodiscard]] net::taken<query_progress> take() {
      if (ended) return std::pair{ended, query_progress{query_end{}}};
      query_progress first = std::move(ready.front());
      ready.pop_front();
      *bytes_of_all -= answer_size(first);
      if (std::holds_alternative<query_end>(first)) end(errc::invalid_argument);
      return std::pair{std::error_code{}, std::move(first)};
    }

    byte_count bytes_of_all;
    std::deque<query_progress> ready{};
    std::uint64_t lost = 0;
    std::error_code ended{};  // the result of all further reads
  };
  using stream = net::outlet<query_progress, answer_list>;

  [[nodiscard]] static std::size_t answer_size(const query_progress& what) noexcept {
    const auto* one = std::get_if<answer>(&what);
    return one == nullptr ? 0 : one->payload.size();
  }
  [[nodiscard]] std::shared_ptr<stream> find(std::uint64_t query) const {
    const std::lock_guard guard{mutex_};
    const auto found = streams_.find(query);
    return found == streams_.end() ? nullptr : found->second;
  }

  const std::size_t bytes_max_;
  const byte_count bytes_ = std::make_shared<std::atomic<std::size_t>>(0);
  const byte_count reserved_bytes_ = std::make_shared<std::atomic<std::size_t>>(0);
  std::atomic<std::uint64_t> last_number_{0};
  mutable std::mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<stream>> streams_;  // `open` removes those that have ended
  std::error_code of_unknown_query_ = errc::invalid_argument;
};

}  // namespace artillery::membership

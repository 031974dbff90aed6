#include "artillery/chains/watch_all.hpp"

#include <asio/error.hpp>
#include <deque>
#include <mutex>

#include "chains/io/gathering.hpp"
#include "net/outlet.hpp"

namespace artillery::chains {

/// One watch for each chain. Each fetches at most one batch ahead of the user.
class watch_set final : public std::enable_shared_from_this<watch_set> {
public:
  using completion = detail::completion<void(std::error_code, chain_changes)>;

  watch_set(const std::vector<replication::object_handle>& chains, const replication::key_range& range,
            const std::vector<replication::version>& after)
      : executor_{chains.at(0).get_executor()}, batches_{fetched{after}, 1} {
    if (after.size() != chains.size()) return;
    for (std::size_t i = 0; i < chains.size(); ++i) {
      watches_.push_back(chains[i].watch(range, after[i]));
      batches_.change([i](fetched& all) { all.idle.push_back(i); });
    }
  }

  [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return executor_; }

  void next(completion done) {
    const std::lock_guard guard{mutex_};
    if (watches_.empty()) return done(errc::invalid_argument, {});
    std::vector<std::size_t> idle;
    // In one step: otherwise a call could take the last batch in between, and its chain would not be asked again.
    batches_.change([&](fetched& all) {
      idle.swap(all.idle);
      batches_.read(std::move(done));
    });
    for (const std::size_t chain : idle) {
      watches_[chain].async_next(
          [weak = weak_from_this(), chain](std::error_code error, replication::change_batch batch) {
            const auto alive = weak.lock();
            if (alive == nullptr) return;
            alive->batches_.change(
                [&](fetched& all) { all.ready.emplace_back(error, chain_changes{chain, std::move(batch)}); });
          });
    }
  }

  void close() {
    const std::lock_guard guard{mutex_};
    batches_.close(asio::error::operation_aborted);
    watches_.clear();
  }

  [[nodiscard]] std::vector<replication::version> position() const {
    return batches_.inspect([](const fetched& all) { return all.reported; });
  }

private:
  struct fetched {
    [[nodiscard]] bool empty() const noexcept { return ready.empty(); }
    [[nodiscard]] net::taken<chain_changes> take() {
      auto first = std::move(ready.front());
      ready.pop_front();
      if (!first.first) reported[first.second.chain] = first.second.batch.position;
      idle.push_back(first.second.chain);
      return first;
    }

    std::vector<replication::version> reported;
    std::vector<std::size_t> idle{};  // chains whose watch has no call, and no result in `ready`
    std::deque<std::pair<std::error_code, chain_changes>> ready{};
  };

  const asio::any_io_executor executor_;
  net::outlet<chain_changes, fetched> batches_;
  std::mutex mutex_;
  std::vector<replication::watch> watches_;  // guarded by the mutex
};

watch_all::watch_all(const std::vector<replication::object_handle>& chains, const replication::key_range& range,
                     const std::vector<replication::version>& after)
    : set_{std::make_shared<watch_set>(chains, range, after)} {}

watch_all& watch_all::operator=(watch_all&& other) noexcept {
  watch_all moved{std::move(other)};
  std::swap(set_, moved.set_);
  return *this;
}

watch_all::~watch_all() {
  if (set_) set_->close();
}

std::vector<replication::version> watch_all::position() const {
  return set_ ? set_->position() : std::vector<replication::version>{};
}

const asio::any_io_executor& watch_all::get_executor() const noexcept {
  return set_->executor();
}

void watch_all::start_next(const std::shared_ptr<watch_set>& self, watch_set::completion done) {
  self->next(std::move(done));
}

void watch_all::start(std::vector<replication::object_handle> chains, replication::key_range range,
                      detail::completion<void(std::error_code, watch_all)> done) {
  const auto merge = [chains, range](const std::vector<replication::watch>& begun) {
    std::vector<replication::version> positions;
    positions.reserve(begun.size());
    for (const replication::watch& each : begun) positions.push_back(each.position());
    return watch_all{chains, range, positions};
  };
  const auto all = gathering<replication::watch, watch_all>::begin(chains.size(), merge, std::move(done));
  for (std::size_t i = 0; i < chains.size(); ++i) chains[i].async_watch(range, all->part(i));
}

}  // namespace artillery::chains

#include "redis/server/put_gatherer.hpp"

#include <asio/post.hpp>
#include <chrono>

namespace tool::agent {

void put_gatherer::put(artillery::replication::write what, put_done done) {
  if (!gathers(what)) {
    ++under_way_;
    return to_.write(std::move(what), [this, done = std::move(done)](std::error_code error, const auto& /*result*/) {
      --under_way_;
      done(error);
    });
  }
  if (run_.empty()) asio::post(executor_, [this] { send(); });
  run_.add(what.key.text(), what.value.text());
  waiting_.push_back(std::move(done));
  if (run_.is_full()) send();
}

/// Writes to different chains must not wait for each other.
bool put_gatherer::gathers(const artillery::replication::write& what) const noexcept {
  if (under_way_ == 0 || to_.has_many_chains() || what.value.size() > redis::put_run::value_size_max) return false;
  return gathers_again_at_ == artillery::time_point{} || gathers_again_at_ <= artillery::clock::now();
}

void put_gatherer::send() {
  if (run_.empty()) return;
  ++under_way_;
  auto ended = [this, waiting = std::exchange(waiting_, {})](const std::vector<std::error_code>& outcomes,
                                                             bool was_together) {
    --under_way_;
    if (!was_together) gathers_again_at_ = artillery::clock::now() + std::chrono::minutes{1};
    for (std::size_t i = 0; i < waiting.size(); ++i) waiting[i](outcomes[i]);
  };
  redis::write_run(to_, run_, std::move(ended));  // a copy, since `run_` keeps its memory
  run_.clear();
}

}  // namespace tool::agent

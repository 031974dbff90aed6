#include "redis/put_run.hpp"

#include <memory>
#include <span>
#include <utility>

#include "artillery/error.hpp"

namespace tool::redis {
namespace {

using artillery::replication::key_value;

/// Whether the next put may succeed after this error. After others, each put would only wait for its own timeout.
bool concerns_one_put(std::error_code error) noexcept {
  using artillery::errc;
  return error == errc::invalid_argument || error == errc::too_large || error == errc::store_full ||
         error == errc::disk_full;
}

class run_writer : public std::enable_shared_from_this<run_writer> {
public:
  run_writer(service& to, put_run run, run_done done)
      : to_{to}, run_{std::move(run)}, puts_{run_.puts()}, done_{std::move(done)} {
    outcomes_.reserve(puts_.size());
  }

  void go_on() {
    const auto rest = std::span{puts_}.subspan(outcomes_.size());
    if (rest.empty()) return done_(outcomes_, is_together_);
    // A full store refuses most puts. Each refusal would send all others again.
    const bool was_refused = !outcomes_.empty() && outcomes_.back();
    if (is_together_ && rest.size() > 1 && !was_refused) {
      return to_.put_some(rest, [self = shared_from_this()](std::error_code error, std::size_t count) {
        if (error != artillery::errc::unsupported_version) return self->ended(error, count);
        self->is_together_ = false;
        self->go_on();
      });
    }
    to_.write(artillery::replication::write::put(rest.front().key, rest.front().value),
              [self = shared_from_this()](std::error_code error, const auto& /*result*/) { self->ended(error, 1); });
  }

private:
  void ended(std::error_code error, std::size_t count) {
    if (error) count = concerns_one_put(error) ? 1 : puts_.size() - outcomes_.size();
    outcomes_.insert(outcomes_.end(), count, error);
    go_on();
  }

  service& to_;
  put_run run_;
  std::vector<key_value> puts_;
  run_done done_;
  std::vector<std::error_code> outcomes_;
  bool is_together_ = true;
};

}  // namespace

std::vector<key_value> put_run::puts() const {
  std::vector<key_value> all;
  all.reserve(sizes_.size());
  std::size_t offset = 0;
  for (const put_size& each : sizes_) {
    all.push_back(put_at(offset, each));
    offset += each.key + each.value;
  }
  return all;
}

void put_run::add(std::string_view key, std::string_view value) {
  (text_ += key) += value;
  sizes_.push_back({key.size(), value.size()});
}

void put_run::clear() {
  text_.clear();
  sizes_.clear();
  if (text_.capacity() > kept_bytes_max) text_.shrink_to_fit();
}

void write_run(service& to, put_run run, run_done done) {
  std::make_shared<run_writer>(to, std::move(run), std::move(done))->go_on();
}

}  // namespace tool::redis

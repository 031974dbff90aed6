#include "state_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>

namespace peers {

using artillery::time_point;

state_cluster::state_cluster(library of, std::size_t members, const write_shape& initial, const process_site& site)
    : crowd_{of, members + newcomers_max, site.directory},
      patience_{site.interrupt},
      members_{members},
      initial_{initial} {
  start_next();
  for (std::size_t i = 1; i < members; ++i) {
    crowd_.join(start_next());
    require("a join", [&] { return crowd_.at(0).view_size() == i; });
  }
  // memberlist would need several periods of push-pull. A second join brings everything at once.
  for (std::size_t i = 0; of != library::ours && i < members; ++i) {
    if (i > 0) crowd_.join(crowd_.at(i));
    require("a second join", [&] { return complete_since(crowd_.at(i)).has_value(); });
  }
  require("the initial state", [this] { return has_converged(); });
}

peer& state_cluster::start_next() {
  const std::size_t index = versions_.size();
  versions_.push_back(0);
  peer& next = crowd_.at(index);
  crowd_.start(next);
  require("the start of " + next.name(), [&] { return next.ready(); });
  if (initial_.keys == 0) return next;
  const std::string event = write(index, initial_);
  require("the first write of " + next.name(), [&] { return next.heard(event).has_value(); });
  return next;
}

std::string state_cluster::write(std::size_t member, const write_shape& shape) {
  const std::uint64_t seed = ++versions_[member] * crowd_.size() + member;
  crowd_.at(member).tell(std::string{"write "} + shape.prefix + ' ' + std::to_string(shape.keys) + ' ' +
                         std::to_string(shape.value_size) + ' ' + std::to_string(seed));
  return newest_event(member);
}

std::string state_cluster::newest_event(std::size_t member) const {
  return crowd_.at(member).name() + ' ' + std::to_string(versions_[member]);
}

std::optional<time_point> state_cluster::last_arrival(const std::string& event) const {
  time_point last{};
  for (std::size_t i = 0; i < members_; ++i) {
    const auto at = crowd_.at(i).heard(event);
    if (!at) return std::nullopt;
    last = std::max(last, *at);
  }
  return last;
}

std::optional<time_point> state_cluster::complete_since(const peer& reader) const {
  time_point last{};
  for (std::size_t i = 0; i < members_; ++i) {
    if (versions_[i] == 0) continue;
    const auto at = reader.heard(newest_event(i));
    if (!at) return std::nullopt;
    last = std::max(last, *at);
  }
  return last;
}

bool state_cluster::has_converged() const {
  for (std::size_t i = 0; i < members_; ++i) {
    if (crowd_.at(i).view_size() + 1 < members_ || !complete_since(crowd_.at(i))) return false;
  }
  return true;
}

artillery::duration state_cluster::add_newcomer() {
  const peer& newcomer = start_next();
  const time_point began = artillery::clock::now();
  crowd_.join(newcomer);
  require("the state at a newcomer", [&] { return complete_since(newcomer).has_value(); });
  return *complete_since(newcomer) - began;
}

void state_cluster::wait(artillery::duration limit, const std::function<bool()>& done) {
  patience_.wait_until({&crowd_}, limit, done);
}

void state_cluster::require(const std::string& what, const std::function<bool()>& done) {
  if (patience_.wait_until({&crowd_}, std::chrono::minutes{1}, done)) return;
  throw std::runtime_error{std::string{to_string(crowd_.of())} + ": timed out after 60 s, waiting for " + what};
}

}  // namespace peers

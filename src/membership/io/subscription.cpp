#include "artillery/membership/subscription.hpp"

#include <asio/error.hpp>

#include "membership/io/cluster_state.hpp"
#include "membership/io/embedding.hpp"

namespace artillery::membership {

struct subscription::inner {
  std::weak_ptr<cluster::state> owner;
  std::string topic;
  std::shared_ptr<cluster_queue> events;
};

subscription cluster::subscribe(std::string topic) {
  const config& limits = state_->options;
  const auto made = std::make_shared<subscription::inner>(subscription::inner{
      state_, std::move(topic),
      std::make_shared<cluster_queue>(executor_, limits.event_queue_max, limits.event_queue_bytes_max)});
  net::submit(state_, [made](state& of) { of.events.subscribe(made->topic, made->events); });
  return {executor_, made};
}

subscription embedding::ended_subscription(const asio::any_io_executor& executor, std::string topic,
                                           std::error_code why) {
  const auto events = std::make_shared<cluster_queue>(executor, 0, 0);
  events->queue.close(why);
  return {executor, std::make_shared<subscription::inner>(subscription::inner{{}, std::move(topic), events})};
}

subscription::~subscription() {
  if (inner_ == nullptr) return;
  inner_->events->queue.close(asio::error::operation_aborted);
  if (const auto owner = inner_->owner.lock())
    net::submit(owner, [ended = inner_](auto& of) { of.events.unsubscribe(ended->topic, ended->events); });
}

subscription& subscription::operator=(subscription&& other) noexcept {
  subscription moved{std::move(other)};
  std::swap(executor_, moved.executor_);
  std::swap(inner_, moved.inner_);
  return *this;
}

const std::string& subscription::topic() const noexcept {
  return inner_->topic;
}

void subscription::start_wait(const std::shared_ptr<inner>& self, detail::completion<void(std::error_code)> done) {
  self->events->queue.wait(std::move(done));
}

std::optional<event> subscription::try_next() {
  return inner_->events->queue.try_take();
}

void subscription::start_next(const std::shared_ptr<inner>& of, detail::completion<void(std::error_code, event)> done) {
  of->events->queue.read(std::move(done));
}

}  // namespace artillery::membership

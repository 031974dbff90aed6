#include "artillery/membership/shared_state.hpp"

#include "membership/io/map_service.hpp"
#include "net/driver.hpp"

namespace artillery::membership {

struct map_subscription::inner {
  std::shared_ptr<map_service> service;
  std::shared_ptr<map_stream> stream;
};

map_subscription::~map_subscription() {
  if (inner_ == nullptr) return;
  net::submit(inner_->service, [stream = inner_->stream](map_service& all) { all.unsubscribe(stream); });
}

map_subscription& map_subscription::operator=(map_subscription&& other) noexcept {
  map_subscription moved{std::move(other)};
  std::swap(executor_, moved.executor_);
  std::swap(inner_, moved.inner_);
  return *this;
}

const std::string& map_subscription::prefix() const noexcept {
  return *inner_->stream->inspect([](const map_reader& reader) { return &reader.prefix(); });  // it never changes
}

void map_subscription::start_wait(const std::shared_ptr<inner>& self, detail::completion<void(std::error_code)> done) {
  self->stream->wait(std::move(done));
}

std::optional<map_update> map_subscription::try_next() {
  return inner_->stream->try_take();
}

void map_subscription::start_next(const std::shared_ptr<inner>& of,
                                  detail::completion<void(std::error_code, map_update)> done) {
  of->stream->read(std::move(done));
}

void shared_state::start_write(const std::shared_ptr<map_service>& service, std::vector<map_change> changes,
                               std::optional<duration> ttl, detail::completion<void(std::error_code)> done) {
  const auto call = service->reserve_write();
  detail::on_cancel(done.slot(), service, [call](map_service& all) { all.cancel_write(call); });
  net::submit(service, [call, ttl, changes = std::move(changes), done = std::move(done)](map_service& all) mutable {
    all.write(call, {std::move(changes), ttl}, std::move(done));
  });
}

std::optional<bytes> shared_state::get(const node_id& owner, std::string_view key) const {
  const std::optional<member_map> map = map_of(owner);
  return map ? map->get(key) : std::nullopt;
}

std::optional<member_map> shared_state::map_of(const node_id& owner) const {
  return service_->map_of(owner);
}

std::vector<member_map> shared_state::maps() const {
  return service_->maps();
}

map_subscription shared_state::subscribe(std::string prefix) const {
  auto stream = std::make_shared<map_stream>(map_updates{std::move(prefix)});
  net::submit(service_, [stream](map_service& all) { all.subscribe(stream); });
  return {executor_, std::make_shared<map_subscription::inner>(map_subscription::inner{service_, std::move(stream)})};
}

}  // namespace artillery::membership

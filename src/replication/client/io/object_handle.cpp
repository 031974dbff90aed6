#include "artillery/replication/object_handle.hpp"

#include "replication/interface/io/object_access.hpp"

namespace artillery::replication {

namespace {

bool has_valid_arguments(const bytes& key, duration timeout) noexcept {
  return !key.empty() && key.size() <= key_size_max && timeout > duration{0};
}

}  // namespace

object_handle::object_handle(std::shared_ptr<object_access> to) noexcept : objects_{std::move(to)} {
  access_ = objects_;
}

const asio::any_io_executor& object_handle::get_executor() const noexcept {
  return objects_->access_executor();
}

void object_handle::start_read(object_access& to, bytes key, consistency level, const read_options& options,
                               completion_with<read_result> done) {
  if (!has_valid_arguments(key, options.timeout())) return done(errc::invalid_argument, {});
  to.read(std::move(key), level, options, std::move(done));
}

void object_handle::start_write(object_access& to, write what, const write_options& options,
                                completion_with<write_result> done) {
  if (!has_valid_arguments(what.key, options.timeout())) return done(errc::invalid_argument, {});
  if (what.value.size() > to.value_size_max()) return done(errc::too_large, {});
  to.write(std::move(what), options, std::move(done));
}

}  // namespace artillery::replication

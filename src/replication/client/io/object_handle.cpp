#include "artillery/replication/object_handle.hpp"

#include "replication/interface/io/object_access.hpp"

namespace artillery::replication {

object_handle::object_handle(std::shared_ptr<object_access> to) noexcept : objects_{std::move(to)} {
  access_ = objects_;
}

const asio::any_io_executor& object_handle::get_executor() const noexcept {
  return objects_->access_executor();
}

void object_handle::start_read(object_access& to, bytes key, consistency level, const read_options& options,
                               completion_with<read_result> done) {
  if (!is_valid_object_call(key, options.timeout())) return done(errc::invalid_argument, {});
  to.read(std::move(key), level, options, std::move(done));
}

}  // namespace artillery::replication

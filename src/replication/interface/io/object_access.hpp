#pragma once

#include <system_error>

#include "replication/client/io/chain_access.hpp"

namespace artillery::replication {

/// Adds reads of one object. They have passed `is_valid_object_call`.
class object_access : public chain_access {
public:
  virtual void read(bytes key, consistency level, const read_options& options,
                    detail::completion<void(std::error_code, read_result)> done) = 0;

protected:
  object_access() = default;
  object_access(const object_access&) = default;
  object_access& operator=(const object_access&) = default;
  ~object_access() = default;
};

}  // namespace artillery::replication

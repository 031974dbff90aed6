#pragma once

#include <system_error>

#include "replication/client/io/chain_access.hpp"

namespace artillery::replication {

/// Adds reads and writes of one object. The caller has checked the key, the size of the value and the timeout.
class object_access : public chain_access {
public:
  virtual void read(bytes key, consistency level, const read_options& options,
                    detail::completion<void(std::error_code, read_result)> done) = 0;
  virtual void write(replication::write&& what, const write_options& options,
                     detail::completion<void(std::error_code, write_result)> done) = 0;

protected:
  object_access() = default;
  object_access(const object_access&) = default;
  object_access& operator=(const object_access&) = default;
  ~object_access() = default;
};

}  // namespace artillery::replication

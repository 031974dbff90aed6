#include "agent/engine.hpp"

#include "artillery/chains/types.hpp"
#include "exit_code.hpp"
#ifdef ARTILLERY_HAS_ROCKSDB
#include "artillery/rocksdb_store.hpp"
#endif

namespace tool::agent {

#ifdef ARTILLERY_HAS_ROCKSDB

void require_engine() {}

std::shared_ptr<artillery::replication::store> open_engine(const std::string& path, const memory_plan& memory,
                                                           bool is_one_of_many) {
  constexpr std::size_t files_of_stores = 1024;  // half of those that the agent keeps for its own work
  artillery::rocksdb_options options{.path = path,
                                     .cache_bytes = memory.engine_cache,
                                     .write_buffer_bytes = memory.engine_write_buffer,
                                     .open_files_max = files_of_stores};
  if (is_one_of_many) options.open_files_max /= artillery::chains::replicas_per_node_max;
  return std::make_shared<artillery::rocksdb_store>(options);
}

std::shared_ptr<const artillery::replication::engine> open_engine_to_read(const std::string& path) {
  return artillery::open_rocksdb_to_read({.path = path});
}

#else

void require_engine() {
  throw wrong_option{
      {"--engine"},
      "--engine: this program was built without RocksDB. Install it (Debian: librocksdb-dev) and build the "
      "program again, or use --engine memory"};
}

std::shared_ptr<artillery::replication::store> open_engine(const std::string& /*path*/, const memory_plan& /*memory*/,
                                                           bool /*is_one_of_many*/) {
  require_engine();
  return nullptr;
}

std::shared_ptr<const artillery::replication::engine> open_engine_to_read(const std::string& /*path*/) {
  throw failure{exit_code::failed, "this program was built without RocksDB (Debian: librocksdb-dev)"};
}

#endif

}  // namespace tool::agent

# Finds RocksDB, and defines the target rocksdb::rocksdb. pkg-config comes first: RocksDB's CMake package demands the
# headers of all libraries that RocksDB was built with. This file is installed with artillery's package file, since
# users of artillery::rocksdb_store need the same target.

include("${CMAKE_CURRENT_LIST_DIR}/ArtilleryFindLibrary.cmake")
artillery_find_library(Rocksdb TARGET rocksdb::rocksdb PKG_CONFIG rocksdb PKG_CONFIG_FIRST
  PACKAGE RocksDB PACKAGE_TARGETS RocksDB::rocksdb-shared RocksDB::rocksdb)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(Rocksdb REQUIRED_VARS Rocksdb_VERSION VERSION_VAR Rocksdb_VERSION)

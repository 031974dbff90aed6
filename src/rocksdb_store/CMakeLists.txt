# The only module that needs RocksDB, and so it can be missing.
if(NOT artillery_has_Rocksdb)
  return()
endif()

artillery_library(rocksdb_store
  SOURCES empty_ranges.cpp io/replaceable_engine.cpp rocksdb_store.cpp
  LINKS base replication)
target_link_libraries(artillery_rocksdb_store PRIVATE rocksdb::rocksdb)
set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENT_rocksdb_store_LINKS rocksdb::rocksdb)

if(NOT TARGET artillery_rocksdb_store)
  return()
endif()

artillery_test(rocksdb_store_tests SOURCES rocksdb_store_test.cpp LINKS rocksdb_store)
target_link_libraries(rocksdb_store_tests PRIVATE rocksdb::rocksdb)

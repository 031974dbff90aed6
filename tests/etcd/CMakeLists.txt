if(NOT TARGET artillery_etcd)
  return()
endif()

artillery_test(etcd_tests SOURCES address_cache_test.cpp client_test.cpp core_test.cpp gateway_test.cpp LINKS etcd LABELS tsan WAITS)

# These start Debian's etcd, which `./dev test --tier system` unpacks. Without it, they are skipped.
artillery_test(etcd_server_tests SOURCES etcd_cluster.cpp nodes_test.cpp table_test.cpp tls_test.cpp
  LINKS etcd chains node TIER system TIMEOUT 240 WAITS)
target_compile_definitions(etcd_server_tests PRIVATE "ETCD_PROGRAMS=\"${PROJECT_SOURCE_DIR}/build/storage-peers/usr/bin\"")

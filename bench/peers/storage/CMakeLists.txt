# README.md describes the benchmark. `./dev bench storage --peers` unpacks Redis and etcd here, since installing them
# would start daemons.

# Servers, clients and reports that this benchmark shares with bench_replication.
add_library(storage_peers STATIC EXCLUDE_FROM_ALL
  etcd_servers.cpp etcd_writer.cpp grpc_line.cpp line.cpp load.cpp processor_time.cpp redis_servers.cpp redis_writer.cpp
  report.cpp report_json.cpp ../own_network.cpp)
target_include_directories(storage_peers PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" .. ../..)
target_link_libraries(storage_peers PUBLIC artillery_demo_parts PRIVATE artillery_warnings)
target_compile_options(storage_peers PRIVATE -O2)
artillery_build_rules(storage_peers)

artillery_bench(storage
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/storage.cpp" artillery_servers.cpp artillery_writer.cpp bare_server.cpp
    data_directory.cpp synced_files.cpp trials.cpp
  LINKS storage_peers replication base)
target_compile_definitions(bench_storage PRIVATE
  "ARTILLERY_COMMAND=\"$<TARGET_FILE:artillery>\"" "STORAGE_PEERS=\"${PROJECT_SOURCE_DIR}/build/storage-peers/usr/bin\"")
add_dependencies(bench_storage artillery)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_storage PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

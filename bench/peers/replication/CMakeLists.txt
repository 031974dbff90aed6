# README.md describes the benchmark. `./dev bench replication --peers` puts the peers into build/, since installing them would
# start daemons.
artillery_program(constant_server SOURCES constant_server.cpp)
target_include_directories(constant_server PRIVATE ../storage)
target_compile_options(constant_server PRIVATE -O2)
set_target_properties(constant_server PROPERTIES EXCLUDE_FROM_ALL ON)

artillery_bench(replication
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/replication.cpp" bare_relay.cpp chain_servers.cpp columns.cpp constant_servers.cpp
    model_artillery.cpp model_clients.cpp model_etcd.cpp model_redis.cpp native_load.cpp
    redis_clients.cpp ../cpu_quota.cpp targets.cpp trials.cpp
  LINKS storage_peers replication base)
target_include_directories(bench_replication PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_compile_definitions(bench_replication PRIVATE "CONSTANT_SERVER=\"$<TARGET_FILE:constant_server>\"")
add_dependencies(bench_replication artillery bare_replica constant_server)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_replication PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

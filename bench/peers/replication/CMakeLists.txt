# README.md describes the benchmark. `./dev bench replication --peers` unpacks Redis and etcd, since installing them would
# start daemons.
set(demo "${PROJECT_SOURCE_DIR}/tools/demo")
set(storage "${PROJECT_SOURCE_DIR}/bench/peers/storage")
artillery_bench(replication
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/replication.cpp" bare_relay.cpp chain_servers.cpp redis_benchmark.cpp trials.cpp
    ../cpu_quota.cpp ../own_network.cpp "${storage}/etcd_servers.cpp" "${storage}/etcd_writer.cpp"
    "${storage}/line.cpp" "${storage}/load.cpp" "${storage}/redis_servers.cpp" "${storage}/redis_writer.cpp"
    "${storage}/report.cpp" "${demo}/agents.cpp" "${demo}/child.cpp" "${demo}/process_usage.cpp" "${demo}/scratch.cpp"
  LINKS artillery_command)
target_include_directories(bench_replication PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}" "${storage}" .. ../.. "${demo}")
target_compile_definitions(bench_replication PRIVATE
  "ARTILLERY_COMMAND=\"$<TARGET_FILE:artillery>\"" "REDIS_PROGRAMS=\"${PROJECT_SOURCE_DIR}/build/storage-peers/usr/bin\"")
add_dependencies(bench_replication artillery)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_replication PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

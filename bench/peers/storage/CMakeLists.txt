# README.md describes the benchmark. `./dev bench storage --peers` puts the peers into build/, since installing them would
# start daemons.
artillery_program(bare_replica SOURCES bare_replica.cpp LINKS Threads::Threads)
target_include_directories(bare_replica PRIVATE ..)
target_compile_options(bare_replica PRIVATE -O2)
set_target_properties(bare_replica PROPERTIES EXCLUDE_FROM_ALL ON)

# Servers, clients, measurements and reports that this benchmark shares with bench_replication.
add_library(storage_peers STATIC EXCLUDE_FROM_ALL
  artillery_clients.cpp artillery_servers.cpp bare_chain.cpp comparison.cpp data_directory.cpp disk_trials.cpp
  etcd_servers.cpp etcd_writer.cpp grpc_line.cpp line.cpp load.cpp place.cpp processor_time.cpp redis_servers.cpp
  redis_writer.cpp report.cpp report_json.cpp turns.cpp ../own_network.cpp)
target_include_directories(storage_peers PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" .. ../.. PRIVATE "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(storage_peers PUBLIC artillery_demo_parts PRIVATE artillery_replication artillery_warnings cereal::cereal)
target_compile_definitions(storage_peers PRIVATE
  "ARTILLERY_COMMAND=\"$<TARGET_FILE:artillery>\"" "BARE_REPLICA=\"$<TARGET_FILE:bare_replica>\""
  "PEERS_DIRECTORY=\"${PROJECT_SOURCE_DIR}/build\"")
target_compile_options(storage_peers PRIVATE -O2)
artillery_build_rules(storage_peers)

artillery_bench(storage SOURCES "${PROJECT_SOURCE_DIR}/bench/storage.cpp" LINKS storage_peers base)
add_dependencies(bench_storage artillery bare_replica)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_storage PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

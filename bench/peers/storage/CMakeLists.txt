# README.md describes the benchmark. `./dev bench storage --peers` puts the peers into build/, since installing them would
# start daemons.
foreach(floor IN ITEMS bare_replica constant_server)
  artillery_program(${floor} SOURCES ${floor}.cpp LINKS Threads::Threads)
  target_include_directories(${floor} PRIVATE ..)
  target_compile_options(${floor} PRIVATE -O2)
  set_target_properties(${floor} PROPERTIES EXCLUDE_FROM_ALL ON)
endforeach()

# The servers, clients, floors and command line that this benchmark shares with bench_replication.
add_library(storage_peers STATIC EXCLUDE_FROM_ALL
  artillery_clients.cpp artillery_servers.cpp benchmark.cpp data_directory.cpp etcd_clients.cpp etcd_servers.cpp floors.cpp
  load.cpp place.cpp processor_time.cpp redis_clients.cpp redis_servers.cpp trial.cpp ../own_network.cpp)
target_include_directories(storage_peers PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" .. ../.. PRIVATE "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(storage_peers
  PUBLIC artillery_demo_parts artillery_results
  PRIVATE artillery_peer_protocols artillery_replication artillery_warnings cereal::cereal)
target_compile_definitions(storage_peers PRIVATE
  "ARTILLERY_COMMAND=\"$<TARGET_FILE:artillery>\"" "BARE_REPLICA=\"$<TARGET_FILE:bare_replica>\""
  "CONSTANT_SERVER=\"$<TARGET_FILE:constant_server>\"" "PEERS_DIRECTORY=\"${PROJECT_SOURCE_DIR}/build\"")
target_compile_options(storage_peers PRIVATE -O2)
artillery_build_rules(storage_peers)

artillery_bench(storage SOURCES "${PROJECT_SOURCE_DIR}/bench/storage.cpp" disk_trials.cpp LINKS storage_peers base)
add_dependencies(bench_storage artillery bare_replica)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_storage PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

# README.md describes the benchmark. Its servers, clients and floors are in ../storage.
artillery_bench(replication
  SOURCES "${PROJECT_SOURCE_DIR}/bench/replication.cpp" data_model_trials.cpp key_value_trials.cpp scaling_trials.cpp ../cpu_quota.cpp
  LINKS storage_peers base)
target_include_directories(bench_replication PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
add_dependencies(bench_replication artillery bare_replica constant_server)
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_replication PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")

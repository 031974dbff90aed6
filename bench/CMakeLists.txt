# Each benchmark is bench/<name>.cpp. This list names the libraries that it links.
foreach(name_and_rooms IN ITEMS
    "codec base"
    "frames net base"
    "read_floor replication base"
    "chain_loopback replication base"
    "chain_memory replication base"
    "store_scan replication base"
    "storage_log replication base")
  separate_arguments(words UNIX_COMMAND "${name_and_rooms}")
  list(POP_FRONT words name)
  artillery_bench(${name} SOURCES ${name}.cpp LINKS ${words})
endforeach()

artillery_bench(growth SOURCES growth.cpp growth/operations.cpp growth/trial.cpp LINKS node replication base)
target_include_directories(bench_growth PRIVATE .)
if(TARGET artillery_rocksdb_store)
  target_link_libraries(bench_growth PRIVATE artillery_rocksdb_store)
  target_compile_definitions(bench_growth PRIVATE ARTILLERY_BENCH_ROCKSDB)
endif()

if(TARGET artillery_tls)
  artillery_bench(keys SOURCES keys.cpp LINKS tls membership replication base)
endif()

add_subdirectory(peers/state_machine)

# These benchmarks run the artillery command, as the demo does.
if(TARGET artillery_demo)
  add_subdirectory(peers/discovery)
  add_subdirectory(peers/membership)
  add_subdirectory(peers/replication)
  add_subdirectory(peers/storage)
endif()

get_property(bench_programs GLOBAL PROPERTY ARTILLERY_BENCH_PROGRAMS)
add_custom_target(artillery_benchmarks DEPENDS ${bench_programs})

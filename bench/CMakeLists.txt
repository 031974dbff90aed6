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

artillery_bench(call_cost SOURCES call_cost/calls.cpp LINKS membership replication)

artillery_bench(growth SOURCES growth.cpp growth/operations.cpp growth/trial.cpp LINKS node replication base)
target_include_directories(bench_growth PRIVATE .)
if(TARGET artillery_rocksdb_store)
  target_link_libraries(bench_growth PRIVATE artillery_rocksdb_store)
  target_compile_definitions(bench_growth PRIVATE ARTILLERY_BENCH_ROCKSDB)
endif()

set(chains_world "${PROJECT_SOURCE_DIR}/tests/worlds/chains")
artillery_bench(placement
  SOURCES placement.cpp "${chains_world}/ideal_fleet.cpp" "${chains_world}/placement_rules.cpp" LINKS chains)
target_include_directories(bench_placement PRIVATE "${PROJECT_SOURCE_DIR}/tests")

if(TARGET artillery_tls)
  artillery_bench(keys SOURCES keys.cpp LINKS tls membership replication base)
endif()

# `./dev bench messages` installs ZeroMQ.
find_library(ARTILLERY_ZMQ_LIBRARY zmq)
mark_as_advanced(ARTILLERY_ZMQ_LIBRARY)
if(ARTILLERY_ZMQ_LIBRARY)
  artillery_bench(messages
    SOURCES messages.cpp messages/beside_upload.cpp peers/own_network.cpp
    LINKS artillery_demo_parts membership ${ARTILLERY_ZMQ_LIBRARY})
  target_include_directories(bench_messages PRIVATE .)
endif()

add_subdirectory(peers/state_machine)

# Builds <peer>_peer for a benchmark. Debian installs the sources of Go libraries in a separate tree. Nothing is downloaded.
function(artillery_go_peer benchmark peer source)
  find_program(ARTILLERY_GO go DOC "Compiles peers that are written in Go")
  set(go_tree /usr/share/gocode)
  if(NOT ARTILLERY_GO OR NOT EXISTS "${go_tree}/src/github.com/hashicorp/${peer}")
    message(STATUS "artillery: ${benchmark} lacks the peer ${peer}; it needs golang-go and golang-github-hashicorp-${peer}-dev")
    return()
  endif()
  set(folder "${PROJECT_SOURCE_DIR}/bench/peers/membership/go")  # Go needs the files of a program in one folder
  set(sources "${folder}/lines.go" "${folder}/${source}")
  set(program "${CMAKE_CURRENT_BINARY_DIR}/${peer}_peer")
  add_custom_command(
    OUTPUT "${program}"
    COMMAND "${CMAKE_COMMAND}" -E env GO111MODULE=off "GOPATH=${go_tree}" "GOCACHE=${PROJECT_BINARY_DIR}/bench/go-cache"
      "${ARTILLERY_GO}" build -o "${program}" ${sources}
    DEPENDS ${sources}
    COMMENT "Building the peer ${peer}"
    VERBATIM)
  add_custom_target(${benchmark}_${peer} DEPENDS "${program}")
  add_dependencies(${benchmark} ${benchmark}_${peer})
endfunction()

# These benchmarks run the artillery command, as the demo does.
if(TARGET artillery_demo)
  add_subdirectory(peers/discovery)
  add_subdirectory(peers/membership)
  add_subdirectory(peers/replication)
  add_subdirectory(peers/shared_state)
  add_subdirectory(peers/storage)
endif()

get_property(bench_programs GLOBAL PROPERTY ARTILLERY_BENCH_PROGRAMS)
add_custom_target(artillery_benchmarks DEPENDS ${bench_programs})

# README.md describes these programs. The nodes have the file names that ../membership/library.cpp expects.
artillery_program(artillery_state_peer SOURCES artillery_member.cpp LINKS membership)
target_compile_options(artillery_state_peer PRIVATE -O2)
target_include_directories(artillery_state_peer PRIVATE ..)
set_target_properties(artillery_state_peer PROPERTIES EXCLUDE_FROM_ALL ON OUTPUT_NAME artillery_peer)

artillery_bench(shared_state
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/shared_state.cpp" owner_trial.cpp probe_trial.cpp process_trial.cpp simulated_trial.cpp
    state_cluster.cpp ../membership/crowd.cpp ../membership/library.cpp ../own_network.cpp ../patience.cpp ../peer.cpp
    "${PROJECT_SOURCE_DIR}/src/sim/protocols/membership_host.cpp"
  LINKS artillery_demo_parts sim membership base)
target_include_directories(bench_shared_state PRIVATE . ../membership .. ../..)
target_compile_definitions(bench_shared_state PRIVATE "PEER_PROGRAMS=\"${CMAKE_CURRENT_BINARY_DIR}\"")
set_target_properties(bench_shared_state PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench" UNITY_BUILD_BATCH_SIZE 0)
add_dependencies(bench_shared_state artillery_state_peer)
artillery_go_peer(bench_shared_state memberlist memberlist_state.go)

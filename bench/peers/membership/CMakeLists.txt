# Programs for nodes of artillery and of its peers. README.md describes them.
artillery_program(artillery_peer SOURCES artillery_peer.cpp LINKS membership)
target_compile_options(artillery_peer PRIVATE -O2)
target_include_directories(artillery_peer PRIVATE ..)
set_target_properties(artillery_peer PROPERTIES EXCLUDE_FROM_ALL ON)
# Links the standard library statically, as Go programs do. Otherwise whole pages of the shared library would count,
# including unused code.
target_link_options(artillery_peer PRIVATE -static-libstdc++ -static-libgcc)

artillery_bench(membership
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/membership.cpp" ../cpu_quota.cpp crowd.cpp library.cpp samples.cpp trials.cpp
    ../own_network.cpp ../patience.cpp ../peer.cpp
  LINKS artillery_demo_parts base)
target_include_directories(bench_membership PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}" .. ../..)
target_compile_definitions(bench_membership PRIVATE "PEER_PROGRAMS=\"${CMAKE_CURRENT_BINARY_DIR}\"")
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_membership PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")
add_dependencies(bench_membership artillery_peer)
foreach(peer IN ITEMS memberlist serf)
  artillery_go_peer(bench_membership ${peer} ${peer}_peer.go)
endforeach()

# Programs for nodes of artillery and of its peers. README.md describes them.
artillery_program(artillery_peer SOURCES artillery_peer.cpp LINKS membership)
target_compile_options(artillery_peer PRIVATE -O2)
target_include_directories(artillery_peer PRIVATE ..)
set_target_properties(artillery_peer PROPERTIES EXCLUDE_FROM_ALL ON)
# Links the standard library statically, as Go programs do. Otherwise whole pages of the shared library would count,
# including unused code.
target_link_options(artillery_peer PRIVATE -static-libstdc++ -static-libgcc)
set(peer_programs artillery_peer)

# Debian installs the sources of Go libraries in a separate tree. Nothing is downloaded.
find_program(ARTILLERY_GO go DOC "Compiles peers that are written in Go")
set(go_tree /usr/share/gocode)
foreach(peer IN ITEMS memberlist serf)
  if(NOT ARTILLERY_GO OR NOT EXISTS "${go_tree}/src/github.com/hashicorp/${peer}")
    message(STATUS "artillery: the peer ${peer} is left out; it needs golang-go and golang-github-hashicorp-${peer}-dev")
    continue()
  endif()
  set(sources "${CMAKE_CURRENT_SOURCE_DIR}/go/lines.go" "${CMAKE_CURRENT_SOURCE_DIR}/go/${peer}_peer.go")
  set(program "${CMAKE_CURRENT_BINARY_DIR}/${peer}_peer")
  add_custom_command(
    OUTPUT "${program}"
    COMMAND "${CMAKE_COMMAND}" -E env GO111MODULE=off "GOPATH=${go_tree}" "GOCACHE=${CMAKE_CURRENT_BINARY_DIR}/go-cache"
      "${ARTILLERY_GO}" build -o "${program}" ${sources}
    DEPENDS ${sources}
    COMMENT "Building the peer ${peer}"
    VERBATIM)
  add_custom_target(${peer}_peer_program DEPENDS "${program}")
  list(APPEND peer_programs ${peer}_peer_program)
endforeach()

artillery_bench(membership
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/membership.cpp" ../cpu_quota.cpp crowd.cpp library.cpp samples.cpp trials.cpp
    ../own_network.cpp ../patience.cpp ../peer.cpp
  LINKS artillery_demo_parts base)
target_include_directories(bench_membership PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}" .. ../..)
target_compile_definitions(bench_membership PRIVATE "PEER_PROGRAMS=\"${CMAKE_CURRENT_BINARY_DIR}\"")
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_membership PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")
add_dependencies(bench_membership ${peer_programs})

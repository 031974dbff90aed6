# Programs for nodes of artillery and of its peers. README.md describes them.
set(programs)
foreach(program_and_links IN ITEMS "artillery_finder discovery" "plain_finder base")
  separate_arguments(words UNIX_COMMAND "${program_and_links}")
  list(POP_FRONT words program)
  artillery_program(${program} SOURCES ${program}.cpp LINKS ${words})
  target_compile_options(${program} PRIVATE -O2)
  target_include_directories(${program} PRIVATE ..)
  set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
  list(APPEND programs ${program})
endforeach()

# `./dev bench discovery --peers` unpacks Avahi here, since installing it would start a daemon.
set(avahi "${PROJECT_SOURCE_DIR}/build/avahi")
file(GLOB avahi_libraries "/usr/lib/*/libavahi-client.so.3" "/usr/lib/*/libavahi-common.so.3")
if(avahi_libraries AND EXISTS "${avahi}/usr/include/avahi-client")
  artillery_program(avahi_finder SOURCES avahi_finder.cpp LINKS base ${avahi_libraries})
  target_include_directories(avahi_finder SYSTEM PRIVATE "${avahi}/usr/include")
  target_include_directories(avahi_finder PRIVATE ..)
  set_target_properties(avahi_finder PROPERTIES EXCLUDE_FROM_ALL ON)
  list(APPEND programs avahi_finder)
endif()

artillery_bench(discovery
  SOURCES
    "${PROJECT_SOURCE_DIR}/bench/discovery.cpp" figures.cpp product.cpp site.cpp trials.cpp
    ../own_network.cpp ../patience.cpp ../peer.cpp
  LINKS artillery_demo_parts base)
target_include_directories(bench_discovery PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}" .. ../..)
target_compile_definitions(bench_discovery PRIVATE
  "AVAHI_FOLDER=\"${avahi}\""
  "FINDER_PROGRAMS=\"${CMAKE_CURRENT_BINARY_DIR}\"" "FINDER_SCRIPTS=\"${CMAKE_CURRENT_SOURCE_DIR}\"")
# The directory of the other benchmarks, where `./dev bench` looks.
set_target_properties(bench_discovery PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bench")
add_dependencies(bench_discovery ${programs})

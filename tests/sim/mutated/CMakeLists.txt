# The libraries artillery_mutated_<world> contain the cores and their simulated worlds, compiled with all mutants of the
# modules' mutant.hpp. A test enables one mutant at a time. Code for sockets and threads is left out, since no
# simulation runs it: bindings, the classes that use them, and the store for users. The libraries do not exist under a
# sanitizer: mutants reveal no memory errors, and each takes many seeds to be found.
if(ARTILLERY_SANITIZE)
  return()
endif()

# Further arguments name more libraries that use the same core.
function(artillery_mutated world core)
  set(mutated_sources)
  foreach(library IN ITEMS ${core} sim_${world} ${ARGN})
    get_target_property(sources artillery_${library} SOURCES)
    get_target_property(folder artillery_${library} SOURCE_DIR)
    list(TRANSFORM sources PREPEND "${folder}/" REGEX "^[^/$]")
    list(APPEND mutated_sources ${sources})
  endforeach()
  list(FILTER mutated_sources EXCLUDE REGEX "/io/(check/)?[^/]+$|/(check_readers|check_store|memory_store)\\.cpp$")
  # Other ways to find services have no mutants.
  list(FILTER mutated_sources EXCLUDE REGEX "/discovery/(mdns|dns)/")
  add_library(artillery_mutated_${world} STATIC EXCLUDE_FROM_ALL ${mutated_sources})
  target_compile_definitions(artillery_mutated_${world} PUBLIC ARTILLERY_MUTANTS)
  target_include_directories(artillery_mutated_${world} PUBLIC "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/tests")
  target_link_libraries(artillery_mutated_${world} PUBLIC artillery_sim PRIVATE artillery_warnings cereal::cereal)
  set_target_properties(artillery_mutated_${world} PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)
  artillery_reuse_standard(artillery_world_headers artillery_mutated_${world})
endfunction()

artillery_mutated(membership membership)
artillery_mutated(discovery discovery)
artillery_mutated(chain replication sim_register)
# The worlds of nodes also run the real adapter of `disk_state_machine`.
set(sources database_load.cpp disk_adapter.cpp file_copy.cpp open_database.cpp owned_directory.cpp stream_table.cpp
            user_files.cpp)
list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/src/log/io/")
add_library(artillery_mutated_database STATIC EXCLUDE_FROM_ALL ${sources})
target_link_libraries(artillery_mutated_database PRIVATE artillery_mutated_chain artillery_net artillery_warnings)
set_target_properties(artillery_mutated_database PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)
artillery_mutated(nodes node)
target_link_libraries(artillery_mutated_nodes
  PUBLIC artillery_mutated_database artillery_mutated_chain artillery_mutated_discovery artillery_mutated_membership)
artillery_mutated(chains chains)
target_link_libraries(artillery_mutated_chains PUBLIC artillery_mutated_nodes)

# Only the cores of a node and of many chains, which build in a fraction of the time. In a program that links the plain
# worlds, these objects take the place of the plain cores. mold may still load a plain core for a template of the
# standard library, and then takes the first definition.
foreach(core IN ITEMS node chains)
  get_target_property(sources artillery_${core} ARTILLERY_CORE_SOURCES)
  list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/src/${core}/")
  add_library(artillery_mutated_${core}_core OBJECT EXCLUDE_FROM_ALL ${sources})
  target_compile_definitions(artillery_mutated_${core}_core PUBLIC ARTILLERY_MUTANTS)
  target_include_directories(artillery_mutated_${core}_core PRIVATE "${PROJECT_SOURCE_DIR}/src")
  target_link_libraries(artillery_mutated_${core}_core PRIVATE artillery_${core} artillery_warnings cereal::cereal)
  target_link_options(artillery_mutated_${core}_core INTERFACE LINKER:--allow-multiple-definition)
  set_target_properties(artillery_mutated_${core}_core PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)
endforeach()

# Likewise, the parts of the replicated log whose mutants have scenarios. The plain ones share a translation unit with
# code that the program needs, so both are linked, and the linker takes the first definition.
set(sources log_core.cpp append/leadership.cpp apply/adoption.cpp apply/applier.cpp apply/machine_worker.cpp
            apply/crash_watch.cpp digest/digest_check.cpp digest/witnesses.cpp files/disk_worker.cpp
            journal/compaction.cpp skip/known_skips.cpp skip/skip_call.cpp skip/skip_poll.cpp transfer/donor.cpp
            transfer/donor_choice.cpp)
list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/src/log/")
add_library(artillery_mutated_log_core OBJECT EXCLUDE_FROM_ALL ${sources})
target_compile_definitions(artillery_mutated_log_core PUBLIC ARTILLERY_MUTANTS)
target_include_directories(artillery_mutated_log_core PRIVATE "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(artillery_mutated_log_core PRIVATE artillery_replication artillery_warnings)
target_link_options(artillery_mutated_log_core INTERFACE LINKER:--allow-multiple-definition)
set_target_properties(artillery_mutated_log_core PROPERTIES UNITY_BUILD ${ARTILLERY_UNITY} CXX_EXTENSIONS OFF)

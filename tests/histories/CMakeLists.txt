artillery_tier(long)

# Left out under a sanitizer: the simulations already run the checkers there, and only tests read the files.
if(ARTILLERY_SANITIZE)
  return()
endif()

if(NOT artillery_has_json)
  return()
endif()

# Reads and writes histories of real processes, and judges them with the simulator's checkers.
add_library(artillery_histories STATIC EXCLUDE_FROM_ALL history_reader.cpp history_writer.cpp judgement.cpp)
target_include_directories(artillery_histories PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(artillery_histories
  PUBLIC artillery_sim_chain PRIVATE nlohmann_json::nlohmann_json artillery_warnings)
set_target_properties(artillery_histories PROPERTIES CXX_EXTENSIONS OFF)

# `./dev sim judge`
artillery_program(artillery_judge SOURCES artillery_judge.cpp LINKS artillery_histories)

artillery_test(history_tests SOURCES history_file_test.cpp judgement_test.cpp LINKS artillery_histories)
target_compile_definitions(history_tests PRIVATE HISTORIES="${CMAKE_CURRENT_SOURCE_DIR}")

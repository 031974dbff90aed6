# Left out under a sanitizer: the sources are the same in every build tree, and reading them takes a minute there.
if(ARTILLERY_SANITIZE)
  return()
endif()

artillery_test(rules_tests
  SOURCES architecture.cpp architecture_test.cpp core_inputs.cpp exemptions.cpp scopes.cpp source_text.cpp tree_test.cpp
    undrawn_inputs.cpp ../worlds/operations/promises.cpp)
target_include_directories(rules_tests PRIVATE "${PROJECT_SOURCE_DIR}/include")
target_compile_definitions(rules_tests PRIVATE ARTILLERY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Checks that each public header compiles alone. For each header there is a source file that includes nothing else.
# The shortest build checks only that they compile together as C++20, which takes a twentieth of the time.
if(ARTILLERY_HEADER_CHECKS)
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}/include" "${PROJECT_SOURCE_DIR}/include/*.hpp")
  set(lonely_sources)
  foreach(header IN LISTS headers)
    string(MAKE_C_IDENTIFIER "${header}" identifier)
    set(lonely_source "${CMAKE_CURRENT_BINARY_DIR}/headers/${identifier}.cpp")
    file(CONFIGURE OUTPUT "${lonely_source}" CONTENT "#include \"${header}\"\n#include \"${header}\"  // twice does no harm\n")
    list(APPEND lonely_sources "${lonely_source}")
  endforeach()
  add_library(artillery_header_checks OBJECT ${lonely_sources} deprecated_names.cpp)
  target_include_directories(artillery_header_checks PRIVATE "${PROJECT_SOURCE_DIR}/include")
  target_link_libraries(artillery_header_checks PRIVATE asio::asio artillery_warnings)
  # The files only need to compile, so they use the cheapest options.
  target_compile_options(artillery_header_checks PRIVATE -O0 -g0)
  set_target_properties(artillery_header_checks PROPERTIES CXX_STANDARD 20 CXX_EXTENSIONS OFF UNITY_BUILD ${ARTILLERY_SHORT_BUILD})
  set_source_files_properties(deprecated_names.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  artillery_tier(system artillery_header_checks)
endif()

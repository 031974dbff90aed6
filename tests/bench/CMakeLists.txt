artillery_tier(long)

# Tests the parts of the benchmarks that contain decisions and need no processes.
if(NOT artillery_has_json)
  return()
endif()

set(bench "${PROJECT_SOURCE_DIR}/bench")
artillery_test(bench_tests
  SOURCES counts_test.cpp discovery_figures_test.cpp membership_samples_test.cpp random_values_test.cpp
    "${bench}/peers/discovery/figures.cpp"
    "${bench}/peers/discovery/product.cpp" "${bench}/peers/membership/library.cpp" "${bench}/peers/membership/samples.cpp"
  LINKS base artillery_results)
target_include_directories(bench_tests PRIVATE "${bench}" "${bench}/peers/discovery" "${bench}/peers/membership")
target_compile_definitions(bench_tests PRIVATE
  "PEER_PROGRAMS=\"\"" "AVAHI_FOLDER=\"\"" "FINDER_PROGRAMS=\"\"" "FINDER_SCRIPTS=\"\"")

# In these builds only the libraries are optimized. Code that calls them compiles faster without optimization: by a
# fifth, and under a sanitizer by half.
if(ARTILLERY_SANITIZE OR ARTILLERY_SHORT_BUILD)
  add_compile_options(-O0)
  set(artillery_is_unoptimized TRUE)
endif()

add_subdirectory(artillery)
add_subdirectory(demo)

artillery_precompile_standard(artillery_tool_headers artillery artillery_command artillery_pages artillery_load
  artillery_peer_protocols artillery_demo artillery_demo_parts artillery_results artillery_report results_tool)

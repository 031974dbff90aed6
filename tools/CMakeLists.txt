# Under a sanitizer only the libraries are optimized. Code that calls them compiles in half the time without
# optimization.
if(ARTILLERY_SANITIZE OR ARTILLERY_SHORT_BUILD)
  add_compile_options(-O0)
  set(artillery_is_unoptimized TRUE)
endif()

add_subdirectory(artillery)
add_subdirectory(demo)

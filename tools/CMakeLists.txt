# Under a sanitizer only the libraries are optimized. Code that calls them compiles in half the time without
# optimization.
if(ARTILLERY_SANITIZE)
  add_compile_options(-O0)
endif()

add_subdirectory(artillery)
add_subdirectory(demo)

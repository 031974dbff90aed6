# What the command, the demo, tests and benchmarks share. It is not installed.
add_library(artillery_support INTERFACE)
target_include_directories(artillery_support INTERFACE "${PROJECT_SOURCE_DIR}/tools")

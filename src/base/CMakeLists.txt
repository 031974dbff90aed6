artillery_library(base
  SOURCES
    bytes.cpp clock.cpp endpoint.cpp entropy.cpp error.cpp keys.cpp logging.cpp metrics.cpp node_id.cpp prometheus.cpp
    same_asio.cpp threads.cpp
    codec/crc32c.cpp codec/cursor.cpp codec/sealed_datagram.cpp codec/wire.cpp
    dns/dns_message.cpp dns/dns_name.cpp)

# The two halves of the check that a program uses the same Asio as the library (artillery/detail/same_asio.hpp).
configure_file(asio_of_library.hpp.in "${PROJECT_BINARY_DIR}/include/artillery/detail/asio_of_library.hpp" @ONLY)
# The version behind a surrounding project's target may be unknown to CMake. The linker still compares it.
if(NOT artillery_uses_asio_of_parent)
  target_include_directories(artillery_base PUBLIC "$<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>")
endif()
target_link_libraries(artillery_base PRIVATE $<BUILD_INTERFACE:asio::asio>)
set_source_files_properties(same_asio.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Installed with the target, so that programs which link this build have fail points, too.
if(ARTILLERY_FAIL_POINTS)
  target_sources(artillery_base PRIVATE fail_plan.cpp fail_point.cpp)
  target_compile_definitions(artillery_base PUBLIC ARTILLERY_FAIL_POINTS)
endif()

# Errors are equal only if their category has one address. If several shared libraries of a process contain artillery, the
# dynamic linker must therefore see this file's functions, and all calls of them.
set_source_files_properties(error.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -fvisibility=default)

# A third way to use the library: CMake fetches its repository while it configures the user's project.
cmake_minimum_required(VERSION 3.25)
project(artillery_fetching_consumer LANGUAGES CXX)

include(FetchContent)
set(ARTILLERY_UNITY ON)
FetchContent_Declare(artillery GIT_REPOSITORY "${ARTILLERY_REPOSITORY}" GIT_TAG "${ARTILLERY_COMMIT}")
FetchContent_MakeAvailable(artillery)
# Builds only the modules that the program uses.
set_property(DIRECTORY "${artillery_SOURCE_DIR}" PROPERTY EXCLUDE_FROM_ALL ON)
add_executable(consumer ../installed/base.cpp)
target_link_libraries(consumer PRIVATE artillery::base)

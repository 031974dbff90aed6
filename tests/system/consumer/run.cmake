# Configures PROJECT into BINARY with VARIABLES (separated by |) and builds it. Then runs its tests, or the program
# `consumer`, if there are any.
file(REMOVE_RECURSE "${BINARY}")
set(definitions "-DCMAKE_CXX_COMPILER=${COMPILER}" -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0)
if(LAUNCHER)
  list(APPEND definitions "-DCMAKE_CXX_COMPILER_LAUNCHER=${LAUNCHER}")
endif()
string(REPLACE "|" ";" variables "${VARIABLES}")
foreach(variable IN LISTS variables)
  list(APPEND definitions "-D${variable}")
endforeach()
execute_process(COMMAND "${CMAKE_COMMAND}" -S "${PROJECT}" -B "${BINARY}" -G "${GENERATOR}" ${definitions}
  COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND "${CMAKE_COMMAND}" --build "${BINARY}" --parallel 2 COMMAND_ERROR_IS_FATAL ANY)
# The programs of two releases run at the same time, and use the same names for their temporary files.
file(MAKE_DIRECTORY "${BINARY}/tmp")
set(ENV{TMPDIR} "${BINARY}/tmp")
if(EXISTS "${BINARY}/consumer")
  execute_process(COMMAND "${BINARY}/consumer" TIMEOUT 60 COMMAND_ERROR_IS_FATAL ANY)
endif()
if(EXISTS "${BINARY}/CTestTestfile.cmake")
  execute_process(COMMAND "${CMAKE_CTEST_COMMAND}" --output-on-failure --timeout 60 WORKING_DIRECTORY "${BINARY}"
    COMMAND_ERROR_IS_FATAL ANY)
endif()

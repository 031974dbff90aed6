# Programs written against commit 27cdf93, built with the library installed. They must compile unchanged, and work.
cmake_minimum_required(VERSION 3.25)
project(artillery_released LANGUAGES CXX)
enable_testing()
find_package(artillery REQUIRED)
find_package(nlohmann_json REQUIRED)

function(released_program name source)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE artillery::artillery nlohmann_json::nlohmann_json)
endfunction()

foreach(program IN ITEMS events_cereal events_json heal kv node simulate)
  released_program(${program} programs/${program}.cpp)
  add_test(NAME ${program} COMMAND ${program})
endforeach()
# These run until they are ended.
released_program(chat programs/chat.cpp)
released_program(discover programs/discover.cpp)

foreach(component IN ITEMS base discovery membership replication node sim artillery)
  released_program(uses_${component} programs/installed/${component}.cpp)
  add_test(NAME uses_${component} COMMAND uses_${component})
endforeach()

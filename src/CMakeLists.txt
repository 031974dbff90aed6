# The modules, lowest first. Each lists its own sources.
foreach(room IN ITEMS base net discovery membership replication node chains sim sim_driver)
  add_subdirectory(${room})
endforeach()

# artillery::artillery links all modules.
get_property(rooms GLOBAL PROPERTY ARTILLERY_COMPONENTS)
add_library(artillery_artillery INTERFACE)
add_library(artillery::artillery ALIAS artillery_artillery)
set_target_properties(artillery_artillery PROPERTIES EXPORT_NAME artillery)
foreach(room IN LISTS rooms)
  target_link_libraries(artillery_artillery INTERFACE artillery_${room})
endforeach()
set_property(GLOBAL PROPERTY ARTILLERY_COMPONENT_artillery_LINKS ${rooms})

# Optional modules, which artillery::artillery does not link.
add_subdirectory(admin)
add_subdirectory(discovery_dht)
add_subdirectory(etcd)
add_subdirectory(rocksdb_store)
add_subdirectory(tls)
add_subdirectory(c)

# Parsing the standard library takes about a second in each translation unit. These modules have the same options.
if(ARTILLERY_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT ARTILLERY_SANITIZE)
  artillery_precompile(artillery_library_headers
    HEADERS <algorithm> <chrono> <deque> <filesystem> <functional> <map> <memory> <mutex> <optional> <set> <span> <sstream>
      <thread> <unordered_map> <variant> <vector>)
  set_target_properties(artillery_library_headers PROPERTIES POSITION_INDEPENDENT_CODE ON)
  foreach(room IN ITEMS net discovery membership replication node chains sim_protocols sim_driver)
    target_precompile_headers(artillery_${room} REUSE_FROM artillery_library_headers)
  endforeach()
endif()

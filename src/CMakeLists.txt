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

set(same_options net discovery membership replication node chains sim sim_protocols sim_driver etcd rocksdb_store tls
  discovery_dht c)
list(TRANSFORM same_options PREPEND artillery_)
artillery_precompile_standard(artillery_library_headers ${same_options})

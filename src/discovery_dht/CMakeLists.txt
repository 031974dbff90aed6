# The only module that needs libtorrent, and so the only one that can be missing.
if(NOT artillery_has_Libtorrent)
  return()
endif()

artillery_library(discovery_dht
  SOURCES io/goodbyes.cpp known_slots.cpp slot_list.cpp io/provider.cpp io/table.cpp
  LINKS base net discovery)
# Users of the library link libtorrent, but do not compile with its definitions.
target_link_libraries(artillery_discovery_dht PRIVATE libtorrent::libtorrent)
set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENT_discovery_dht_LINKS libtorrent::libtorrent)
set_source_files_properties(io/table.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

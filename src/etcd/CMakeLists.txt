# The only module that needs libcurl, and so it can be missing.
if(NOT artillery_has_Libcurl)
  return()
endif()

artillery_library(etcd
  SOURCES base64.cpp core.cpp failure.cpp gateway.cpp version_check.cpp
    io/address_cache.cpp io/etcd_table.cpp io/http_client.cpp io/settings.cpp
  LINKS base chains)
target_link_libraries(artillery_etcd PRIVATE CURL::libcurl $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
set_property(GLOBAL APPEND PROPERTY ARTILLERY_COMPONENT_etcd_LINKS CURL::libcurl)

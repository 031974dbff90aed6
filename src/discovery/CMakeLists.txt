artillery_library(discovery
  SOURCES
    types.cpp message.cpp announcer.cpp family_choice.cpp answers.cpp browser.cpp rate_limit.cpp service_table.cpp
    core.cpp record.cpp mdns/dns_sd.cpp mdns/mdns_link.cpp mdns/record_cache.cpp mdns/own_service.cpp
    mdns/pending_answers.cpp mdns/responder.cpp mdns/sd_browser.cpp mdns/mdns_core.cpp mdns/io/mdns_sockets.cpp
    mdns/io/mdns_provider.cpp merged_services.cpp finder.cpp io/providers.cpp io/periodic_provider.cpp
    io/own_addresses.cpp io/directory_provider.cpp io/links.cpp io/beacon_state.cpp io/beacon.cpp
    dns/io/dns_provider.cpp dns/watched_names.cpp seeker.cpp relay.cpp io/interface_choice.cpp
  LINKS base net)
# In larger units, an optimizing g++ 12 falsely reports the events of a variant as uninitialized.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  set_target_properties(artillery_discovery PROPERTIES UNITY_BUILD_BATCH_SIZE 8)
endif()
artillery_optional_parts(discovery PARTS "^mdns/" "^dns/" "^(record|io/directory_provider|io/periodic_provider)\\.cpp"
  "^io/own_addresses")

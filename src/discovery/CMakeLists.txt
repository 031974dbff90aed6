artillery_library(discovery
  SOURCES types.cpp message.cpp announcer.cpp family_choice.cpp answers.cpp browser.cpp rate_limit.cpp
          service_table.cpp core.cpp record.cpp mdns/dns_sd.cpp
          mdns/mdns_link.cpp mdns/record_cache.cpp mdns/own_service.cpp mdns/pending_answers.cpp mdns/responder.cpp
          mdns/sd_browser.cpp mdns/mdns_core.cpp mdns/mdns_sockets_binding.cpp mdns/mdns_provider_binding.cpp
          merged_services.cpp finder.cpp providers_binding.cpp periodic_provider_binding.cpp own_addresses_binding.cpp
          directory_provider_binding.cpp
          links_binding.cpp beacon_state_binding.cpp beacon.cpp dns/dns_provider_binding.cpp dns/watched_names.cpp
          seeker.cpp relay.cpp interface_choice_binding.cpp
  LINKS base net)
# In larger units, an optimizing g++ 12 falsely reports the events of a variant as uninitialized.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  set_target_properties(artillery_discovery PROPERTIES UNITY_BUILD_BATCH_SIZE 8)
endif()

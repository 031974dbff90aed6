artillery_test(discovery_tests
  SOURCES message_test.cpp core_test.cpp links_test.cpp world_test.cpp merged_services_test.cpp watched_names_test.cpp
          seek_test.cpp relay_test.cpp anycast_test.cpp finder_test.cpp
  LINKS discovery sim artillery_sim_discovery)

artillery_test(discovery_mdns_tests SOURCES mdns_core_test.cpp mdns_devices_test.cpp record_ages_test.cpp LINKS discovery)

artillery_test(discovery_beacon_tests
  SOURCES beacon_test.cpp processes_test.cpp providers_test.cpp dns_provider_test.cpp mdns_provider_test.cpp
  LINKS discovery
  LABELS tsan WAITS)
artillery_program(discovery_peer SOURCES discovery_peer.cpp LINKS discovery)
artillery_program(mdns_peer SOURCES mdns_peer.cpp LINKS discovery)
artillery_tier(system mdns_peer)
artillery_reuse_standard(artillery_world_headers discovery_peer mdns_peer)
if(TARGET discovery_beacon_tests)
  add_dependencies(discovery_beacon_tests discovery_peer)
  target_compile_definitions(discovery_beacon_tests PRIVATE "DISCOVERY_PEER=\"$<TARGET_FILE:discovery_peer>\"")
endif()

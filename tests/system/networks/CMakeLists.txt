artillery_tier(system)

# Each script except lab.sh, mdns.sh and disks.sh is a test (README.md). Builds with sanitizers omit these tests, which wait most
# of the time and run no code that other tests do not run.
if(NOT TARGET artillery OR ARTILLERY_SANITIZE)
  return()
endif()

set(environment "ARTILLERY=$<TARGET_FILE:artillery>")
if(ARTILLERY_EXAMPLES)
  list(APPEND environment "TWO_MACHINES=$<TARGET_FILE:example_two_machines>" "DNS_PEERS=$<TARGET_FILE:example_dns_peers>")
endif()

if(TARGET mdns_peer)
  list(APPEND environment "MDNS_PEER=$<TARGET_FILE:mdns_peer>" "AVAHI=${PROJECT_SOURCE_DIR}/build/avahi")
endif()

file(GLOB scripts CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.sh")
list(REMOVE_ITEM scripts "${CMAKE_CURRENT_SOURCE_DIR}/lab.sh" "${CMAKE_CURRENT_SOURCE_DIR}/mdns.sh"
  "${CMAKE_CURRENT_SOURCE_DIR}/disks.sh")
foreach(script IN LISTS scripts)
  get_filename_component(name "${script}" NAME_WE)
  add_test(NAME "network: ${name}" COMMAND bash "${script}")
  set_tests_properties("network: ${name}" PROPERTIES
    ENVIRONMENT "${environment}" SKIP_RETURN_CODE 77 TIMEOUT 120 LABELS network)
endforeach()

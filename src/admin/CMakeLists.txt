# Needs nlohmann-json, and so it can be missing. The command cannot do without it.
if(NOT artillery_has_json OR NOT (ARTILLERY_ADMIN OR ARTILLERY_TOOLS))
  return()
endif()

artillery_library(admin
  SOURCES
    control/control_server.cpp
    control/dispatcher.cpp
    control/listener.cpp
    control/lock_release.cpp
    control/message.cpp
    control/reply.cpp
    control/session.cpp
    front_ends.cpp
    guarded_executor.cpp
    http/connection.cpp
    http/latency.cpp
    http/metrics_text.cpp
    http/node_facts.cpp
    http/page_state.cpp
    http/server.cpp
    http/syntax.cpp
    reports/backup_json.cpp
    reports/chains_report.cpp
    reports/discovery_json.cpp
    reports/event_report.cpp
    reports/feed.cpp
    reports/log_monitors.cpp
    reports/report.cpp
    reports/state_times.cpp
    reports/tolerance.cpp
    requests/backup_request.cpp
    requests/chain_request.cpp
    requests/changes_request.cpp
    requests/key_request.cpp
    requests/lock_request.cpp
    requests/long_request.cpp
    requests/member_lookup.cpp
    requests/member_request.cpp
    requests/object_replies.cpp
    requests/object_request.cpp
    requests/owners_request.cpp
    requests/question.cpp
    requests/request_fields.cpp
    requests/resize_request.cpp
    requests/restore_request.cpp
    requests/state_request.cpp
    requests/status_request.cpp
    requests/life_cycle_request.cpp
    requests/log_request.cpp
    requests/table_request.cpp
    requests/talk_request.cpp
    server.cpp
    service.cpp
    text/address.cpp
    text/byte_json.cpp
    text/notation.cpp
    text/printable.cpp
  LINKS base net node chains)
target_link_libraries(artillery_admin PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
# Always a unity build, since the headers of Asio and JSON take most of the compile time.
set_target_properties(artillery_admin PROPERTIES UNITY_BUILD ON)
# Clients of the control socket link only these.
artillery_optional_parts(admin PARTS "^text/|^control/(message|reply)|_json")

add_custom_command(OUTPUT page.cpp
  COMMAND "${CMAKE_COMMAND}" -DOUTPUT=page.cpp -P "${CMAKE_CURRENT_SOURCE_DIR}/http/embed_page.cmake"
  DEPENDS http/embed_page.cmake http/page/page.html http/page/page.css http/page/page.js VERBATIM)
target_sources(artillery_admin PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/page.cpp")
set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/page.cpp" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# As for the command: see tools/CMakeLists.txt.
if(ARTILLERY_SANITIZE OR ARTILLERY_SHORT_BUILD)
  target_compile_options(artillery_admin PRIVATE -O0)
endif()

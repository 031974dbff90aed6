# The agent's option --http. Without cpp-httplib, the option fails with a message that says so.
if(artillery_has_httplib)
  add_custom_command(OUTPUT page.cpp
    COMMAND "${CMAKE_COMMAND}" -DOUTPUT=page.cpp -P "${CMAKE_CURRENT_SOURCE_DIR}/embed_page.cmake"
    DEPENDS embed_page.cmake page/page.html page/page.css page/page.js VERBATIM)
  add_library(artillery_http OBJECT
    connection.cpp latency.cpp metrics_text.cpp node_facts.cpp page_state.cpp server.cpp syntax.cpp page.cpp)
  set_source_files_properties(syntax.cpp "${CMAKE_CURRENT_BINARY_DIR}/page.cpp" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_link_libraries(artillery_http PRIVATE httplib::httplib)
else()
  add_library(artillery_http OBJECT latency.cpp server_absent.cpp)
endif()
target_link_libraries(artillery_http PRIVATE artillery_command artillery_warnings)
set_target_properties(artillery_http PROPERTIES UNITY_BUILD ON CXX_EXTENSIONS OFF)

# RESP and gRPC connections. The benchmarks in bench/ use them, too.
add_library(artillery_peer_protocols STATIC
  grpc_channel.cpp protobuf.cpp request_stream.cpp resp_connection.cpp resp_parser.cpp)
target_include_directories(artillery_peer_protocols PUBLIC "${PROJECT_SOURCE_DIR}/tools/artillery")
target_link_libraries(artillery_peer_protocols PUBLIC artillery_admin artillery_support PRIVATE artillery_warnings)
artillery_build_rules(artillery_peer_protocols)

# Only one file depends on the optional library, so that installing it compiles little again.
set_source_files_properties(grpc_channel.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(artillery_has_nghttp2)
  target_link_libraries(artillery_peer_protocols PRIVATE nghttp2::nghttp2)
  set_source_files_properties(grpc_channel.cpp PROPERTIES COMPILE_DEFINITIONS ARTILLERY_HAS_NGHTTP2)
endif()

# The load generator's clients, on top of these connections.
target_sources(artillery_load PRIVATE
  etcd_client.cpp etcd_target.cpp peer.cpp peer_url.cpp redis_client.cpp redis_plan.cpp redis_target.cpp)
target_link_libraries(artillery_load PUBLIC artillery_peer_protocols)

if(NOT TARGET artillery_tls)
  return()
endif()

# Its helpers have the names of those for membership.
set_source_files_properties(encrypted_discovery_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
artillery_test(encrypted_datagrams_tests
  SOURCES encrypted_cluster_test.cpp encrypted_discovery_test.cpp
  LINKS tls discovery membership
  LABELS tsan WAITS)

artillery_test(tls_tests
  SOURCES
    datagram_guard_test.cpp
    datagram_keys_test.cpp
    group_guard_test.cpp
    key_ring_test.cpp
    key_updates_test.cpp
    key_file_test.cpp
    stream_guard_test.cpp
  LINKS tls net base
  LABELS tsan WAITS)

artillery_program(exit_while_running SOURCES exit_while_running.cpp LINKS tls net base)
artillery_reuse_standard(artillery_world_headers exit_while_running)
target_include_directories(exit_while_running PRIVATE "${PROJECT_SOURCE_DIR}/tests")
add_test(NAME "tls: a program exits while another thread makes connections" COMMAND exit_while_running)
set_tests_properties("tls: a program exits while another thread makes connections" PROPERTIES TIMEOUT 60)

artillery_test(encrypted_streams_tests
  SOURCES certificates_test.cpp modules_test.cpp roles_test.cpp replicated_log_test.cpp
  LINKS node tls replication membership net base
  LABELS tsan WAITS)

if(TARGET artillery_sim_membership)
  artillery_test(sealed_membership_tests SOURCES sealed_membership_test.cpp LINKS tls membership sim artillery_sim_membership)
endif()

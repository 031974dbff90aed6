artillery_test(node_tests
  SOURCES chain_bootstrap_orders_test.cpp chain_bootstrap_test.cpp chain_founders_test.cpp chain_keys_test.cpp chain_lives_test.cpp chain_tags_test.cpp config_test.cpp
    other_settings_test.cpp peer_survey_test.cpp voter_keeper_test.cpp resize_test.cpp
    loss_recovery_test.cpp keys_tag_test.cpp life_cycle_test.cpp log_copies_test.cpp node_directory_test.cpp replica_survey_test.cpp voter_links_test.cpp write_remark_test.cpp chain_backup_test.cpp
    original_probe_test.cpp returning_node_test.cpp
  LINKS node)
target_compile_definitions(node_tests PRIVATE RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/system/released")
# These tests use real sockets on loopback.
artillery_test(node_socket_tests
  SOURCES metrics_test.cpp node_engine_test.cpp node_force_test.cpp node_leave_test.cpp node_restart_test.cpp node_storage_test.cpp node_talk_test.cpp node_backup_test.cpp
    node_test.cpp node_maps_test.cpp node_resize_test.cpp
    node_views_test.cpp node_warnings_test.cpp
    released_data_test.cpp node_log_test.cpp log_backup_test.cpp log_adoption_test.cpp
  LINKS node
  LABELS tsan WAITS)
target_compile_definitions(node_socket_tests PRIVATE RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/system/released")
# Errors of g++ with temporaries in coroutines are only visible under its own address sanitizer.
artillery_test(coroutine_calls_tests SOURCES coroutine_calls_test.cpp LINKS node discovery membership replication TIER system)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT ARTILLERY_SANITIZE)
  set_target_properties(coroutine_calls_tests PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  target_compile_options(coroutine_calls_tests PRIVATE -fsanitize=address)
  target_link_options(coroutine_calls_tests PRIVATE -fsanitize=address)
endif()
artillery_test(start_and_end_tests SOURCES start_and_end_test.cpp LINKS node discovery membership replication LABELS tsan WAITS)
artillery_test(offline_backup_tests SOURCES offline_backup_test.cpp LINKS node replication WAITS)
target_compile_definitions(offline_backup_tests PRIVATE RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/system/released")

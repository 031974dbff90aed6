add_subdirectory(bench)

# The whole command except the agent and main(). Tests and the demo use the same code.
add_library(artillery_command STATIC
  # The files that include CLI11 come first, so that few units of the unity build include it.
  command_line/data_options.cpp
  command_line/help_format.cpp
  command_line/message_options.cpp
  command_line/network_options.cpp
  command_line/object_options.cpp
  command_line/peer_options.cpp
  command_line/program.cpp
  command_line/shared_options.cpp
  command_line/usage_errors.cpp
  command_line/verbatim_words.cpp
  commands/advertise.cpp
  commands/agent.cpp
  commands/announce.cpp
  commands/answer.cpp
  commands/backup_directory.cpp
  commands/backup_folder.cpp
  commands/backup_restore.cpp
  commands/chain_restore.cpp
  commands/bench.cpp
  commands/bench_report.cpp
  commands/can_stop.cpp
  commands/chain.cpp
  commands/chain_rebuild.cpp
  commands/chain_resize.cpp
  commands/changes.cpp
  commands/config.cpp
  commands/discover.cpp
  commands/drain.cpp
  commands/log.cpp
  commands/recover.cpp
  commands/event.cpp
  commands/forget.cpp
  commands/get.cpp
  commands/id.cpp
  commands/join.cpp
  commands/key.cpp
  commands/leave.cpp
  commands/lock.cpp
  commands/members.cpp
  commands/metrics.cpp
  commands/monitor.cpp
  commands/owners.cpp
  commands/put_cas_del.cpp
  commands/query.cpp
  commands/reachability.cpp
  commands/reload.cpp
  commands/scan.cpp
  commands/seek.cpp
  commands/send.cpp
  commands/state.cpp
  commands/status.cpp
  commands/tags.cpp
  commands/txn_add_append.cpp
  commands/version.cpp
  commands/watch.cpp
  config/agent_file.cpp
  bench/cli/caveats.cpp
  bench/cli/chain_lookup.cpp
  bench/cli/preconditions.cpp
  bench/cli/property_reader.cpp
  bench/cli/result_rows.cpp
  bench/cli/run.cpp
  bench/cli/run_settings.cpp
  bench/cli/summary.cpp
  bench/cli/ycsb_summary.cpp
  bench/cli/ycsb_workload.cpp
  config/event_script.cpp
  config/memory_plan.cpp
  config/settings.cpp
  config/suggestion.cpp
  control/arrival.cpp
  control/client.cpp
  control/reply.cpp
  control/socket_path.cpp
  network/authority.cpp
  network/discovery_run.cpp
  network/key_support.cpp
  network/local_address.cpp
  network/providers.cpp
  output/chains_text.cpp
  output/event_text.cpp
  output/member_text.cpp
  output/print.cpp
  output/problem_list.cpp
  output/progress_line.cpp
  output/reader_watch.cpp
  output/replica_text.cpp
  output/screen.cpp
  output/status_text.cpp
  output/table.cpp
  output/version_line.cpp
  redis/chain_outages.cpp
  redis/client_table.cpp
  redis/cluster_commands.cpp
  redis/commands.cpp
  redis/connection_commands.cpp
  redis/conversation.cpp
  redis/cursor_table.cpp
  redis/error_replies.cpp
  redis/evaluation.cpp
  redis/glob.cpp
  redis/keyspace_commands.cpp
  redis/notifier.cpp
  redis/object_calls.cpp
  redis/object_commands.cpp
  redis/object_steps.cpp
  redis/pattern_index.cpp
  redis/put_run.cpp
  redis/reply_writer.cpp
  redis/request_reader.cpp
  redis/subscription_commands.cpp
  redis/transaction_commands.cpp
  redis/words.cpp
  redis/workspace.cpp
  requests/backup_transfer.cpp
  requests/follow.cpp
  requests/inquiry.cpp
  requests/object_messages.cpp
  system/announced_program.cpp
  system/file_content.cpp
  system/locked_program.cpp
  agent/engine.cpp
  system/process_memory.cpp
)
target_include_directories(artillery_command PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(artillery_command
  PUBLIC artillery_admin artillery_chains artillery_load artillery_node artillery_results artillery_support
    CLI11::CLI11 nlohmann_json::nlohmann_json
  PRIVATE artillery_warnings)
# Only one file depends on each optional component, so that adding a component compiles little again.
set_source_files_properties(agent/engine.cpp network/authority.cpp network/key_support.cpp network/providers.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(TARGET artillery_etcd)
  target_link_libraries(artillery_command PRIVATE artillery_etcd)
  set_source_files_properties(network/authority.cpp PROPERTIES COMPILE_DEFINITIONS ARTILLERY_HAS_ETCD)
endif()
if(TARGET artillery_discovery_dht)
  target_link_libraries(artillery_command PRIVATE artillery_discovery_dht)
  set_source_files_properties(network/providers.cpp PROPERTIES COMPILE_DEFINITIONS ARTILLERY_HAS_DHT)
endif()
if(TARGET artillery_tls)
  target_link_libraries(artillery_command PRIVATE artillery_tls)
  set_source_files_properties(network/key_support.cpp PROPERTIES COMPILE_DEFINITIONS ARTILLERY_HAS_TLS)
endif()
# Likewise for the commit. Git's log of HEAD changes with it, and lets CMake configure again.
set(commit "")
if(EXISTS "${PROJECT_SOURCE_DIR}/.git")
  execute_process(COMMAND git rev-parse --short=8 HEAD WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(EXISTS "${PROJECT_SOURCE_DIR}/.git/logs/HEAD")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/.git/logs/HEAD")
endif()
set_source_files_properties(output/version_line.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_DEFINITIONS "ARTILLERY_COMMIT=\"${commit}\"")
target_link_libraries(artillery_command PRIVATE artillery_report)
# Always a unity build, since headers of the same few libraries take most of the compile time.
set_target_properties(artillery_command PROPERTIES UNITY_BUILD ON CXX_EXTENSIONS OFF)
if(NOT CMAKE_UNITY_BUILD_BATCH_SIZE STREQUAL "0")
  set_target_properties(artillery_command PROPERTIES UNITY_BUILD_BATCH_SIZE 22)  # CLI11 in two units
endif()

artillery_program(artillery
  SOURCES
    agent/agent.cpp
    agent/client_limits.cpp
    agent/config_check.cpp
    agent/configuration.cpp
    agent/data_layout.cpp
    agent/event_loops.cpp
    agent/events/agent_log.cpp
    agent/events/line_printer.cpp
    agent/events/line_writer.cpp
    agent/own_tags.cpp
    agent/reloader.cpp
    agent/script_process.cpp
    agent/script_runner.cpp
    agent/tag_file.cpp
    main.cpp
    redis/server/client_turns.cpp
    redis/server/redis_server.cpp
    redis/server/redis_service.cpp
    redis/server/redis_session.cpp
  LINKS artillery_command chains node)
if(ARTILLERY_STATIC_RUNTIME)
  target_link_options(artillery PRIVATE -static-libstdc++)
endif()
set_target_properties(artillery PROPERTIES UNITY_BUILD ON)
if(TARGET artillery_rocksdb_store)
  target_link_libraries(artillery_command PRIVATE artillery_rocksdb_store)
  set_source_files_properties(agent/engine.cpp PROPERTIES COMPILE_DEFINITIONS ARTILLERY_HAS_ROCKSDB)
endif()

# The manual page and the completion scripts, made from the definitions of the command's options.
artillery_program(artillery_pages
  SOURCES pages/completion.cpp pages/description.cpp pages/main.cpp pages/manual_page.cpp pages/reference_page.cpp
  LINKS artillery_command)
set_target_properties(artillery_pages PROPERTIES UNITY_BUILD ON)
set(pages artillery.1 artillery.bash _artillery artillery.fish)
foreach(page IN LISTS pages)
  add_custom_command(OUTPUT "${page}" COMMAND artillery_pages "${page}" > "${page}" DEPENDS artillery_pages VERBATIM)
endforeach()
add_custom_target(artillery_written_pages ALL DEPENDS ${pages})
artillery_tier(system artillery_pages artillery_written_pages)

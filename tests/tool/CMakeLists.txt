# Without its two libraries the command does not exist.
if(NOT TARGET artillery_command)
  return()
endif()

artillery_test(tool_tests
  SOURCES command_line_test.cpp config_test.cpp control_message_test.cpp control_socket_test.cpp line_writer_test.cpp notation_test.cpp
    memory_plan_test.cpp redis_fairness_test.cpp
    output_test.cpp status_text_test.cpp redis_runs_test.cpp redis_test.cpp phase_test.cpp workload_test.cpp ycsb_test.cpp
    "${PROJECT_SOURCE_DIR}/tools/artillery/agent/events/line_writer.cpp"
  LINKS artillery_command
  LABELS tool)

# Tests real agents and the demo as processes.
artillery_test(tool_process_tests
  SOURCES agent_test.cpp bench_test.cpp demo_test.cpp discovery_test.cpp lock_test.cpp objects_test.cpp processes.cpp
    talk_test.cpp
  LINKS artillery_demo_parts base
  LABELS tool WAITS)
target_compile_definitions(tool_process_tests PRIVATE
  "ARTILLERY_COMMAND=\"$<TARGET_FILE:artillery>\"" "ARTILLERY_DEMO=\"$<TARGET_FILE:artillery_demo>\"")
add_dependencies(tool_process_tests artillery artillery_demo)
if(TARGET artillery_tls)
  target_sources(tool_process_tests PRIVATE key_test.cpp)
endif()

add_test(NAME "tool: the demo" COMMAND artillery_demo)
set_tests_properties("tool: the demo" PROPERTIES TIMEOUT 60 LABELS tool)

find_program(ARTILLERY_PYTHON python3 HINTS /usr/bin)

# A build with sanitizers takes more memory and time than the test allows.
if(ARTILLERY_PYTHON AND NOT ARTILLERY_SANITIZE)
  foreach(threads IN ITEMS 1 3)
    set(of_redis "tool: clients of Redis, --threads ${threads}")
    set(of_replica "tool: idle and faulty clients of a replica, --threads ${threads}")
    add_test(NAME "${of_redis}"
      COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/redis-clients.sh" $<TARGET_FILE:artillery>
        "${PROJECT_SOURCE_DIR}/build/redis-clients" --threads ${threads})
    add_test(NAME "${of_replica}"
      COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/disturbances.py" $<TARGET_FILE:artillery> ${threads})
    set_tests_properties("${of_redis}" "${of_replica}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120 LABELS "tool;system")
  endforeach()
endif()

add_test(NAME "tool: the agent answers as redis-server does"
  COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/redis-comparison.sh" $<TARGET_FILE:artillery>
    "${PROJECT_SOURCE_DIR}/build/redis-clients")
set_tests_properties("tool: the agent answers as redis-server does" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120
  LABELS "tool;system")

if(ARTILLERY_PYTHON)
  add_test(NAME "tool: clients of Redis with many chains"
    COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/redis_chains.py" $<TARGET_FILE:artillery>
      "${PROJECT_SOURCE_DIR}/build/redis-clients")
  set_tests_properties("tool: clients of Redis with many chains" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180
    LABELS "tool;system")
endif()

# The agent's option --http.
if(ARTILLERY_PYTHON)
  foreach(subject IN ITEMS requests health majority viewers counts figures alerts prometheus)
    add_test(NAME "tool: HTTP, ${subject}"
      COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/http_test.py" ${subject} $<TARGET_FILE:artillery>
        "${PROJECT_SOURCE_DIR}/build/prometheus/usr/bin/promtool")
    set_tests_properties("tool: HTTP, ${subject}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120 LABELS tool)
  endforeach()
  set_property(TEST "tool: HTTP, alerts" "tool: HTTP, prometheus" APPEND PROPERTY LABELS system)
  set_tests_properties("tool: HTTP, alerts" PROPERTIES ${artillery_computing_tests} TIMEOUT 300)
  if(NOT ARTILLERY_SANITIZE)
    add_test(NAME "tool: the live page in Chromium"
      COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/page_test.py" $<TARGET_FILE:artillery>)
    set_tests_properties("tool: the live page in Chromium" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "tool;long")
  endif()
endif()

# Sanitizers make system calls that the unit forbids.
if(ARTILLERY_PYTHON AND TARGET artillery_tls AND NOT ARTILLERY_SANITIZE)
  set(confined "tool: every feature of the agent works under the filter of the systemd unit")
  add_test(NAME "${confined}"
    COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/confinement_test.py" $<TARGET_FILE:artillery>
      $<TARGET_EXISTS:artillery_discovery_dht>
      $<TARGET_EXISTS:artillery_rocksdb_store> $<TARGET_EXISTS:artillery_etcd>)
  set_tests_properties("${confined}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "tool;system")
endif()

# Each subject is a class of tests in the script.
if(ARTILLERY_PYTHON)
  foreach(subject IN ITEMS Reload StoredTags Limits Scripts Locks Monitor Input Backup State Groups OlderAgent)
    add_test(NAME "tool: running agents, ${subject}"
      COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/running_agents.py" $<TARGET_FILE:artillery>
        "${PROJECT_SOURCE_DIR}/build/released/27cdf93/artillery" ${subject})
    set_tests_properties("tool: running agents, ${subject}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120 LABELS tool)
  endforeach()
  set_tests_properties("tool: running agents, OlderAgent" PROPERTIES LABELS "tool;long" FIXTURES_REQUIRED artillery_27cdf93)
endif()

if(ARTILLERY_PYTHON)
  foreach(subject IN ITEMS objects operation backups lost_chain cloned_directory bad_input one_chain engine unreachable_etcd etcd
      full_etcd health no_chain stray_backup)
    add_test(NAME "tool: many chains, ${subject}"
      COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/chains_test.py" ${subject} $<TARGET_FILE:artillery>
        $<TARGET_EXISTS:artillery_rocksdb_store> $<TARGET_EXISTS:artillery_etcd>
        "${PROJECT_SOURCE_DIR}/build/storage-peers/usr/bin/etcd")
    set_tests_properties("tool: many chains, ${subject}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS tool)
  endforeach()
  set_property(TEST "tool: many chains, lost_chain" "tool: many chains, bad_input" "tool: many chains, etcd"
    "tool: many chains, stray_backup"
    "tool: many chains, full_etcd" "tool: many chains, health"
    APPEND PROPERTY LABELS system)
endif()

# The completion scripts and the manual page.
foreach(subject IN ITEMS bash zsh fish manual)
  add_test(NAME "tool: pages for ${subject}"
    COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/pages.sh" "${subject}" "${PROJECT_BINARY_DIR}/tools/artillery")
  set_tests_properties("tool: pages for ${subject}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 60 LABELS "tool;system")
endforeach()

add_subdirectory(peers)

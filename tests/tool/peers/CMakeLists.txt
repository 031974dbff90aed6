# The clients of `artillery bench --target`.
artillery_test(peer_client_tests
  SOURCES parsers_test.cpp redis_client_test.cpp redis_plan_test.cpp
  LINKS artillery_load
  LABELS tool)

if(NOT ARTILLERY_PYTHON)
  return()
endif()
set(subjects redis redis_faults redis_cleanup redis_refusals redis_eviction redis_idle redis_threads redis_port
  lost_agent full_agent)
if(artillery_has_nghttp2)
  list(APPEND subjects etcd etcd_faults etcd_learner etcd_streams wrong_servers)
endif()
foreach(subject IN LISTS subjects)
  add_test(NAME "tool: bench --target, ${subject}"
    COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/servers_test.py" ${subject} $<TARGET_FILE:artillery>
      "${PROJECT_SOURCE_DIR}/build/storage-peers/usr/bin")
  set_tests_properties("tool: bench --target, ${subject}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "tool;system")
endforeach()

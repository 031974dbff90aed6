artillery_tier(system)

# A node as the guest of a program that uses ordinary Asio idioms.
if(TARGET artillery_admin)
  artillery_test(embedding_tests SOURCES cancellation_test.cpp guest_test.cpp messages_test.cpp modules_test.cpp
    LINKS admin chains node discovery membership replication LABELS tsan WAITS)
  artillery_test(contract_tests SOURCES contract_test.cpp LINKS admin chains node LABELS tsan WAITS)
  if(TARGET artillery_rocksdb_store)
    target_link_libraries(embedding_tests PRIVATE artillery_rocksdb_store)
    target_compile_definitions(embedding_tests PRIVATE HAS_ROCKSDB)
  endif()
endif()

find_program(ARTILLERY_PYTHON python3 HINTS /usr/bin)
if(ARTILLERY_PYTHON AND ARTILLERY_EXAMPLES AND TARGET artillery)
  set(name "share_files: a transfer resumes after sleep and restart, and stays in its directory")
  add_test(NAME "${name}" COMMAND "${ARTILLERY_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/share_files.py"
    $<TARGET_FILE:example_share_files> $<TARGET_FILE:artillery>)
  set_tests_properties("${name}" PROPERTIES TIMEOUT 200 LABELS network)
endif()

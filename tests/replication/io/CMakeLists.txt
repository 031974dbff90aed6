# Tests the parts of replication that use threads and sockets. tests/replication tests its pure parts.
artillery_test(replication_io_tests
  SOURCES backup_test.cpp chain_test.cpp memory_store_test.cpp operations_test.cpp register_force_test.cpp register_test.cpp
    register_trouble_test.cpp register_voters_test.cpp
    threads_test.cpp trouble_test.cpp views_test.cpp replicated_log_test.cpp
  LINKS replication net base
  LABELS tsan WAITS)
# It replaces the system's clocks.
artillery_test(paused_machine_tests SOURCES paused_machine_test.cpp LINKS replication net base WAITS)

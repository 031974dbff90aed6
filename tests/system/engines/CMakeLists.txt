artillery_tier(system)

# disk_state_machine with real files and real nodes.
artillery_test(disk_machine_tests
  SOURCES disk_machine_test.cpp poison_test.cpp snapshot_directory_test.cpp streaming_test.cpp
  LINKS node LABELS tsan WAITS)

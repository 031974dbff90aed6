# Transactions, scans, watches, lifetimes, commands and large values, through nodes with real sockets.
artillery_test(data_model_tests
  SOURCES basic_writes_test.cpp held_lock_test.cpp
    commands_test.cpp large_values_test.cpp lifetimes_test.cpp lock_queue_test.cpp put_some_test.cpp routing_test.cpp
    scans_test.cpp transactions_test.cpp watches_test.cpp "${PROJECT_SOURCE_DIR}/src/sim/protocols/chain_store.cpp"
  LINKS node replication
  LABELS tsan WAITS)

# The simulator as users get it. These tests include public headers only.
artillery_test(sim_product_tests
  SOURCES checker_test.cpp driver_test.cpp protocols_test.cpp runner_test.cpp
  LINKS sim_driver sim_protocols
  LABELS tsan TIER system)

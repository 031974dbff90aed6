# Left out under a sanitizer or an emulator, where everything takes several times as much processor time.
if(ARTILLERY_SANITIZE OR CMAKE_CROSSCOMPILING_EMULATOR)
  return()
endif()
artillery_test(idle_tests SOURCES idle_test.cpp LINKS node discovery membership replication net base)

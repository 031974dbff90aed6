if(NOT TARGET artillery_admin)
  return()
endif()

artillery_test(admin_tests SOURCES http_syntax_test.cpp server_test.cpp tolerance_test.cpp LINKS admin LABELS tsan WAITS)

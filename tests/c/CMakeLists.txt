if(NOT TARGET artillery_c)
  return()
endif()

artillery_test(c_tests SOURCES interface_test.cpp LINKS artillery_c Threads::Threads LABELS tsan WAITS)

# Python cannot load a library that needs the runtime of a sanitizer.
if(NOT ARTILLERY_SANITIZE)
  set(tests "${CMAKE_CURRENT_SOURCE_DIR}")
  artillery_python_test("python: objects, members and events" python "${tests}/python_api.py")
  artillery_python_test("python: shared state, owners and groups" python "${tests}/python_state.py")
  artillery_python_test("python: sessions and locks" python "${tests}/python_locks.py")
  artillery_python_test("python: locks of processes that fail, fork and exit" "python;system" "${tests}/python_lock_faults.py")
  artillery_python_test("python: the wheel is all that a new environment needs" "python;system" "${tests}/python_wheel.py")
  artillery_python_test("python: garbage collection, Ctrl-C, fork and exit" python "${tests}/python_lifetime.py")
  artillery_python_test("python: the package installs offline, and matches the header" "python;system" "${tests}/python_package.py")
endif()

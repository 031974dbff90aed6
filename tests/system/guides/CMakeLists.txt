artillery_tier(system)

# The guides of the manual, and the site (README.md). Builds with sanitizers omit these tests, which run no code that
# other tests do not run.
if(ARTILLERY_SANITIZE OR NOT EXISTS /usr/bin/python3)
  return()
endif()

set(run /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/run.py")
add_test(NAME "docs: the blocks of the guides are marked, and their excerpts match" COMMAND ${run})
add_test(NAME "docs: the flags and settings that the manual names exist"
  COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/names_test.py")
set(site "docs: the site builds without warnings, and all its links work")
add_test(NAME "${site}" COMMAND /usr/bin/python3 "${PROJECT_SOURCE_DIR}/tools/site/build.py" "${CMAKE_CURRENT_BINARY_DIR}/site")
set(planted "docs: a public name without a comment is reported")
add_test(NAME "${planted}" COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/interface_test.py")
set(browsed "docs: the site works from files in a browser")
add_test(NAME "${browsed}"
  COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/site_test.py" "${CMAKE_CURRENT_BINARY_DIR}/site")
set_tests_properties("${site}" "${planted}" "${browsed}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 120)
set_tests_properties("${site}" PROPERTIES FIXTURES_SETUP site TIMEOUT 600 ${artillery_computing_tests})
set_tests_properties("${browsed}" PROPERTIES FIXTURES_REQUIRED site TIMEOUT 300)

# The guides use keys, and two examples.
if(NOT TARGET artillery OR NOT TARGET artillery_tls OR NOT ARTILLERY_EXAMPLES)
  return()
endif()
if(artillery_has_sqlite AND TARGET artillery_admin)
  add_test(NAME "docs: the generated pages match the code"
    COMMAND /usr/bin/python3 "${PROJECT_SOURCE_DIR}/tools/site/reference.py" check "${PROJECT_BINARY_DIR}")
  set_tests_properties("docs: the generated pages match the code" PROPERTIES TIMEOUT 200)
endif()
file(GLOB pages CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/docs/*/*.md" "${PROJECT_SOURCE_DIR}/README.md")
# A page that gets its first command needs a new test.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${pages})
foreach(page IN LISTS pages)
  file(STRINGS "${page}" commands REGEX "^<!-- (unseen )?on ")
  if(NOT commands)
    continue()
  endif()
  get_filename_component(name "${page}" NAME_WE)
  if(name STREQUAL "benchmarking" AND NOT artillery_has_nghttp2)
    continue()
  endif()
  add_test(NAME "network: guide ${name}"
    COMMAND ${run} --artillery $<TARGET_FILE:artillery> --examples "${PROJECT_BINARY_DIR}/examples" "${name}")
  set_tests_properties("network: guide ${name}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 200 LABELS network)
endforeach()

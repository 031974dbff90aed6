# Stands in for a port of vcpkg. Asio is a copy of this machine's headers. The build finds the other libraries where they are.
set(VCPKG_POLICY_EMPTY_PACKAGE enabled)
if(PORT STREQUAL "asio")
  file(COPY /usr/include/asio /usr/include/asio.hpp DESTINATION "${CURRENT_PACKAGES_DIR}/include")
endif()

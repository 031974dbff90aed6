# cpack runs this script before it makes the packages. It adds what only Debian's packages have, and moves files to the
# places that Debian's programs read.
set(command "${CPACK_TEMPORARY_DIRECTORY}/command")
set(development "${CPACK_TEMPORARY_DIRECTORY}/development")
set(document_folders "${development}/usr/share/doc/libartillery-dev")

if(EXISTS "${command}")
  list(APPEND document_folders "${command}/usr/share/doc/artillery")
  if(CPACK_ARTILLERY_COMMAND)
    execute_process(COMMAND strip -o "${command}/usr/bin/artillery" "${CPACK_ARTILLERY_COMMAND}" COMMAND_ERROR_IS_FATAL ANY)
  endif()
  file(MAKE_DIRECTORY "${command}/etc/default")
  file(COPY_FILE "${CMAKE_CURRENT_LIST_DIR}/artillery.default" "${command}/etc/default/artillery")
  file(COPY "${CMAKE_CURRENT_LIST_DIR}/../agent.toml" DESTINATION "${command}/etc/artillery" NO_SOURCE_PERMISSIONS)
  file(COPY "${CMAKE_CURRENT_LIST_DIR}/configuration.conf" DESTINATION "${command}/usr/lib/systemd/system/artillery.service.d"
    NO_SOURCE_PERMISSIONS)
  file(RENAME "${command}/usr/share/zsh/site-functions" "${command}/usr/share/zsh/vendor-completions")
  execute_process(COMMAND gzip -9n "${command}/usr/share/man/man1/artillery.1" COMMAND_ERROR_IS_FATAL ANY)
endif()

# cpack strips programs only.
file(GLOB_RECURSE libraries "${development}/usr/lib/*.a")
execute_process(COMMAND strip --strip-debug --enable-deterministic-archives ${libraries} COMMAND_ERROR_IS_FATAL ANY)

# All notices go into the file `copyright`, since images for containers leave out the other files of that folder.
file(READ "${CPACK_ARTILLERY_SOURCE}/LICENSE-MIT" licence)
file(READ "${CPACK_ARTILLERY_SOURCE}/THIRD-PARTY-NOTICES" notices)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(documents IN LISTS document_folders)
  file(WRITE "${documents}/copyright"
    "artillery is licensed under the Apache License, version 2.0 (on Debian in /usr/share/common-licenses/Apache-2.0),\n"
    "or under the MIT license, at your option.\n\n${licence}\n${notices}")
  file(COPY_FILE "${CPACK_ARTILLERY_SOURCE}/CHANGELOG.md" "${documents}/changelog")
  file(WRITE "${documents}/changelog.Debian"
    "artillery (${CPACK_PACKAGE_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE}) unstable; urgency=medium\n\n"
    "  * The changes are in changelog.gz.\n\n -- ${CPACK_DEBIAN_PACKAGE_MAINTAINER}  ${date}\n")
  execute_process(COMMAND gzip -9n "${documents}/changelog" "${documents}/changelog.Debian" COMMAND_ERROR_IS_FATAL ANY)
endforeach()

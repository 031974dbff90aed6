# Installs two components: `development` is the library for users who build programs, `command` is the artillery command.
# Each module of the library has its own export set, so that it can be loaded without the others.
include(CMakePackageConfigHelpers)
include(ArtilleryPkgConfig)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME development)
set(artillery_package_dir "${CMAKE_INSTALL_LIBDIR}/cmake/artillery")
set(components ${artillery_chosen_components})
get_property(left_out GLOBAL PROPERTY ARTILLERY_COMPONENT_artillery_LINKS)
list(REMOVE_ITEM left_out ${components})
if(NOT left_out)
  list(APPEND components artillery)
endif()

install(DIRECTORY "${PROJECT_SOURCE_DIR}/include/artillery" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}"
  FILES_MATCHING PATTERN "*.hpp")
install(FILES "${PROJECT_BINARY_DIR}/include/artillery/detail/asio_of_library.hpp"
  DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/artillery/detail")
if("c" IN_LIST components)
  install(FILES "${PROJECT_SOURCE_DIR}/include/artillery.h" DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}")
endif()

# Writes the dependencies of each component into the package file, where the loader reads them.
set(ARTILLERY_COMPONENT_TABLE "")
foreach(component IN LISTS components)
  get_property(built_on GLOBAL PROPERTY ARTILLERY_COMPONENT_${component}_LINKS)
  string(APPEND ARTILLERY_COMPONENT_TABLE "set(artillery_${component}_built_on ${built_on})\n")
  install(TARGETS artillery_${component} EXPORT artillery_${component}_targets
    ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}")
  install(EXPORT artillery_${component}_targets
    FILE artillery-${component}-targets.cmake NAMESPACE artillery:: DESTINATION "${artillery_package_dir}")
  artillery_install_pkg_config(${component} ${built_on})
endforeach()
set(ARTILLERY_COMPONENT_LIST ${components})

configure_package_config_file("${PROJECT_SOURCE_DIR}/cmake/artillery-config.cmake.in"
  "${PROJECT_BINARY_DIR}/artillery-config.cmake" INSTALL_DESTINATION "${artillery_package_dir}"
  NO_SET_AND_CHECK_MACRO NO_CHECK_REQUIRED_COMPONENTS_MACRO)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/artillery-config-version.cmake" COMPATIBILITY SameMajorVersion)
install(FILES
  "${PROJECT_BINARY_DIR}/artillery-config.cmake"
  "${PROJECT_BINARY_DIR}/artillery-config-version.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/ArtilleryFindLibrary.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/FindAsio.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/FindLibcurl.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/FindLibtorrent.cmake"
  "${PROJECT_SOURCE_DIR}/cmake/FindRocksdb.cmake"
  DESTINATION "${artillery_package_dir}")
# Not below doc/, which images for containers leave out.
install(DIRECTORY "${PROJECT_SOURCE_DIR}/examples" DESTINATION "${CMAKE_INSTALL_DATADIR}/artillery"
  PATTERN CMakeLists.txt EXCLUDE PATTERN __pycache__ EXCLUDE)
install(FILES LICENSE LICENSE-MIT LICENSE-APACHE THIRD-PARTY-NOTICES DESTINATION "${CMAKE_INSTALL_DOCDIR}" COMPONENT licences)

if(TARGET artillery)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME command)
  install(TARGETS artillery)
  set(pages "${PROJECT_BINARY_DIR}/tools/artillery")
  install(FILES "${pages}/artillery.1" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1")
  install(FILES "${pages}/artillery.bash" DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" RENAME artillery)
  install(FILES "${pages}/_artillery" DESTINATION "${CMAKE_INSTALL_DATADIR}/zsh/site-functions")
  install(FILES "${pages}/artillery.fish" DESTINATION "${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d")
  install(FILES "${PROJECT_SOURCE_DIR}/tools/packaging/agent.toml" DESTINATION "${CMAKE_INSTALL_DATADIR}/artillery")
  install(DIRECTORY "${PROJECT_SOURCE_DIR}/tools/packaging/monitoring/" DESTINATION "${CMAKE_INSTALL_DATADIR}/artillery")
  # The unit contains the path of the command, which is known when the command is installed.
  install(CODE "
    set(ARTILLERY_COMMAND \"${CMAKE_INSTALL_BINDIR}/artillery\")
    cmake_path(ABSOLUTE_PATH ARTILLERY_COMMAND BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}\")
    configure_file(\"${PROJECT_SOURCE_DIR}/tools/packaging/artillery.service.in\" \"${PROJECT_BINARY_DIR}/artillery.service\" @ONLY)")
  install(FILES "${PROJECT_BINARY_DIR}/artillery.service" DESTINATION lib/systemd/system)
endif()

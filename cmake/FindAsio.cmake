# Finds standalone Asio, which has no CMake package, and defines the interface target asio::asio. This file is installed
# with artillery's package file, since users of artillery need the same target.

find_package(Threads QUIET)

# A project that contains artillery may bring its own Asio, as a target or as an include folder.
get_directory_property(asio_hints INCLUDE_DIRECTORIES)
if(TARGET asio::asio)
  get_target_property(asio_hints asio::asio INTERFACE_INCLUDE_DIRECTORIES)
  list(TRANSFORM asio_hints REPLACE "^\\$<BUILD_INTERFACE:(.*)>$" "\\1")
endif()
find_path(Asio_INCLUDE_DIR NAMES asio/version.hpp PATHS ${asio_hints} NO_DEFAULT_PATH DOC "Folder that holds asio/")
# artillery's package file names the folder that the library was built with.
find_path(Asio_INCLUDE_DIR NAMES asio/version.hpp HINTS ${Asio_INCLUDE_DIR_OF_LIBRARY})
if(NOT Asio_INCLUDE_DIR)
  find_package(PkgConfig QUIET)
  if(PkgConfig_FOUND)
    pkg_check_modules(asio_pc QUIET asio)
  endif()
  find_path(Asio_INCLUDE_DIR NAMES asio/version.hpp PATHS ${asio_pc_INCLUDE_DIRS})
endif()
mark_as_advanced(Asio_INCLUDE_DIR)

if(Asio_INCLUDE_DIR AND EXISTS "${Asio_INCLUDE_DIR}/asio/version.hpp")
  # 102201 means 1.22.1: major * 100000 + minor * 100 + patch
  file(STRINGS "${Asio_INCLUDE_DIR}/asio/version.hpp" asio_version_line REGEX "^#define ASIO_VERSION [0-9]+")
  string(REGEX REPLACE "^#define ASIO_VERSION ([0-9]+).*" "\\1" Asio_VERSION_NUMBER "${asio_version_line}")
  if(Asio_VERSION_NUMBER MATCHES "^[0-9]+$")
    math(EXPR asio_version_major "${Asio_VERSION_NUMBER} / 100000")
    math(EXPR asio_version_minor "${Asio_VERSION_NUMBER} / 100 % 1000")
    math(EXPR asio_version_patch "${Asio_VERSION_NUMBER} % 100")
    set(Asio_VERSION "${asio_version_major}.${asio_version_minor}.${asio_version_patch}")
  endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(Asio
  REQUIRED_VARS Asio_INCLUDE_DIR Asio_VERSION Threads_FOUND
  VERSION_VAR Asio_VERSION
  REASON_FAILURE_MESSAGE "Install standalone Asio (Debian: apt-get install libasio-dev) or set Asio_INCLUDE_DIR.")

if(Asio_FOUND AND NOT TARGET asio::asio)
  add_library(asio::asio INTERFACE IMPORTED)
  set_target_properties(asio::asio PROPERTIES
    INTERFACE_INCLUDE_DIRECTORIES "${Asio_INCLUDE_DIR}"
    INTERFACE_LINK_LIBRARIES Threads::Threads
    # With Clang and libstdc++, Asio detects coroutines only with this definition. It detects aligned_alloc only if a
    # standard header was included before its own headers. Without the definition, files of one program would free
    # memory in different ways.
    INTERFACE_COMPILE_DEFINITIONS
      "ASIO_STANDALONE;ASIO_HAS_STD_ALIGNED_ALLOC=1;$<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_CO_AWAIT>")
endif()

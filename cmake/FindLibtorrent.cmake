# Finds libtorrent (rasterbar), and defines the target libtorrent::libtorrent. pkg-config comes first: in a debug build,
# libtorrent's CMake package adds a definition that does not fit Debian's library. This file is installed with
# artillery's package file, since users of artillery::discovery_dht need the same target.

include("${CMAKE_CURRENT_LIST_DIR}/ArtilleryFindLibrary.cmake")
artillery_find_library(Libtorrent TARGET libtorrent::libtorrent PKG_CONFIG libtorrent-rasterbar PKG_CONFIG_FIRST
  PACKAGE LibtorrentRasterbar PACKAGE_TARGETS LibtorrentRasterbar::torrent-rasterbar)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(Libtorrent REQUIRED_VARS Libtorrent_VERSION VERSION_VAR Libtorrent_VERSION)

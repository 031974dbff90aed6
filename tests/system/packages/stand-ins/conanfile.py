"""Stands in for the recipes of artillery's dependencies. It passes on this machine's libraries."""
from pathlib import Path

from conan import ConanFile
from conan.tools.files import copy

# The CMake package, its target, the folder of headers to copy, and the libraries to link.
PACKAGES = {
    "asio": ("asio", "asio::asio", "asio", []),
    "cereal": ("cereal", "cereal::cereal", "cereal", []),
    "libcurl": ("CURL", "CURL::libcurl", None, ["curl"]),
    "libtorrent": ("LibtorrentRasterbar", "LibtorrentRasterbar::torrent-rasterbar", None,
                   ["torrent-rasterbar", "ssl", "crypto"]),
    "nlohmann_json": ("nlohmann_json", "nlohmann_json::nlohmann_json", "nlohmann", []),
    "openssl": ("OpenSSL", "openssl::openssl", None, []),
    "rocksdb": ("RocksDB", "RocksDB::rocksdb", None, ["rocksdb"]),
}


class StandIn(ConanFile):
    def config_options(self):
        self.package_type = "header-library" if PACKAGES[self.name][2] else "static-library"

    def package(self):
        if headers := PACKAGES[self.name][2]:
            copy(self, "*", Path("/usr/include", headers), Path(self.package_folder, "include", headers))

    def package_info(self):
        package, target, headers, libraries = PACKAGES[self.name]
        self.cpp_info.set_property("cmake_file_name", package)
        self.cpp_info.set_property("cmake_target_name", target)
        self.cpp_info.includedirs = ["include"] if headers else []
        self.cpp_info.system_libs = libraries
        if self.name == "openssl":
            for name in ("SSL", "Crypto"):
                component = self.cpp_info.components[name.lower()]
                component.set_property("cmake_target_name", f"OpenSSL::{name}")
                component.includedirs = []
                component.system_libs = [name.lower()]

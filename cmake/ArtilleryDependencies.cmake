# Finds all libraries that the chosen options need. For each optional one, artillery_has_<name> says whether it can be
# used. docs/reference/building.md lists the same versions.
include(ArtilleryCheckDependency)
include(ArtilleryFindLibrary)

find_package(Threads REQUIRED)

if(TARGET asio::asio)
  set(artillery_uses_asio_of_parent TRUE)
endif()
find_package(Asio QUIET MODULE)
artillery_check_dependency(Asio TITLE "standalone Asio" TARGET asio::asio VERSIONS 1.22 1.36 DEBIAN libasio-dev
  PROBE "#include <asio/any_io_executor.hpp>\nint main() {}"
  SOURCES src/net/driver.cpp src/net/stream/framed_stream.cpp src/net/task.cpp)

# cereal 1.3.0 calls its target "cereal", and does not tell its version.
artillery_find_library(cereal TARGET cereal::cereal PACKAGE cereal PACKAGE_TARGETS cereal PKG_CONFIG cereal)
# Its headers suffice. Debian keeps the package in a folder of one processor type, where a cross build does not look.
if(NOT cereal_FOUND)
  find_path(ARTILLERY_CEREAL_HEADERS cereal/cereal.hpp)
  if(ARTILLERY_CEREAL_HEADERS)
    set(cereal_FOUND TRUE)
    unset(cereal_PROBLEM)
    add_library(cereal::cereal INTERFACE IMPORTED)
    set_target_properties(cereal::cereal PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${ARTILLERY_CEREAL_HEADERS}")
  endif()
endif()
artillery_check_dependency(cereal TITLE cereal TARGET cereal::cereal VERSIONS 1.3.0 1.3.2 DEBIAN libcereal-dev
  PROBE "#include <cereal/cereal.hpp>\nint main() {}"
  SOURCES src/discovery/message.cpp)

# ---- optional components of the library ----

if(ARTILLERY_TLS)
  find_package(OpenSSL QUIET)
  set(OpenSSL_VERSION "${OPENSSL_VERSION}")
  artillery_check_dependency(OpenSSL TITLE OpenSSL TARGET OpenSSL::SSL VERSIONS 3.0 4.0 DEBIAN libssl-dev
    PROBE "#include <openssl/ssl.h>\nint main() { SSL_CTX_free(SSL_CTX_new_ex(nullptr, nullptr, TLS_method())); }"
    SOURCES src/tls/keys/certificates.cpp src/tls/datagram/contact_datagram.cpp src/tls/datagram/datagram_cipher.cpp src/tls/keys/key_text.cpp
      src/tls/openssl_start.cpp src/tls/secrets.cpp src/tls/stream/stream_guard.cpp
    WITHOUT "the component tls is left out")
endif()

if(ARTILLERY_DHT)
  find_package(Libtorrent QUIET MODULE)
  artillery_check_dependency(Libtorrent TITLE libtorrent TARGET libtorrent::libtorrent VERSIONS 2.0.0 2.0.11
    DEBIAN libtorrent-rasterbar-dev
    PROBE "#include <libtorrent/fingerprint.hpp>\nint main() { return lt::generate_fingerprint(\"LT\", 1).empty(); }"
    SOURCES src/discovery_dht/io/table.cpp
    WITHOUT "the component discovery_dht is left out")
endif()

if(ARTILLERY_ROCKSDB)
  find_package(Rocksdb QUIET MODULE)
  artillery_check_dependency(Rocksdb TITLE RocksDB TARGET rocksdb::rocksdb VERSIONS 7.0 11.8 DEBIAN librocksdb-dev
    PROBE "#include <rocksdb/db.h>\nint main() { return rocksdb::Status{}.ToString().empty(); }"
    SOURCES src/rocksdb_store/rocksdb_store.cpp
    WITHOUT "the component rocksdb_store is left out")
endif()

if(ARTILLERY_ADMIN OR ARTILLERY_ETCD OR ARTILLERY_TOOLS OR ARTILLERY_TESTS OR ARTILLERY_EXAMPLES OR ARTILLERY_BENCH)
  artillery_find_library(json TARGET nlohmann_json::nlohmann_json PACKAGE nlohmann_json PKG_CONFIG nlohmann_json)
  artillery_check_dependency(json TITLE nlohmann-json TARGET nlohmann_json::nlohmann_json VERSIONS 3.10 3.12
    DEBIAN nlohmann-json3-dev
    PROBE "#include <nlohmann/json.hpp>\nint main() {}"
    SOURCES src/admin/text/byte_json.cpp src/admin/control/message.cpp
    WITHOUT "the components admin and etcd, the artillery command, the benchmarks, and all tests and examples that use JSON, are left out")
endif()

if(ARTILLERY_ETCD AND artillery_has_json)
  find_package(Libcurl QUIET MODULE)
  artillery_check_dependency(Libcurl TITLE libcurl TARGET CURL::libcurl VERSIONS 7.87 7.88 DEBIAN libcurl4-openssl-dev
    PROBE "#include <curl/curl.h>\nint main() { return curl_easy_setopt(curl_easy_init(), CURLOPT_QUICK_EXIT, 1L); }"
    SOURCES src/etcd/io/http_client.cpp src/etcd/io/settings.cpp
    WITHOUT "the component etcd is left out")
endif()

# ---- the command ----

if(ARTILLERY_TOOLS OR ARTILLERY_TESTS)
  artillery_find_library(CLI11 TARGET CLI11::CLI11 PACKAGE CLI11 PKG_CONFIG CLI11)
  artillery_check_dependency(CLI11 TITLE CLI11 TARGET CLI11::CLI11 VERSIONS 2.1 2.7 DEBIAN libcli11-dev
    PROBE "#include <CLI/App.hpp>\nint main() {}"
    SOURCES tools/artillery/commands/agent.cpp tools/artillery/command_line/help_format.cpp
    WITHOUT "the artillery command and the simulator's command are left out")
endif()

# Only `artillery bench --target etcd://` needs libnghttp2. ARTILLERY_ETCD=OFF leaves that target out.
if(ARTILLERY_TOOLS AND ARTILLERY_ETCD)
  artillery_find_library(nghttp2 TARGET nghttp2::nghttp2 PACKAGE nghttp2 PKG_CONFIG libnghttp2 PKG_CONFIG_FIRST)
  artillery_check_dependency(nghttp2 TITLE libnghttp2 TARGET nghttp2::nghttp2 VERSIONS 1.52 1.68 DEBIAN libnghttp2-dev
    PROBE "#include <nghttp2/nghttp2.h>\nint main() { return nghttp2_session_mem_send(nullptr, nullptr) != 0; }"
    WITHOUT "the benchmarks' client of etcd is left out")
endif()

# ---- tests, examples and benchmarks ----

if(ARTILLERY_TESTS)
  artillery_find_library(Catch2 TARGET Catch2::Catch2 PACKAGE Catch2 PKG_CONFIG catch2)
  artillery_check_dependency(Catch2 TITLE Catch2 TARGET Catch2::Catch2 VERSIONS 2.13 3.16 DEBIAN catch2
    PROBE "#if __has_include(<catch2/catch_tostring.hpp>)
      #include <catch2/catch_tostring.hpp>\nint main() { return Catch::Detail::stringify(1).empty(); }
      #else\n#include <catch2/catch.hpp>\nint main() {}\n#endif"
    WITHOUT "the tests are left out")
endif()

if(ARTILLERY_EXAMPLES)
  find_library(ARTILLERY_LMDB lmdb)
  find_path(ARTILLERY_LMDB_HEADERS lmdb.h)
  if(ARTILLERY_LMDB AND ARTILLERY_LMDB_HEADERS)  # LMDB itself ships neither a CMake package nor a file for pkg-config
    set(lmdb_FOUND TRUE)
    add_library(artillery::lmdb UNKNOWN IMPORTED)
    set_target_properties(artillery::lmdb PROPERTIES
      IMPORTED_LOCATION "${ARTILLERY_LMDB}" INTERFACE_INCLUDE_DIRECTORIES "${ARTILLERY_LMDB_HEADERS}")
  endif()
  artillery_check_dependency(lmdb TITLE LMDB TARGET artillery::lmdb VERSIONS 0.9.24 0.9.35 DEBIAN liblmdb-dev
    PROBE "#include <lmdb.h>\nint main() { return mdb_strerror(0) == nullptr; }"
    WITHOUT "the example lmdb_engine is left out")

  artillery_find_library(sqlite TARGET artillery::sqlite PACKAGE SQLite3 PACKAGE_TARGETS SQLite::SQLite3
    PKG_CONFIG sqlite3 PKG_CONFIG_FIRST)
  artillery_check_dependency(sqlite TITLE SQLite TARGET artillery::sqlite VERSIONS 3.40 3.40 DEBIAN libsqlite3-dev
    PROBE "#define SQLITE_ENABLE_PREUPDATE_HOOK\n#include <sqlite3.h>\nint main() { return sqlite3_preupdate_count(0); }"
    WITHOUT "the example sqlite is left out")

  find_path(ARTILLERY_BOOST_HEADERS boost/asio/io_context.hpp)  # Boost.Asio needs only headers
  if(ARTILLERY_BOOST_HEADERS)
    set(Boost_FOUND TRUE)
    add_library(artillery::boost INTERFACE IMPORTED)
    set_target_properties(artillery::boost PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${ARTILLERY_BOOST_HEADERS}")
  endif()
  artillery_check_dependency(Boost TITLE Boost TARGET artillery::boost VERSIONS 1.74 1.81 DEBIAN libboost-dev
    PROBE "#include <boost/asio/post.hpp>\nint main() {}"
    WITHOUT "the example boost_asio is left out")
endif()

if(ARTILLERY_BENCH)
  artillery_find_library(benchmark TARGET benchmark::benchmark PACKAGE benchmark PKG_CONFIG benchmark)
  artillery_check_dependency(benchmark TITLE "Google Benchmark" TARGET benchmark::benchmark VERSIONS 1.7 1.9
    DEBIAN libbenchmark-dev
    PROBE "#include <benchmark/benchmark.h>\nint main() { benchmark::AddCustomContext(\"a\", \"b\"); }"
    WITHOUT "the benchmarks are left out")
endif()

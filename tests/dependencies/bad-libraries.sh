#!/usr/bin/env bash
# Configures the project with libraries that are too old, too new or broken.
# shellcheck source=tests/dependencies/expect.sh
source "$(dirname "${BASH_SOURCE[0]}")/expect.sh"

configure() {
  cmake -S "$source_tree" -B "$scratch/build" -G Ninja -DARTILLERY_{TESTS,EXAMPLES,BENCH,TOOLS,ADMIN,DHT,TLS,ETCD}=OFF \
    -U 'artillery_pc_*' -U '__pkg_config_*' "$@"
}

# with_rocksdb <version> <text of rocksdb/db.h>
with_rocksdb() {
  local prefix="$scratch/rocksdb-$1"
  mkdir -p "$prefix/include/rocksdb" "$prefix/lib/pkgconfig"
  echo "$2" >"$prefix/include/rocksdb/db.h"
  printf 'Name: rocksdb\nDescription: a fake\nVersion: %s\nCflags: -I%s/include\n' "$1" "$prefix" >"$prefix/lib/pkgconfig/rocksdb.pc"
  PKG_CONFIG_PATH="$prefix/lib/pkgconfig" succeeds configure
  (($(grep -c '^-- artillery:' "$scratch/output") == 1)) || wrong "expected one line about RocksDB"
  ! grep -q artillery_rocksdb_store "$scratch/build/build.ninja" || wrong "the component is still built"
}

with_rocksdb 6.11.4 ''
says "rocksdb_store is left out: RocksDB 6.11.4 is too old. Versions 7.0 to"

with_rocksdb 8.0.0 '#error this header is damaged'
says "rocksdb_store is left out: RocksDB 8.0.0 does not work with this compiler" "this header is damaged"

with_rocksdb 99.0.0 $'#include <string>\nnamespace rocksdb { struct Status { std::string ToString() { return {}; } }; }'
says "rocksdb_store is left out: RocksDB 99.0.0 is too new"

# with_broken_package <text of its CMake file>
with_broken_package() {
  mkdir -p "$scratch/broken"
  echo "$1" >"$scratch/broken/benchmarkConfig.cmake"
  PKG_CONFIG_LIBDIR="$scratch/broken" succeeds configure -DARTILLERY_BENCH=ON "-Dbenchmark_DIR=$scratch/broken"
  says "the benchmarks are left out: Google Benchmark has a broken CMake package"
}

with_broken_package 'message(FATAL_ERROR "a file of this package is missing")'
for property in 'INTERFACE_LINK_LIBRARIES missing::library' 'INTERFACE_INCLUDE_DIRECTORIES /missing/folder'; do
  with_broken_package "add_library(benchmark::benchmark INTERFACE IMPORTED)
    set_target_properties(benchmark::benchmark PROPERTIES $property)"
done

succeeds configure -DCMAKE_DISABLE_FIND_PACKAGE_RocksDB=ON
says "rocksdb_store is left out: RocksDB is disabled"

printf 'Name: libcurl\nDescription: a fake\nVersion: 7.81.0\n' >"$scratch/broken/libcurl.pc"
PKG_CONFIG_PATH="$scratch/broken" succeeds configure -DARTILLERY_ETCD=ON
says "the component etcd is left out" "libcurl 7.81.0 is too old"
! grep -q artillery_etcd "$scratch/build/build.ninja" || wrong "the component is still built"

fake_asio "$scratch/asio" 101802
fails configure "-DAsio_INCLUDE_DIR=$scratch/asio"
says "Asio 1.18.2 is too old. Versions 1.22 to" libasio-dev

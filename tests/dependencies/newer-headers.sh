#!/usr/bin/env bash
# Compiles the files that depend most on a library with a newer version of it, and expects no warning. A program with
# the newer Asio must be refused.
# Usage: newer-headers.sh <configured build tree> <include folder of the newer libraries> <that of the newer OpenSSL>
# shellcheck source=tests/dependencies/expect.sh
source "$(dirname "${BASH_SOURCE[0]}")/expect.sh"
tree="$(realpath "$1")" libraries="$(realpath "$2")" openssl="$(realpath "$3")"

# compile <file> <header or folder of headers> [<argument>…]: all other libraries are those of the system.
compile() {
  rm -rf "$scratch/include"
  mkdir "$scratch/include"
  ln -s "$2" "$scratch/include/"
  "$CXX" -std=c++20 -fsyntax-only -Wall -Wextra -Werror -isystem "$scratch/include" "${@:3}" \
    -I"$source_tree"/{include,src,tests,tools,tools/artillery} "$source_tree/$1"
}

succeeds compile tests/membership/cluster_foreign_test.cpp "$libraries/catch2"
succeeds compile tools/artillery/commands/members.cpp "$libraries/CLI" -I"$source_tree/tools"
succeeds compile src/admin/service.cpp "$libraries/asio"
succeeds compile src/etcd/io/http_client.cpp "$libraries/curl"
succeeds compile src/rocksdb_store/rocksdb_store.cpp "$libraries/rocksdb"
for file in database rocksdb_machine writer; do succeeds compile "examples/rocksdb/$file.cpp" "$libraries/rocksdb"; done
succeeds compile src/tls/keys/certificates.cpp "$openssl/openssl"
succeeds compile src/net/stream/framed_stream.cpp "$libraries/asio"
succeeds compile src/net/strand.cpp "$libraries/asio"
fails compile tests/system/consumer/installed/node.cpp "$libraries/asio" -I"$tree/include"
says "artillery was built with Asio"
echo "the newest Asio, Catch2, CLI11, libcurl, RocksDB and OpenSSL compile; a program with another Asio than the library's is refused"

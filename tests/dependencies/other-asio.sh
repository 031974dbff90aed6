#!/usr/bin/env bash
# Builds a program with another Asio than the installed library's, and with other settings of it.
# Usage: other-asio.sh <prefix of the installed library> <its version of Asio>
# shellcheck source=tests/dependencies/expect.sh
source "$(dirname "${BASH_SOURCE[0]}")/expect.sh"
prefix="$1" version="$2"

PKG_CONFIG_PATH="$(dirname "$(find "$prefix" -name artillery.pc)")"
export PKG_CONFIG_PATH
read -ra flags <<<"$(pkg-config --cflags --libs artillery-base artillery-net)"
printf '#include <artillery/detail/async.hpp>\nint main() {}\n' >"$scratch/program.cpp"
# The check must outlast the linker's removal of unused data.
build() { "$CXX" -std=c++20 -fdata-sections -Wl,--gc-sections "$@" "$scratch/program.cpp" "${flags[@]}" -o "$scratch/program"; }

succeeds build
succeeds build -DASIO_NO_DEPRECATED

fake_asio "$scratch/asio" 109900
fails cmake -S "$source_tree/tests/system/consumer/installed" -B "$scratch/consumer" -DCOMPONENT=node \
  "-DCMAKE_PREFIX_PATH=$prefix" "-DAsio_INCLUDE_DIR=$scratch/asio"
says "artillery was built with Asio $version, but this project has Asio 1.99.0"

fails build -I"$scratch/asio"
says "artillery was built with Asio $version" "this file includes ASIO_VERSION 109900"

# The headers of a checkout do not know the library's version.
mkdir "$scratch/include"
cp -r "$prefix/include/artillery" "$scratch/include/"
rm "$scratch/include/artillery/detail/asio_of_library.hpp"
read -ra flags <<<"-I$scratch/include $(pkg-config --cflags-only-other --libs artillery-base artillery-net)"
fails build -I"$scratch/asio"
says with_the_same_ASIO_VERSION 109900

for setting in ASIO_ENABLE_HANDLER_TRACKING ASIO_DISABLE_EPOLL ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=8; do
  fails build "-D$setting"
  says "build_library_and_program_with_the_same_${setting%=*}"
done

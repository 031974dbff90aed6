#!/usr/bin/env bash
# Configures the project with some of its components, and with BUILD_SHARED_LIBS. Compiles nothing.
# shellcheck source=tests/dependencies/expect.sh
source "$(dirname "${BASH_SOURCE[0]}")/expect.sh"

configure() {
  cmake -S "$source_tree" -B "$scratch/build" -G Ninja -DARTILLERY_{TESTS,EXAMPLES,BENCH,TOOLS,ADMIN,DHT,TLS,ETCD,ROCKSDB}=OFF "$@"
}

succeeds configure -DARTILLERY_COMPONENTS=membership -DBUILD_SHARED_LIBS=ON
says "artillery refuses BUILD_SHARED_LIBS" "use the component c"
succeeds ninja -C "$scratch/build" -n
built=$(grep -oP 'Linking .*/\K.*' "$scratch/output" | sort | xargs)
[[ $built == "libartillery_base.a libartillery_membership.a libartillery_net.a" ]] || wrong "these would be built: $built"

fails configure '-DARTILLERY_COMPONENTS=membership;tls'
says "ARTILLERY_COMPONENTS names 'tls', but this build has only: base, net" ARTILLERY_TLS

version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$scratch/build/CMakeCache.txt")
grep -qF "\"version\": \"$version\"" "$source_tree/tools/packaging/vcpkg/artillery/vcpkg.json" ||
  wrong "the port for vcpkg does not have the version $version"

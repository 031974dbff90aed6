#!/usr/bin/env bash
# Checks that the installed notices name each library whose headers the product includes. Usage: notices.sh <prefix>
set -euo pipefail
notices=$(find "$1" -name THIRD-PARTY-NOTICES)
[[ -f $notices ]] || { echo "THIRD-PARTY-NOTICES is not installed"; exit 1; }
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

declare -A project=([asio]=Asio [boost]=Boost [cereal]=cereal [CLI]=CLI11 [libtorrent]=libtorrent
  [nlohmann]=nlohmann-json [openssl]=OpenSSL [rocksdb]=RocksDB)
# The headers of libcurl and libnghttp2 contain no code.
without_notice=" artillery artillery.h curl nghttp2 arpa linux net netinet sys "

# Headers of the C library and of the compiler need no notice.
is_of_system() {
  [[ $1 =~ ^(std[a-z]+|arm_[a-z]+|[a-z]*intrin|cpuid|dirent|dlfcn|fcntl|ifaddrs|malloc|netdb|poll|pthread|pwd|resolv)\.h$ ]] ||
    [[ $1 =~ ^(fnmatch|sched|signal|spawn|strings?|time|unistd)\.h$ ]]
}

status=0
while read -r header; do
  if [[ $without_notice == *" $header "* ]] || is_of_system "$header"; then continue; fi
  name=${project[$header]:-$header}
  grep -A 1 -E "^$name(,|$)" "$notices" | grep -q Copyright ||
    { echo "the sources include <$header>: add the copyright and the licence of $name to THIRD-PARTY-NOTICES"; status=1; }
done < <(grep -rhoP '^#include <\K(\w+(?=/)|\w+\.h(pp)?(?=>))' include src tools/artillery tools/results tools/support | sort -u)
exit "$status"

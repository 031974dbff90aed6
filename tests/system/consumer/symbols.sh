#!/usr/bin/env bash
# Checks that the programs of installed/ contain no code of the parts that they do not use.
# Usage: symbols.sh <prefix of the installed library> <folder with installed_<component>/consumer>
set -euo pipefail
prefix=$1 programs=$2 status=0

# functions <kinds of symbols> <file…>
functions() { nm --demangle --defined-only "${@:2}" | sed -n "s/^[0-9a-f]* [$1] artillery:://p" | sort -u; }

# lacks <component> <name…>: its program has no function whose name begins so.
lacks() {
  local component=$1 name linked
  linked=$(functions Tt "$programs/installed_$component/consumer" | comm -12 - <(echo "$all"))
  [[ -n $linked ]] || { echo "the program with $component has no symbols"; exit 1; }
  for name in "${@:2}"; do
    grep -q "^$name" <<<"$all" || { echo "no library has $name: correct this list"; status=1; }
    ! grep -q "^$name" <<<"$linked" || { echo "a program with $component contains $name"; status=1; }
  done
}

mapfile -t libraries < <(find "$prefix" -name 'libartillery_*.a')
# Inline functions and templates are no sign of a part, since any file may define them.
all=$(functions T "${libraries[@]}")

providers=(discovery::make_{mdns,dns,directory}_provider discovery::mdns_core:: discovery::periodic_provider::)
log=(replication::replicated_log:: replication::machines::{log_core,journal}::)
stored_backups=(replication::{backup_reader::,backup_restorer::,machines::backup_importer::,restore_log,stored_log::})
calls=(replication::{client_session,download,lock_waiter,upload,watch}::)
checks=(replication::check_{state_machine,store})
components=(sim::)
[[ ! -e ${libraries[0]%/*}/libartillery_tls.a ]] || components+=(tls::)
[[ ! -e ${libraries[0]%/*}/libartillery_admin.a ]] || components+=(admin::)

lacks discovery "${providers[@]}" "${components[@]}" membership:: replication::
lacks membership "${components[@]}" discovery:: replication::
lacks replication "${log[@]}" "${stored_backups[@]}" "${calls[@]}" "${checks[@]}" "${components[@]}" discovery:: membership::
lacks node "${providers[@]}" "${log[@]}" "${stored_backups[@]}" "${calls[@]}" "${checks[@]}" "${components[@]}" \
  back_up_directory restore_backup chains::
lacks chains "${providers[@]}" "${components[@]}"
exit "$status"

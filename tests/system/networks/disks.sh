# Disks for the tests in this folder. A test that sources this file instead of lab.sh runs in a mount namespace of its own.
if [ -z "${own_mounts:-}" ]; then
  unshare -m true 2>/dev/null || { echo "skipped: this machine cannot make mount namespaces" && exit 77; }
  own_mounts=1 exec unshare -m "$BASH" "$0"
fi
# Each agent has a copy of this namespace. So a file system that is unmounted here must disappear there, too.
mount --make-rshared /
. "$(dirname "$0")/lab.sh"

# A disk keeps its mount point busy until all mounts are gone.
remove_lab() {
  local each
  trap - EXIT
  for each in "${processes[@]}"; do end "$each"; done
  for each in "$lab"/*/; do mountpoint -q "$each" && umount -l "$each"; done
  clean_up
}
trap remove_lab EXIT

# small_disk <name> <size>: mounts a file system of this size at $lab/<name>.
small_disk() {
  mkdir "$lab/$1"
  mount -t tmpfs -o "size=$2,mode=0755" "$1" "$lab/$1" || skip "cannot mount file systems"
}

# breaking_disk <name>: mounts a file system at $lab/<name> that `break_disk` makes read-only.
breaking_disk() {
  needs mkfs.ext4
  mkdir "$lab/$1"
  truncate -s 64M "$lab/$1.image"
  mkfs.ext4 -q -F "$lab/$1.image"
  mount -o loop,errors=remount-ro "$lab/$1.image" "$lab/$1" 2>/dev/null || skip "has no loop devices"
}

# break_disk <name>: lets the file system stop as after an error of its disk. It is read-only from then on.
break_disk() { mount -o remount,abort "$lab/$1" 2>/dev/null; }

# Prepares a machine of namespaces (machines.py), and replaces the programs that cannot run there. A stand-in fails when
# it is asked for something that it does not know.
for folder in etc var; do
  mkdir -p "$MACHINE/$folder" "$MACHINE/$folder.work"
  mount -t overlay -o "lowerdir=/$folder,upperdir=$MACHINE/$folder,workdir=$MACHINE/$folder.work" overlay "/$folder" || exit
done
mount -t tmpfs tmpfs /run || exit
rm -rf /var/lib/artillery /var/lib/private/artillery /etc/artillery /etc/resolv.conf # only in this machine's copy
mkdir -p "$MACHINE/bin" /etc/default /etc/artillery
ln -s "$ARTILLERY" "$MACHINE/bin/artillery"
PATH=$MACHINE/bin:$PATH
cp "$SOURCE/tools/packaging/debian/artillery.default" /etc/default/artillery
cp "$SOURCE/tools/packaging/agent.toml" /etc/artillery
touch artillery_0_all.deb libartillery-dev_0_all.deb

unknown() {
  echo "the stand-in does not know: $*" >&2
  return 1
}

# The command is there already. A package must be a file, or one that this machine's Debian has.
apt-get() {
  [[ "$1 $2" == "install -y" ]] || unknown apt-get "$@" || return
  local package
  for package in "${@:3}"; do
    [[ $package == ./* && -e $package ]] || dpkg-query -W "$package" >/dev/null || return
  done
}

# Takes the example that the build has compiled.
g++() {
  [[ " $* " =~ \ /usr/share/artillery/examples/([a-z_]+)\.cpp\ .*-o\ ([a-z_]+)\  ]] || unknown g++ "$@" || return
  cp "$EXAMPLES/example_${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
}

pkg-config() {
  local word
  for word; do [[ $word == --* || $word == lmdb || -d $SOURCE/src/${word#artillery-} ]] || unknown pkg-config "$word" || return; done
}

# Runs the agent with the environment and the command line of the real unit.
service_process=
start_service() {
  [[ -z $service_process ]] || return 0
  local unit
  unit=$(sed 's|%t|/run|g; s|%S|/var/lib|g; s|@ARTILLERY_COMMAND@|artillery|' \
    "$SOURCE"/tools/packaging/{debian/configuration.conf,artillery.service.in})
  mkdir -p -m 700 /run/artillery /var/lib/artillery
  env -i "PATH=$PATH" bash -ac "$(sed -n 's/^Environment=//p; s/^EnvironmentFile=-/. /p; s/^ExecStart=/exec /p' <<<"$unit")" \
    >>"$MACHINE/journal" 2>&1 &
  service_process=$!
  disown
}

stop_service() {
  [[ -z $service_process ]] || kill "$service_process"
  while [[ -n $service_process && -e /proc/$service_process ]]; do sleep 0.05; done
  service_process=
}

systemctl() {
  case "$*" in
    "start artillery" | "enable --now artillery") start_service ;;
    "stop artillery" | "disable --now artillery") stop_service ;;
    "restart artillery") stop_service && start_service ;;
    *) unknown systemctl "$@" ;;
  esac
}

journalctl() { cat "$MACHINE/journal"; }

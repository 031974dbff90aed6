#!/usr/bin/env bash
# Checks the pages that are made from the command's options. Usage: pages.sh bash|zsh|fish|manual <folder of the pages>
# For a shell: what it offers after parts of a command line.
set -euo pipefail
subject=$1
cd "$2"

program=$subject
if [[ $subject == manual ]]; then program=mandoc; fi
type "$program" >/dev/null 2>&1 || { echo "skipped: this machine has no $program"; exit 77; }

if [[ $subject == manual ]]; then
  # A page without a date is the same whenever it is made.
  remarks=$(mandoc -T lint -W warning artillery.1 | grep -v 'missing date' || true)
  [[ -z $remarks ]] || { printf '%s\n' "$remarks"; exit 1; }
  text=$(mandoc -T ascii artillery.1 | col -b)
  for part in '--replication-port PORT' 'chain promote NODE' 'ARTILLERY_SOCKET' 'cas: the condition did not hold'; do
    grep -qF -e "$part" <<<"$text" || { echo "the page lacks: $part"; exit 1; }
  done
  exit 0
fi

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# offered_by_<shell> <words after artillery>: prints what the shell offers for the last word, which may be incomplete.
offered_by_bash() {
  bash -c '. ./artillery.bash
    COMP_WORDS=(artillery "$@") COMP_CWORD=$#
    compopt() { :; }  # works only while bash itself completes
    _artillery
    printf "%s\n" "${COMPREPLY[@]}"' bash "$@"
}
offered_by_fish() { fish --no-config -c 'source artillery.fish; complete -C "$argv"' "artillery $*"; }
# zsh completes only in an interactive shell. That shell prints what completion adds, and a mark at the end.
offered_by_zsh() {
  cat >"$scratch/.zshrc" <<'ZSH'
fpath=($PAGES $fpath)
autoload -Uz compinit
compinit -u -d $ZDOTDIR/functions
compadd() {
  local -a added
  builtin compadd "$@"
  [[ " $* " == *' -'[AOD]' '* ]] || { builtin compadd -A added "$@"; print -rl -- '' $added; }
}
mark() { print "EN""D"; }
comppostfuncs=(mark)
print "REA""DY"
ZSH
  PAGES=$PWD ZDOTDIR=$scratch zsh -f -c 'zmodload zsh/zpty
    zpty shell "TERM=dumb zsh -d -i"
    zpty -r shell screen "*READY*"
    zpty -w -n shell "$1"$'"'\\t'"'
    zpty -r shell screen "*END*"
    print -r -- "$screen"' zsh "artillery $*"
}

# offers <expected word>… -- <words after artillery>. An expected word that begins with ! must not be offered.
offers() {
  local expected=() offered word
  while [[ $1 != -- ]]; do expected+=("$1"); shift; done
  shift
  offered=$("offered_by_$subject" "$@")
  for word in "${expected[@]}"; do
    if grep -qE -e "(^|[[:space:]])${word#!}([[:space:]]|$)" <<<"$offered"; then
      [[ $word != !* ]]
    else
      [[ $word == !* ]]
    fi || { printf 'after "artillery %s" %s offers, against %s:\n%s\n' "$*" "$subject" "$word" "$offered"; exit 1; }
  done
}

offers agent chain put !promote -- ''
offers remove repair restart !status !get -- chain re
offers --cluster --consistency !--raw -- get --c
offers local lan wan !--bind -- agent --preset ''
offers alive suspect failed left -- members --state ''
offers artillery.1 artillery.fish -- put --file ''
offers discover announce seek -- ''
offers links !--once -- discover --provider ''
offers put del write get list watch maps !cas -- state ''
offers --member -- state get --m
offers --watch --weight-tag -- owners --w
offers report -- bench re
offers --depth --duration -- bench --clients 4 --d
offers --html -- bench report --ht
offers check -- config ''
offers debug info warning error -- monitor --log-level ''
offers --yes --force -- chain repair --

#!/bin/sh
# A replicated volume is a link into its DRBD device (agent/replicas), which must stay.

is_replicated() { [ -L "$1" ] && case $(readlink -- "$1") in /run/drbd-synod/*) ;; *) false ;; esac }

# Its copy is about to replace it, which would undo this change.
refuse_if_converting() {
  for marker in replicas/*/"copied-${1#volumes/}"; do
    [ ! -e "$marker" ] || { echo "${1#volumes/} is being converted to a replicated volume; repeat the command afterwards" >&2 && exit 1; }
  done
}

# `rm --one-file-system` does not stop at a bind mount of the same file system.
refuse_if_mounted_below() {
  ! findmnt --list --noheadings --output TARGET | grep -qF -- "$(pwd -P)/${1#./}/" ||
    { echo "a file system is mounted below $1" >&2 && exit 1; }
}

# Ends the script if $1 is one. The empty directory tells the app scheduler that this was intended.
remove_if_replicated() {
  is_replicated "$1" || return 0
  data=$(realpath -m -- "$1")
  removed=${data%/*/*}/removed/${data##*/}
  [ -d "$removed" ] || mv -T -- "$data" "$removed" || { echo "the replicated volume is not mounted here" >&2 && exit 1; }
  find "$removed" -xdev -mindepth 1 -delete && sync -f -- "$removed"
  exit
}

# Exchanges the content of the directory $1 and the volume $2. $3 is this program.
exchange_replicated() {
  data=$(realpath -e -- "$2")
  staged=${data%/*}/.restore
  rm -rf -- "$staged"
  needed=$(du -sm -- "$1" | cut -f1)
  if [ "$needed" -ge "$(df -m --output=avail -- "$data" | tail -n 1)" ]; then
    echo "the replicated volume needs $needed MiB of free space for this; raise the label synod.storage.size" >&2
    exit 1
  fi
  cp -aT -- "$1" "$staged" || { rm -rf -- "$staged" && exit 1; }
  [ ! -e "${data%/*/*}/synchronous-${data##*/}" ] || chattr -Rf +S "$staged" || true # it fails for links
  rm -rf --one-file-system -- "$1"
  cp -aT -- "$data" "$1"
  sync -f -- "$staged" "$1"
  "$3" exchange-paths "$staged" "$data"
  sync -f -- "$data"
  # A deposed primary closes its links before it lets a frozen flush return.
  [ -e "$2" ] || { echo "the replicated volume has failed over to its other node" >&2 && exit 1; }
  rm -rf -- "$staged"
}

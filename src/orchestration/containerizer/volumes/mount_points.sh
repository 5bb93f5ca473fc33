#!/bin/sh
# A file system that is mounted late leaves a bare directory in the place of a task's data.
# $1 a host path, $2 the note of the mount point below which it was last written.

note_mount() {
  point=$(realpath -m -- "$1")
  while [ -n "$point" ] && ! mountpoint -q -- "$point"; do point=${point%/*}; done
  [ -z "$point" ] || [ "$point" = "$(cat -- "$2" 2>/dev/null)" ] || {
    mkdir -p -- "${2%/*}" && printf '%s\n' "$point" >"$2.$$" && sync -- "$2.$$" &&
      mv -T -- "$2.$$" "$2" && sync -- "${2%/*}"
  }
}

note_first_mount() { [ -s "$2" ] || note_mount "$1" "$2"; }

require_mount() {
  [ ! -s "$2" ] || mountpoint -q -- "$(cat -- "$2")" ||
    refuse "$(cat -- "$2") is not mounted, and has the data of the host path $1. If the data has moved for good, delete $2 on this node"
  note_mount "$1" "$2" || refuse "the mount point of $1 cannot be recorded"
}

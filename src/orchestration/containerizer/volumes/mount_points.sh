#!/bin/sh
# A file system that is mounted late leaves a bare directory in the place of a task's data.
# $1 a host path, $2 the note of the mount point below which it was last written. $2.below has the
# mount points within the path, and $2.former those that went aside with the data of a restore.

# $1 the note, $2 its lines.
write_mount_note() {
  [ -z "$2" ] || [ "$2" = "$(cat -- "$1" 2>/dev/null)" ] || {
    mkdir -p -- "${1%/*}" && printf '%s\n' "$2" >"$1.$$" && sync -- "$1.$$" &&
      mv -T -- "$1.$$" "$1" && sync -- "${1%/*}"
  }
}

# $1 a directory, $2 the agent's work directory. The agent's own mounts come and go, as do those
# without a disk or a file server, and those in data that a restore has set aside.
mounts_within() {
  findmnt --real --raw --noheadings --output TARGET | xargs -r -d '\n' printf '%b\n' |
    while IFS= read -r one; do
      case $one in
        "$2"/* | "${1%/}"/.synod@set-aside-*) ;;
        "${1%/}"/?*) ! mountpoint -q -- "$one" || printf '%s\n' "$one" ;;
      esac
    done
}

note_mount() {
  point=$(realpath -m -- "$1")
  write_mount_note "$2.below" "$(mounts_within "$point" "$(realpath -m -- "${2%/meta/*}")")" || return
  while [ -n "$point" ] && ! mountpoint -q -- "$point"; do point=${point%/*}; done
  write_mount_note "$2" "$point"
}

note_first_mount() { [ -s "$2" ] || [ -s "$2.below" ] || note_mount "$1" "$2"; }

# The refusal names all that its command gives up: another disk may only be late.
require_mount() {
  first='' others='' notes=''
  for note in "$2" "$2.below"; do
    [ ! -s "$note" ] || while IFS= read -r point; do
      mountpoint -q -- "$point" && continue
      if [ -z "$first" ]; then first=$point; else others="$others $point"; fi
      notes="${notes%" '$note'"} '$note'"
    done <"$note"
  done
  [ -z "$first" ] ||
    refuse "$first is not mounted, and has the data of the host path $1.${others:+ Also missing:$others.} If the data has moved for good, run on this node: \`rm$notes\`"
  [ ! -s "$2.former" ] || while IFS= read -r point; do
    ! mountpoint -q -- "$point" ||
      refuse "$point is mounted over restored files of the host path $1. Unmount it. If it has the files to use, delete $2.former on this node"
  done <"$2.former"
  note_mount "$1" "$2" || refuse "the mount point of $1 cannot be recorded"
}

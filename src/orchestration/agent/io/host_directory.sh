#!/bin/sh
# Copies a project's bind mount as root. Its containers may plant links, so every step enters a
# directory and then checks where it is. A single file travels as .synod-file.
work=$(pwd -P)

fail() {
  echo "$1" >&2
  exit 1
}

# $1 a name in the current directory.
enter() {
  expected=$(pwd -P)
  if ! cd -P -- "./$1" || [ "$(pwd -P)" != "${expected%/}/$1" ]; then
    fail "${expected%/}/$1 is no directory, or a symbolic link"
  fi
}

# $1 the path. See containerizer/volumes/mount_points.sh.
mount_note() { echo "$work/meta/mount_points/$(printf %s "$1" | sha256sum | cut -d' ' -f1)"; }

# $1 the path, $2 a note of its mount points. Without its file system each is a bare directory.
refuse_if_not_mounted() {
  [ ! -s "$2" ] || while IFS= read -r point; do
    mountpoint -q -- "$point" ||
      fail "$point is not mounted, and has the data of $1. If that is lost for good, delete $2 on this node"
  done <"$2"
}

# $1 the path, $2 the note of its former mount points.
refuse_if_mounted_again() {
  [ ! -s "$2" ] || while IFS= read -r point; do
    ! mountpoint -q -- "$point" ||
      fail "$point is mounted over restored files of $1. If it has the files to use, delete $2 on this node"
  done <"$2"
}

# The mount points below the directory $1, as they would be named below $2.
mounts_below() {
  findmnt --real --raw --noheadings --output TARGET | xargs -r -d '\n' printf '%b\n' |
    while IFS= read -r one; do
      case $one in "$1"/?*) printf '%s\n' "$2${one#"$1"}" ;; esac
    done
}

# $1 the path, $2 and $3 the suffixes of its former and its new data, $4 where the former is. File
# systems that were mounted within move with it, but a reboot may mount them over the new data.
# Can be repeated.
swap_mount_notes() {
  note=$(mount_note "$1")
  mkdir -p -- "${note%/*}"
  [ -e "$note.below$2" ] ||
    { mounts_below "$4" "$path" >>"$note.below" && mv -T -- "$note.below" "$note.below$2"; }
  [ ! -e "$note.below$3" ] || mv -T -- "$note.below$3" "$note.below"
  touch -- "$note.below" "$note.former"
  sort -u -- "$note.former" "$note.below$2" | grep -vxFf "$note.below" >"$note.new" || true
  sync -- "$note.new" && mv -T -- "$note.new" "$note.former" && sync -- "${note%/*}"
}

# $1 and $2 directories. Moves all entries but the copies that a restore keeps inside a mount point.
move_data() {
  find "$1" -mindepth 1 -maxdepth 1 ! \( -name '.synod@set-aside-*' -type d -uid "$(id -u)" ! -perm /077 \) \
    -exec mv -t "$2" -- {} +
}

# The current directory is a mount point, whose entries are to be renamed.
refuse_if_entry_is_mounted() {
  findmnt --list --noheadings --output TARGET --submounts --mountpoint "$(pwd -P)" | {
    read -r top
    while read -r below; do
      [ "${below%/*}" != "$top" ] || fail "$below is a mount point within another: unmount it for this command"
    done
  } || exit
}

# $1 the path, $2 the part of it in which links are trusted, $3 set if missing parents are made.
# Sets `name` and `path`.
enter_parent() {
  refuse_if_not_mounted "$1" "$(mount_note "$1")"
  path=$(realpath -m -- "$2")
  path=${path%/}${1#"${2%/}"}
  case $work/ in "$path"/*) fail "$1 contains the agent's work directory" ;; esac
  case $path in "$work"/*) fail "$1 lies in the agent's work directory" ;; esac
  name=${path#/}
  cd / || exit
  while [ "${name#*/}" != "$name" ]; do
    [ -z "$3" ] || [ -e "./${name%%/*}" ] || mkdir -m 755 -- "./${name%%/*}" || exit
    enter "${name%%/*}"
    name=${name#*/}
  done
}

# The same arguments. Afterwards the current directory is what is to be archived.
enter_source() {
  refuse_if_not_mounted "$1" "$(mount_note "$1").below"
  refuse_if_mounted_again "$1" "$(mount_note "$1").former"
  enter_parent "$1" "$2" ''
  [ -e "./$name" ] || fail "$1 does not exist on this node"
  if [ -d "./$name" ]; then
    enter "$name"
    return
  fi
  # The name of an upload, so that it is deleted if this is killed.
  (umask 066 && mkdir -p -- "$work/volumes") && copy=$(mktemp -d "$work/volumes/.upload-XXXXXXXX") || exit
  trap 'rm -rf -- "$copy"' EXIT
  cp -aT -- "./$name" "$copy/.synod-file" && cd "$copy" || exit
  if [ -L .synod-file ] || [ ! -f .synod-file ]; then fail "$1 is no regular file"; fi
}

# The same, then $3 the upload, $4 the suffix under which the old one is kept. Without that, an
# existing one stays in its place. Nothing of the old one is deleted.
commit_directory() {
  upload=$work/$3 staged=.synod${3##*/} is_mount=''
  trap 'rm -rf --one-file-system -- "$upload"' EXIT
  enter_parent "$1" "$2" 1
  if [ -z "$4" ] && [ -e "./$name" ]; then return; fi
  if [ -d "./$name" ] && mountpoint -q -- "./$name"; then
    is_mount=1 staged=.synod$4
    enter "$name"
    refuse_if_entry_is_mounted
  fi
  mkdir -m 700 -- "$staged" || exit
  enter "$staged"
  [ "$(stat -c %u:%a . | sed 's/:2700/:700/')" = "$(id -u):700" ] || fail "$staged has been replaced"
  new=new
  if ! mv -T -- "$upload" new || ! sync -f .; then
    rm -rf --one-file-system new && rmdir -- "../$staged"
    exit 1
  fi
  swap_mount_notes "$1" "${4:-${3##*/}}" "${3##*/}.new" "$path" || exit
  if [ -n "$is_mount" ]; then
    mkdir old && move_data .. old && move_data new .. &&
      chown --reference=new .. && chmod --reference=new .. && rm -rf --one-file-system new && sync -f .
    return
  fi
  if [ -f new/.synod-file ] && [ ! -L new/.synod-file ] && [ "$(ls -A new)" = .synod-file ]; then
    new=new/.synod-file
  fi
  if [ -e "../$name" ] || [ -L "../$name" ]; then mv -T -- "../$name" "../$name$4" || exit; fi
  mv -T -- "$new" "../$name" && sync -f . || exit
  rmdir new "../$staged" 2>/dev/null || true
}

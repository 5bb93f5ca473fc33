#!/bin/sh
# A copy lies beside its volume, under the name of data that is set aside. A restore stages its
# upload as a copy, and later swaps that with the volume; an undo swaps back. Each function can be
# interrupted anywhere, and finishes its work when it is called again. They need host_directory.sh,
# and commit_volume.sh as the function `commit`.
# shellcheck disable=SC2015,SC2154

# One swap at a time: a repeated request may meet the script of an agent that has restarted.
lock_swaps() {
  exec 9<"$work/meta"
  flock 9 2>/dev/null || true
}

# $1 the volume, $2 the copy, $3 the upload. Without an upload, it only checks that the copy exists.
stage_volume() {
  [ ! -e "$2" ] || return 0
  [ -n "$3" ] || fail "${2##*/} has been removed"
  is_replicated "$1" || ! mountpoint -q -- "$1" || fail "$1 is a mount point"
  mv -T -- "$3" "$2" && sync -- "${2%/*}"
}

# $1 the volume, $2 its name afterwards.
set_volume_aside() {
  for records in meta/volume_namespaces meta/volume_owners; do
    [ ! -e "$records/${1#volumes/}" ] || cp -- "$records/${1#volumes/}" "$records/${2#volumes/}"
  done
  if is_replicated "$1"; then
    rm -rf -- "$scratch"
    cp -aT -- "$1/" "$scratch"
    sync -f -- "$scratch"
    mv -T -- "$scratch" "$2"
  else
    mv -T -- "$1" "$2"
  fi
}

# $1 the volume, $2 the copy, $3 the name that the volume gets, $4 set if it must have existed,
# $5 set if it gets another owner. $6 to $9 are commit's $3, $5, $6 and $7. Prints whether $3 exists.
swap_volume() {
  set -e
  lock_swaps
  scratch=${1%/*}/.upload-${2##*-}
  if [ -e "$2" ]; then
    refuse_if_converting "$1"
    if [ -e "$1" ] && [ ! -e "$3" ]; then
      [ -z "$7" ] || [ "$(cat "meta/volume_namespaces/${1#volumes/}" 2>/dev/null)" = "$6" ] ||
        fail "$1 belongs to another namespace"
      set_volume_aside "$1" "$3"
    elif [ -e "$1" ] && ! is_replicated "$1"; then
      rmdir -- "$1" # a starting agent has made it anew
    fi
    [ -z "$5" ] || rm -f -- "meta/volume_owners/${1#volumes/}"
    owner=${9:-$(cat "meta/volume_owners/${2#volumes/}" 2>/dev/null || true)}
    if is_replicated "$1"; then
      # That commit consumes its upload before it is complete.
      rm -rf -- "$scratch"
      cp -alT -- "$2" "$scratch"
      commit "$scratch" "$1" "$6" '' '' "$8" "$owner"
    else
      commit "$2" "$1" "$6" '' '' "$8" "$owner"
    fi
    drop_volume "$1" "$2"
  elif [ ! -e "$1" ] || { [ -n "$4" ] && [ ! -e "$3" ]; }; then
    fail "${2##*/} has been removed"
  fi
  sync -f -- "${1%/*}"
  [ ! -e "$3" ] || echo kept
}

# $1 the volume, $2 the copy. A part of a copy never has its name.
drop_volume() {
  refuse_if_mounted_below "$2"
  scratch=${1%/*}/.upload-${2##*-}-$$
  [ ! -e "$2" ] || mv -T -- "$2" "$scratch" || exit
  rm -f -- "meta/volume_namespaces/${2#volumes/}" "meta/volume_owners/${2#volumes/}"
  rm -rf --one-file-system -- "$scratch"
}

# $1 to $3 as for enter_parent, $4 the suffix of a copy. Enters the directory that has the copies,
# and sets `copy`. A mount point has them inside, each in a directory that only this user can enter.
enter_copies() {
  enter_parent "$1" "$2" "$3"
  is_mount='' copy=./$name$4
  if [ -d "./$name" ] && mountpoint -q -- "./$name"; then
    is_mount=1 copy=.synod$4/old
    enter "$name"
  fi
}

check_private() {
  [ "$(stat -c %u:%a:%F -- "$1" | sed 's/:2700/:700/')" = "$(id -u):700:directory" ] ||
    fail "$1 has been replaced"
}

# $1 and $2 as for enter_parent, $3 the suffix of the copy, $4 as for stage_volume.
stage_directory() {
  upload=$work/$4 new=new
  [ -z "$4" ] || trap 'rm -rf --one-file-system -- "$upload"' EXIT
  enter_copies "$1" "$2" "$4" "$3"
  [ -z "$is_mount" ] || refuse_if_entry_is_mounted
  [ ! -e "$copy" ] || return 0
  [ -n "$4" ] || fail "$1$3 has been removed"
  mkdir -m 700 -- ".synod$3" || exit
  enter ".synod$3"
  check_private .
  mv -T -- "$upload" new && sync -f . || exit
  if [ -n "$is_mount" ]; then
    mv -T new old && sync .
    return
  fi
  if [ -f new/.synod-file ] && [ ! -L new/.synod-file ] && [ "$(ls -A new)" = .synod-file ]; then
    new=new/.synod-file
  fi
  mv -T -- "$new" "../$copy" && sync .. || exit
  rmdir new "../.synod$3" 2>/dev/null || true
}

# $1 a directory, $2 the one that gets its entries, its owner and its mode.
move_entries() {
  move_data "$1" "$2"
  chown --reference="$1" -- "$2"
  chmod --reference="$1" -- "$2"
  sync -f .
}

# $1 the suffix of this swap. Another may have been given up while it set the entries aside.
put_back_entries() {
  for part in .synod@*/part; do
    if [ -d "$part" ] && [ "$part" != ".synod$1/part" ]; then
      check_private "${part%/*}"
      find "$part" -mindepth 1 -maxdepth 1 -exec mv -n -t . -- {} +
    fi
  done
}

# $1 to $3 as for stage_directory, $4 the suffix that the directory gets, $5 set if it must have
# existed. Without $4, one that exists stays. Prints whether it is kept.
swap_directory() {
  set -e
  lock_swaps
  enter_copies "$1" "$2" '' "$3"
  kept=./$name$4
  [ -z "$is_mount" ] || kept=.synod$4/old
  [ -z "$is_mount" ] || [ -e "$kept" ] || put_back_entries "$4"
  if [ -z "$4" ] && { [ -n "$is_mount" ] || [ -e "./$name" ]; }; then
    rm -rf --one-file-system -- "$copy" ".synod$3"
  elif [ ! -e "$copy" ]; then
    { [ -n "$is_mount" ] || [ -e "./$name" ]; } && { [ -z "$5" ] || [ -e "$kept" ]; } ||
      fail "$1$3 has been removed"
  elif [ -n "$is_mount" ]; then
    check_private ".synod$3"
    [ -e ".synod$4" ] || mkdir -m 700 -- ".synod$4"
    check_private ".synod$4"
    if [ ! -e "$kept" ]; then
      mkdir -p -- ".synod$4/part"
      move_entries . ".synod$4/part"
      mv -T -- ".synod$4/part" "$kept"
    fi
    move_entries "$copy" .
    rm -rf --one-file-system -- ".synod$3"
  else
    if [ -e "./$name" ] || [ -L "./$name" ]; then
      [ ! -e "$kept" ] || fail "$1$4 exists already"
      mv -T -- "./$name" "$kept"
    fi
    mv -T -- "$copy" "./$name"
  fi
  sync -f .
  [ -n "$4" ] && [ -e "$kept" ] || return 0
  swap_mount_notes "$1" "$4" "$3" "$(pwd -P)/${kept#./}"
  echo kept
}

# As for stage_directory.
drop_directory() {
  [ -d "${1%/*}/" ] || return 0
  enter_copies "$1" "$2" '' "$3"
  refuse_if_mounted_below "$copy"
  rm -rf --one-file-system -- ".synod$3" "$(mount_note "$1").below$3" || exit
  [ -n "$is_mount" ] || rm -rf --one-file-system -- "$copy"
}

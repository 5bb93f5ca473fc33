#!/bin/sh
# Fills an empty volume from the image, or from the anonymous volume that it replaces
# (replaced_volumes.sh). Part of a container's `prepare` (preparation.cc).
#
# The directory stays the same one, because others may have it mounted. So the files are copied
# beside it and flushed, and then moved in. The next start completes an interrupted move.

# Nobody reaches the copy while it has the image's devices and owners.
hand_over() {
  find "$1" \( -type b -o -type c \) -delete && chmod o= -- "$1" &&
    if [ -n "$3" ]; then shift_owners "$1" "${2%:*}" "${2#*:}" 0; else chown -Rh -- "$2" "$1"; fi
}

flush() { [ "$lifetime" = temporary ] || sync "$@"; }

stage_copy() {
  mkdir -m 700 -- "$stage" && cp -a -- "${from:?}" "$stage/files" || return
  [ -z "$1" ] || hand_over "$stage/files" "$1" "$2" || return
  [ -z "$(ls -A "$stage/files")" ] || flush -f -- "$stage" || return
  mv -T -- "$stage/files" "$ready" && flush -- "$stage"
}

move_in() {
  find "$ready" -mindepth 1 -maxdepth 1 -exec mv --backup=numbered -t "$1" -- {} + &&
    chown --reference="$ready" -- "$1" && chmod --reference="$ready" -- "$1" &&
    flush -- "$1" "$ready"
}

is_staged() {
  for stage in "$1"/../.new-*; do [ ! -e "$stage" ] || return 0; done
  return 1
}

# $1 `kept` or `temporary`, $2 the volume, $3 the path in the image, $4 who gets the files, if not
# as in the image. $5 is set in a user namespace, whose users keep their files.
fill() {
  former=
  for pair in ${former_volumes-}; do
    [ "${pair%=*}" != "${2##*/}" ] || former=${2%/*}/${pair#*=}
  done
  # Most starts have nothing to fill, and need no lock: a stage outlasts the move of its files.
  if [ ! -d "${former:-rootfs$3}" ] || [ -n "$(ls -A "$2")" ]; then is_staged "$2" || return 0; fi
  # A replicated volume is a link to another file system.
  [ ! -L "$2" ] || set -- "$1" "$(realpath -m -- "$2")" "$3" "$4" "$5"
  exec 8<"$2" && flock 8
  in_image "$3"
  # These files have their owners already.
  [ -z "$former" ] || { from=$former && set -- "$1" "$2" "$3" '' ''; }
  lifetime=$1 stage=${2%/*}/.new-${2##*/}
  # A copy is not meant for a later volume of the same name.
  ready=$stage/ready-$(stat -L -c %i-%.9W -- "$2")
  if [ -d "$ready" ]; then
    why=$(move_in "$2" 2>&1)
  elif [ -n "$from" ] && [ -z "$(ls -A "$2")" ]; then
    rm -rf "$stage"
    why=$(stage_copy "$4" "$5" 2>&1 && move_in "$2" 2>&1)
  fi || {
    rm -rf "$stage/files"
    refuse "the volume ${2##*/} cannot be filled from ${former:-the image}: $why"
  }
  rm -rf "$stage"
  exec 8<&-
}

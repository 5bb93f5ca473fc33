#!/bin/sh
# Part of a container's `prepare` (replaced_volumes.h). A note has the path of the data with which the
# instance has started in the place of an anonymous volume, after `left` once it has gone back.
# Its second line is the state that the data in use had then.

has_files() { [ -n "$(ls -A -I lost+found -- "$1" 2>/dev/null)" ]; }

# That of a tree which cannot be read in time equals no other.
state_of() {
  { timeout 10 find -H "$1" -printf '%P %i %s %C@\n' 2>/dev/null || cat /proc/sys/kernel/random/uuid; } |
    LC_ALL=C sort | sha256sum
}

# $1 the data in use, $2 what is to be used instead.
has_nothing_newer() {
  [ "$(sed 1d -- "$note")" = "$(state_of "$1")" ] || diff -qr --no-dereference -- "$1" "$2" >/dev/null 2>&1
}

# $1 the work directory, $2 a path. A replicated or moved volume has its files on another node.
may_have_data() {
  has_files "$2" || [ -L "$2" ] ||
    [ -e "$1/meta/superseded/$(printf %s "${2#"$1"/}" | sha256sum | cut -d' ' -f1)" ]
}

note_successor() {
  mkdir -p -- "${note%/*}" && printf '%s\n' "$@" >"$note" && sync -- "$note" "${note%/*}"
}

# $1 the work directory, $2 an anonymous volume, $3 the task's namespace, $4 what is mounted in the
# volume's place, $5 that path in the container. $6 is `copy` if fill_volume.sh can copy the data, and
# `mounted` once nothing else can refuse that mount.
replace_volume() {
  original=$1/volumes/$2 note=$1/meta/volumes_replaced/$2
  [ -d "$original" ] || [ -e "$note" ] || return 0
  # Any framework can write the labels from which the name comes.
  space=$(cat -- "$1/meta/volume_namespaces/$2" 2>/dev/null)
  [ -z "$3" ] || [ "${space:-$3}" = "$3" ] || return 0
  successor=$(head -n 1 -- "$note" 2>/dev/null)
  if [ -z "$successor" ] && [ "$4" = "$original" ]; then return 0; fi
  has_files "$original" || { rm -f -- "$note" && return 0; }
  discard="--agent ${node_name-} --yes"
  case $successor in
    '' | 'left '*) ;;
    *)
      if [ "$4" != "$original" ]; then
        # A successor that its owner empties or removes stays empty.
        [ "$6" != mounted ] || [ "$4" = "$successor" ] || ! has_files "$4" || note_successor "$4"
      elif ! may_have_data "$1" "$successor" || has_nothing_newer "$successor" "$original"; then
        note_successor "left $successor" "$(state_of "$original")"
      elif [ "${successor%/*}" = "$1/volumes" ]; then
        refuse "the volume ${successor##*/} has newer data for $5. Mount it there, or discard it: synod volume rm ${successor##*/} $discard"
      else
        refuse "$successor has newer data for $5. Mount it there, or empty it"
      fi
      return
      ;;
  esac
  if [ "$4" = "$original" ]; then
    return 0
  elif [ "$successor" = "left $4" ] && has_files "$4" && ! has_nothing_newer "$original" "$4"; then
    refuse "${4##*/} has an older copy of the data at $5. Mount a volume of a new name, which starts as a copy"
  elif has_files "$4"; then
    [ "$6" != mounted ] || note_successor "$4" "$(state_of "$4")"
  elif [ "$6" = copy ] && [ "${3:-$space}" = "$space" ]; then
    former_volumes="$former_volumes ${4##*/}=$2"
  else
    refuse "an empty mount would hide the data at $5. Mount it at another path first and copy the files, or stop the app and discard them: synod volume rm $2 $discard"
  fi
}

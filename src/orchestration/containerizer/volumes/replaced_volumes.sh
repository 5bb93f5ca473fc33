#!/bin/sh
# Part of a container's `prepare` (replaced_volumes.h).

has_files() { [ -n "$(ls -A -I lost+found -- "$1" 2>/dev/null)" ]; }

# $1 the work directory, $2 an anonymous volume, $3 the task's namespace, $4 what is mounted in the
# volume's place, $5 that path in the container. $6 is set if fill_volume.sh can copy the data.
replace_volume() {
  [ -d "$1/volumes/$2" ] || return 0
  note=$1/meta/volumes_replaced/$2
  if [ "$4" = "$1/volumes/$2" ]; then
    [ -e "$note" ] || return 0
    successor=$(cat -- "$note")
    if [ "${successor%/*}" = "$1/volumes" ] && { [ -L "$successor" ] || has_files "$successor"; }; then
      refuse "the volume ${successor##*/} has newer data for $5. Mount it there, or discard it: synod volume rm ${successor##*/} --agent ${node_name-} --yes"
    fi
    rm -f -- "$note"
    return 0
  fi
  # With the note, a replacement that its owner empties or removes stays empty.
  [ ! -e "$note" ] && has_files "$1/volumes/$2" || return 0
  # Any framework can write the labels from which the name comes.
  space=$(cat -- "$1/meta/volume_namespaces/$2" 2>/dev/null)
  [ -z "$3" ] || [ "${space:-$3}" = "$3" ] || return 0
  if has_files "$4"; then
    mkdir -p -- "${note%/*}" && printf '%s\n' "$4" >"$note" && sync -- "$note" "${note%/*}"
  elif [ -n "$6" ] && [ "${3:-$space}" = "$space" ]; then
    former_volumes="$former_volumes ${4##*/}=$2"
  else
    refuse "an empty mount would hide the data at $5. Mount it at another path first and copy the files, or stop the app and discard them: synod volume rm $2 --agent ${node_name-} --yes"
  fi
}

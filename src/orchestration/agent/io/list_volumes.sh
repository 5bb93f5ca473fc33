#!/bin/sh
# Six fields for each volume of the work directory. If $1 is "false", its size, age and user are
# left out, and no program is started.
record() {
  value=
  [ ! -f "meta/$1/${volume#volumes/}" ] || read -r value <"meta/$1/${volume#volumes/}"
  printf '%s\0' "$value"
}

has_sizes=$1 tab='	' newline='
'
set -- volumes/* persistent/*/*

# Runs the command $1 on the other arguments. Processes for each volume would take minutes.
measure() {
  [ "$has_sizes" != false ] || return 0
  command=$1
  shift
  # shellcheck disable=SC2086
  for volume; do
    case $volume in *"$newline"*) ;; *) printf '%s\0' "$volume" ;; esac
  done | xargs -0 $command -- 2>/dev/null
}

# Reads du's lines from descriptor 3, and stat's from 0. They lack what has vanished meanwhile.
list() {
  IFS= read -r du_line <&3
  IFS= read -r stat_line
  for volume; do
    usage='' user=''
    if [ "${du_line#*"$tab"*"$tab"}" = "$volume" ]; then
      usage=${du_line%"$tab$volume"}
      IFS= read -r du_line <&3
    fi
    if [ "${stat_line#*/}" = "$volume" ]; then
      user=${stat_line%%/*}
      IFS= read -r stat_line
    fi
    [ -d "$volume" ] || continue
    printf '%s\0%s\0' "$volume" "$usage"
    record volume_namespaces
    printf '%s\0' "$user"
    record volume_owners
    record volume_projects
  done
}

measure 'du -sxDB1 --time=ctime --time-style=+%s%3N' "$@" |
  { measure 'stat -L -c %u:%g/%n' "$@" | list "$@"; } 3<&0

# A note has no first field.
for note in meta/superseded/* meta/supersedes/* meta/directories/*; do
  if [ -f "$note" ] && { IFS= read -r agents && IFS= read -r volume; } <"$note"; then
    printf '\0%s\0%s\0%s\0\0\0' "$volume" "$agents" "${note%/*}"
  fi
done

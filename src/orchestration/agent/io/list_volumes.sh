#!/bin/sh
# Six fields for each volume of the work directory. If $1 is "false", its size, age and user are
# left out, and no process is started.
record() {
  value=
  [ ! -f "meta/$1/${volume#volumes/}" ] || read -r value <"meta/$1/${volume#volumes/}"
  printf '%s\0' "$value"
}

for volume in volumes/* persistent/*/*; do
  [ -d "$volume" ] || continue
  usage='' user=''
  if [ "$1" != false ]; then
    usage=$(du -sxDB1 --time=ctime --time-style=+%s%3N -- "$volume" 2>/dev/null | cut -f1,2)
    user=$(stat -L -c %u:%g -- "$volume" 2>/dev/null)
  fi
  printf '%s\0%s\0' "$volume" "$usage"
  record volume_namespaces
  printf '%s\0' "$user"
  record volume_owners
  record volume_projects
done

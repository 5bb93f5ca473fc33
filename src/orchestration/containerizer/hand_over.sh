# shellcheck shell=sh
# Host paths that a container without the node's root mounts for writing. Needs id_map_script.
# $1 is the mounted source, $2 its name, $3 and $4 the namespace's user and group.

# $5: owners below this ID stay apart. $6: the agent's work directory.
hand_over() {
  owner=$(stat -c %u -- "$1") || refuse "$2 cannot be read"
  ! is_mapped "$owner" "$3" || return 0
  no="$2 cannot be handed over to the namespace"
  # Whoever can change a project could otherwise point one of its directories at /etc.
  parent=$(dirname -- "$2")
  [ "$(cd -P -- "$parent" && [ "$(pwd -P)" = "$parent" ] && stat -c %d:%i -- "./${2##*/}")" = \
    "$(stat -c %d:%i -- "$1")" ] || refuse "$no: its path has a symbolic link"
  above=$(realpath -- "$6")/
  while [ -n "$above" ]; do
    above=${above%/*}
    [ "$(stat -c %d:%i -- "$above/")" != "$(stat -c %d:%i -- "$1")" ] ||
      refuse "$no: it contains the agent's work directory"
  done
  [ -z "$(find "$1" \( -type b -o -type c \) -print -quit)" ] || refuse "$no: it contains a device"
  find "$1" ! -type d -links +1 -printf '%n %D:%i\n' | sort | uniq -c | awk '$1 < $2 { exit 1 }' ||
    refuse "$no: one of its files has a hard link elsewhere"
  why=$(shift_owners "$1" "$3" "$4" "$5" 2>&1) || refuse "$no: $(echo "$why" | head -n 1)"
}

# $5: the namespace.
warn_unless_writable() {
  if [ -n "$(find "$1" -maxdepth 0 -type d ! -perm /022)" ] && ! is_mapped "$(stat -c %u -- "$1")" "$3"; then
    printf '%s %s\n' "synod: warning: $2 belongs to another user of the node, so this container cannot write to it." \
      "If nothing else uses it, an administrator can hand it over: synod acl limit $5 host_paths+=$2:own" >&2
  fi
}

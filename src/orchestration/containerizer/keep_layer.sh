#!/bin/sh
# Gives a container the writable layer that its instance had before. Runs in the container's
# directory, before its files are mounted (docs/formats/provisioner.md).

is_held() { { read -r holder <"$1/holder" && [ -d "$holder" ]; } 2>/dev/null; }

# A layer that neither a container nor an app needs is marked, and removed 30 days after that.
# Before an app scheduler has told what is in use, any may be.
collect_layers() {
  in_use=$(cat "${1%/*}/in-use" 2>/dev/null) || return 0
  for other in "$1"/*; do
    app=${other##*/} && app=${app#*@} && app=${app%%@*}
    if is_held "$other" || printf '%s\n' "$in_use" | grep -qxF "layers ${app%.*}"; then
      [ ! -e "$other/unused" ] || rm -f -- "$other/unused"
    elif [ ! -e "$other/unused" ]; then
      : >"$other/unused"
    fi
  done
  find "$1" -mindepth 2 -maxdepth 2 -name unused -mtime +30 | while read -r mark; do
    rm -rf --one-file-system -- "${mark%/*}"
  done
}

# As keep_layer, for a container that copies the files of a stopped one. It replaces nothing.
borrow_layer() {
  for layer in "$1" "$1"@*; do
    [ "$(cat "$layer/key" 2>/dev/null)" = "$2" ] || continue
    rm -rf upper && ln -s -- "$layer/upper" upper
    return
  done
  echo "this agent does not have the files of that container" >&2
  return 1
}

# $1 the instance's layer, $2 its key: another one starts afresh. $3 is appended to $1 where two
# versions of the instance may run at once.
keep_layer() {
  layer=$1$3
  (umask 077 && mkdir -p -- "${1%/*}") && exec 8<"${1%/*}" && flock 8 || return
  earlier=
  [ ! -e "$layer/key" ] || read -r earlier <"$layer/key"
  if [ "$earlier" != "$2" ] || [ ! -d "$layer/upper" ]; then
    # A key that a power cut empties would cost the files.
    rm -rf --one-file-system -- "$layer/key" "$layer" && mkdir -m 700 -- "$layer" &&
      mv upper "$layer/upper" && printf '%s\n' "$2" >"$layer/key" &&
      sync -- "$layer/key" "$layer" "${1%/*}" || return
    for other in "$1" "$1"@*; do
      [ "$other" = "$layer" ] || is_held "$other" || rm -rf --one-file-system -- "$other"
    done
  fi
  rm -rf upper "$layer/unused" && ln -s -- "$layer/upper" upper &&
    printf '%s\n' "$PWD" >"$layer/holder" || return
  collect_layers "${1%/*}"
  exec 8<&-
}

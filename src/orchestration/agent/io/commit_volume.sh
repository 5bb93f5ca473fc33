#!/bin/sh
# Puts a flushed upload in the place of a volume. Runs in the work directory. Wherever it is
# interrupted, the volume is the old or the new one once the agent has started
# (agent/runner/volume_recovery.h).
#
# $3 the namespace of a named volume, $4 the name under which the old volume is kept, if it is,
# $5 set if that must be of the same namespace, $6 this program, $7 the owner of an anonymous volume.
set -e
upload=$1 volume=$2 namespace=$3 aside=$4 only_own=$5 synod=$6 owner=$7
name=${volume#volumes/} parent=${volume%/*}

# $1 a folder of records, $2 what it is to say of the volume.
record() {
  [ -n "$2" ] || return 0
  mkdir -p "$1"
  fresh=$1/${upload##*/}
  printf '%s\n' "$2" >"$fresh"
  sync -- "$fresh"
  mv -T -- "$fresh" "$1/$name"
}

record_owners() {
  record meta/volume_namespaces "$namespace"
  record meta/volume_owners "$owner"
}

# Afterwards $1 has the old volume.
swap_with() {
  if [ -L "$volume" ] && is_replicated "$volume"; then
    exchange_replicated "$1" "$volume" "$synod"
    return
  fi
  identity=$(stat -c %i -- "$volume")
  "$synod" exchange-paths "$1" "$volume" 2>/dev/null || true
  # Not by its status: it may have been killed after the exchange.
  [ "$(stat -c %i -- "$volume")" = "$identity" ] || return 0
  # Some file systems cannot exchange.
  displaced=$parent/.displaced-${volume##*/}
  mv -T -- "$volume" "$displaced"
  mv -T -- "$1" "$volume" || { mv -T -- "$displaced" "$volume" && exit 1; }
  mv -T -- "$displaced" "$1"
}

# One commit at a time.
exec 8<"$parent"
flock 8 2>/dev/null || true
[ -d "$upload" ]
refuse_if_converting "$volume"
# A repair of its file system may have lost it. This fails unless that is mounted here.
[ -e "$volume" ] || ! is_replicated "$volume" || mkdir -m 755 -- "$(readlink -- "$volume")" 2>/dev/null || true
if [ ! -e "$volume" ] && [ -L "$volume" ]; then
  echo "the name $name is taken by a replicated volume, which is not mounted here" >&2
  exit 1
elif [ ! -e "$volume" ]; then
  record_owners
  mv -T -- "$upload" "$volume"
elif [ -n "$only_own" ] && [ "$(cat "meta/volume_namespaces/$name" 2>/dev/null)" != "$namespace" ]; then
  echo "$volume belongs to another namespace" >&2
  exit 1
elif [ -n "$aside" ]; then
  for records in meta/volume_namespaces meta/volume_owners; do
    if [ -e "$records/$name" ]; then
      cp -- "$records/$name" "$records/${aside#volumes/}"
      sync -- "$records/${aside#volumes/}" "$records"
    fi
  done
  # The old volume never has an upload's name, under which it would be deleted.
  mv -T -- "$upload" "$aside"
  swap_with "$aside"
  rm -f -- "meta/volume_owners/$name"
  record_owners
else
  swap_with "$upload"
  record_owners
fi
# An app may have emptied it, so it is not to be filled as a new one (containerizer/content_sum.sh).
if [ "$parent" = volumes ] && [ -z "$(find "$volume/" -mindepth 1 ! -name lost+found -print -quit)" ]; then
  record meta/volume_seeds "emptied $(stat -L -c %i-%.9W -- "$volume")"
fi
exec 8<&-
sync -f -- "$volume" meta
rm -rf --one-file-system -- "$upload" || true

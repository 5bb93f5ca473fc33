#!/bin/sh
# Makes a running container's temporary volume a lasting one. Runs in the work directory.
# A rename leaves the container's mount as it is, and a link remains for its restarts.
#
# $1 this program, $2 the temporary volume, $3 the new name, $4 its owner, $5 its namespace, if any.
adopt() {
  [ -d "$2" ] && [ ! -L "$2" ] || return 0
  volume=$PWD/volumes/$3
  (umask 066 && mkdir -p volumes) && mkdir -p meta/volume_owners meta/volume_namespaces || exit
  [ ! -L "$volume" ] || rm -- "$volume" || exit # of an attempt that was interrupted
  if [ -e "$volume" ]; then                     # from before a rollback, and so older
    aside=$3@set-aside-$(head -c 8 /proc/sys/kernel/random/uuid)
    for records in meta/volume_owners meta/volume_namespaces; do
      [ ! -e "$records/$3" ] || cp -- "$records/$3" "$records/$aside" || exit
    done
    mv -T -- "$volume" "volumes/$aside" || exit
  fi
  printf '%s\n' "$4" >"meta/volume_owners/$3" || exit
  [ -z "$5" ] || printf '%s\n' "$5" >"meta/volume_namespaces/$3" || exit
  sync -f meta && ln -s -- "$volume" "$volume" || exit
  "$1" exchange-paths "$2" "$volume" || { rm -- "$volume" && exit 1; }
  sync volumes || exit
}

#!/bin/sh
# Mounts a network volume. Part of a container's `prepare` (shares/mounting.cc).

# Sets `said`. Only SIGKILL ends a wait for a file server.
in_share() {
  said=$(timeout --foreground -s KILL 30 "$@" 2>&1) && return
  [ $? != 137 ] || said='its server has not answered for 30 s'
  refuse "the network volume $share cannot be mounted: $said"
}

# $1 this program; then the arguments of its command mount-share.
mount_share() {
  program=$1 share="$4 of $3"
  shift
  in_share "$program" mount-share "$@"
}

# $1 the volume, $2 its path in the image. Root must not copy to where others can plant links.
check_copy() {
  in_image "$2"
  [ -n "${from:-}" ] && [ -n "$(ls -A "$from")" ] || return 0
  said=$(timeout --foreground -s KILL 30 find "$1" -maxdepth 0 -empty 2>/dev/null)
  [ -z "$said" ] ||
    refuse "the network volume $share is empty, and the image's files in $2 are not copied there: fill it, or set nocopy"
}

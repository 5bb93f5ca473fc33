#!/bin/sh
# Removes the unpacked files of the content store that no container mounts. $1 is the provisioner's
# directory (docs/formats/content.md). A container names them in its `prepare`, which later takes
# the same lock and unpacks what is missing. Fails if any could not be judged or removed.
store=$1 left=0
for tree in "$store"/content/*/trees/*; do
  set -- "$tree"/*
  [ -e "$1" ] || continue
  exec 8<"$tree" && flock 8 || exit
  set -- "$store"/containers/*/prepare
  [ -e "$1" ] || [ $# -gt 1 ] || set -- /dev/null
  grep -qF -- "${tree#"$store"}/" "$@"
  case $? in
    0) ;;
    1)
      # By that name, what an interruption leaves counts as unfinished.
      for copy in "$tree"/*; do
        aside=${copy%.new}.new
        [ "$copy" = "$aside" ] || { rm -rf --one-file-system -- "$aside" && mv -T -- "$copy" "$aside"; } &&
          rm -rf --one-file-system -- "$aside" || left=1
      done
      ;;
    *) left=1 ;;
  esac
  exec 8<&-
done
exit $left

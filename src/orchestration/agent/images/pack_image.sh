#!/bin/sh
# Writes image.tar with the blobs in $1, unless one is damaged: another node may have it intact.
set -e
chmod 700 .
# The archive and its chunks must leave room for the node's containers.
[ "$(df -k --output=avail . | tail -n 1)" -gt $((3 * $(du -sk "$1" | cut -f1))) ] ||
  { echo 'its disk has no room for a copy' >&2; exit 1; }
find "$1" -type f ! -name digest -printf '%f  %p\n' | sha256sum --check --quiet >&2
tar --create --file=image.tar --sort=name --mtime=@0 --directory="$1" .

#!/bin/sh
# Writes image.tar, a Docker archive with one layer. Runs in a mount namespace of its own.
# $1 the unpacked layers, from the top down, $2 the image's configuration, without `rootfs`.
set -e
export LIBMOUNT_FORCE_MOUNT2=always
chmod 700 .
mkdir merged bottom
mount -t overlay overlay -o "nodev,lowerdir=$1:bottom" merged
# The archive and its chunks must leave room for the node's containers.
[ "$(df -k --output=avail . | tail -n 1)" -gt $((3 * $(du -sk --apparent-size merged | cut -f1))) ] ||
  { echo 'its disk has no room for a copy' >&2; exit 1; }
tar --create --file=layer.tar --numeric-owner --sort=name --xattrs --pax-option=delete=atime,delete=ctime --directory=merged .
sum=$(sha256sum <layer.tar)
printf '{"rootfs":{"type":"layers","diff_ids":["sha256:%s"]},%s' "${sum%% *}" "${2#?}" >config.json
echo '[{"Config":"config.json","Layers":["layer.tar"]}]' >manifest.json
tar --create --file=image.tar --mtime=@0 --remove-files manifest.json config.json layer.tar

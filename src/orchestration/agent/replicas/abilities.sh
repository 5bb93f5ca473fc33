#!/bin/sh
# Prints why this node cannot hold a new replicated volume, or the free space in its volume group.
drbd=false free=0
lacks() {
  printf '{"drbd":%s,"lacks":"%s"}' "$drbd" "$1"
  exit 0
}

[ "$(id -u)" = 0 ] || lacks 'its agent does not run as root'
for need in drbdsetup:drbd-utils drbdmeta:drbd-utils mkfs.ext4:e2fsprogs resize2fs:e2fsprogs losetup:mount; do
  command -v "${need%:*}" >/dev/null || lacks "it lacks ${need%:*}: install the package ${need#*:}"
done
[ -e /proc/drbd ] || modprobe drbd || lacks 'its kernel has no module drbd: install the package linux-image-generic'
[ -e /sys/module/loop ] || modprobe loop || lacks 'its kernel has no module loop'
read -r _ version _ </proc/drbd
[ "${version%.*}" = 8.4 ] || lacks "its module drbd has version $version; 8.4, which is part of Linux, is needed"
drbd=true
if [ -n "${GROUP-}" ]; then
  command -v lvm >/dev/null || lacks 'it lacks lvm: install the package lvm2'
  free=$(lvm vgs --noheadings --nosuffix --units m -o vg_free --select 'vg_extent_size<=4m' -- "$GROUP") ||
    lacks 'its --replica_volume_group does not exist'
  [ -n "$free" ] || lacks 'its --replica_volume_group has extents of more than 4 MiB'
fi
printf '{"drbd":true,"free_mib":%s}' "${free%.*}"

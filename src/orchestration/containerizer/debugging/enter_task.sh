#!/bin/sh
# $0 is "connect" or "debug". Then come the runtime, the task's bundle, this program, and the rest.
set -eu
runtime=$1 bundle=$2 program=$3
shift 3
# The runtime compares start times, so a pid that was used again does not count.
pid=$("$runtime" --root="$bundle/state" state "${bundle##*/}" | sed -n 's/^ *"pid": *\([1-9][0-9]*\),*$/\1/p' | head -n 1)
[ -n "$pid" ] || { echo 'the container is not running' >&2; exit 125; }

if [ "$0" = connect ]; then
  # Servers on this machine trust a connection by its user. That user need not reach the program.
  uid=$(awk '$1 == "Uid:" { print $2 }' "/proc/$pid/status")
  gid=$(awk '$1 == "Gid:" { print $2 }' "/proc/$pid/status")
  exec env -i "$(command -v nsenter)" --target="$pid" --net --setuid="$uid" --setgid="$gid" \
    /proc/self/fd/3 connect-port "$@" 3<"$program"
fi

# Each may use as much memory as the task. The lock ends with the runtime.
for slot in 1 2 3 4 none; do
  [ $slot != none ] || { echo 'the task has four debug containers already' >&2; exit 125; }
  exec 9>"$bundle/debug.$slot"
  if flock -n 9; then break; fi
done

# All of this is in a mount namespace that ends with the session.
cgroup=$1 layers=$2
shift 2
umask 022
mkdir -p /run/synod-debug
mount -t tmpfs -o mode=755,size=256m tmpfs /run/synod-debug
cd /run/synod-debug
# Made in the upper layer, so that root follows no link of the image.
mkdir -p rootfs work upper/proc upper/dev upper/etc upper/tmp
chmod 1777 upper upper/tmp
for file in hosts resolv.conf; do
  head -c 1000000 "$bundle/$file" >"upper/etc/$file"
done
(umask 077 && "$program" debug-config "$bundle" "$pid" "$cgroup/debug-$$" "$@" >config.json)
(cd "$bundle" && LIBMOUNT_FORCE_MOUNT2=always mount -t overlay overlay /run/synod-debug/rootfs \
  -o "nosuid,nodev,lowerdir=$layers,upperdir=/run/synod-debug/upper,workdir=/run/synod-debug/work")
exec nsenter --target="$pid" --net "$runtime" --root=/run/synod-debug/state run "debug-$$"

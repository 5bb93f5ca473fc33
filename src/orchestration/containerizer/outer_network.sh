#!/bin/sh
# Linux 6.1 hides net.core.* and other settings in a network that a user namespace owns. A container
# that needs one gets a network that the host's root owns, and its runtime inherits that.

# The arguments are paths below /proc/sys.
needs_outer_network() {
  ! (cd /proc/sys && unshare --user --net ls -d -- "$@") >/dev/null 2>&1
}

# Runs in the container's directory. Only a network's owner can mount its sysfs.
make_outer_network() {
  : >net && unshare --net=net ip link set lo up &&
    nsenter --net=net mount -t sysfs -o X-mount.mkdir,nosuid,nodev,noexec sysfs sys &&
    mount -o remount,bind,ro,nosuid,nodev,noexec sys &&
    sed -i --follow-symlinks -e 's/,{"type":"network"}//' \
      -e 's/"type":"sysfs","source":"sysfs",[^}]*/"type":"bind","source":"sys","options":["rbind"]/' config.json
}

# $1 the container's directory, then a command of its runtime.
exec_in_network() {
  bundle=$1
  shift
  [ -e "$bundle/net" ] || exec "$@"
  [ "$(stat -f -c %T "$bundle/net")" != nsfs ] || exec nsenter "--net=$bundle/net" "$@"
  # Only the runtime's first call sees that mount.
  pid=$(cat "$bundle/pid" 2>/dev/null)
  [ ! -e "/proc/${pid:-0}/ns/net" ] || exec nsenter -t "$pid" --net "$@"
  exec "$@"
}

# shellcheck shell=sh
# hold_overlay PEERS: drops what would take the default route while a device that is in use is replaced. Senders repeat
# it, whereas a router's ICMP error would end their connections.
hold_overlay() {
  [ -n "$1" ] && ip link show synodvx >/dev/null 2>&1 || return 0
  trap 'nft flush chain ip synod_overlay held' EXIT
  nft "add chain ip synod_overlay held { type filter hook postrouting priority -1; }
    add rule ip synod_overlay held oifname != synodvx ip daddr { $(echo "${1# }" | tr ' ' ,) } drop"
}

# route_overlay PEERS CLOSED NODES: routes the subnets PEERS into the overlay, makes the subnets CLOSED unreachable,
# and removes our other routes. A subnet is left alone if it holds one of the addresses NODES, a name server, or
# the destination or gateway of somebody else's route; then the function fails, after it has done the rest.
route_overlay() {
  plan=$(
    {
      echo "peers $1"
      echo "closed $2"
      echo "nodes $3"
      grep -hs '^nameserver' /etc/resolv.conf /run/systemd/resolve/resolv.conf || :
      ip -o -4 route show
    } | awk '
      $1 == "peers" || $1 == "closed" { for (i = 2; i <= NF; i++) wanted[$i] = $1; next }
      $1 == "unreachable" && / proto 89( |$)/ { ours[$2] = "unreachable " $2 " proto 89"; next }
      / dev synodvx / { ours[$1] = $1 " dev synodvx"; next }
      / dev synod/ { next }
      {
        for (i = 1; i <= NF; i++) {
          subnet = $i
          if (sub(/\.[0-9]+(\/(2[4-9]|3[0-2]))?,?$/, ".0/24", subnet)) used[subnet] = $i
        }
      }
      END {
        for (subnet in wanted) {
          gateway = substr(subnet, 1, length(subnet) - 3)
          if (subnet in used) print "# the subnet " subnet " is not routed: this machine needs " used[subnet]
          else if (wanted[subnet] == "closed") print "route replace unreachable " subnet " proto 89"
          else print "route replace " subnet " via " gateway " dev synodvx onlink"
        }
        for (subnet in ours) if (!(subnet in wanted) || (subnet in used)) print "route del " ours[subnet]
      }'
  )
  echo "$plan" | ip -batch - || return 1
  ! echo "$plan" | sed -n 's/^# //p' | grep . >&2
}

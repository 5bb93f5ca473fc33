# shellcheck shell=sh disable=SC2154
# The kernel's part of the tunnel (docs/formats/dataplane.md). tunnel_plan.cc sets the variables.
table=8488 mark=0x1000000

remove_devices() {
  for one in $(ip -o link show | sed -n 's/^[0-9]*: \(wgsynod[0-9a-f]*\):.*/\1/p'); do
    ip link del "$one"
  done
}

create_device() {
  remove_devices
  if ! ip link add "$device" type wireguard 2>/dev/null; then
    command -v wireguard-go >/dev/null ||
      { echo 'the kernel has no module wireguard: install the package wireguard-go' >&2; return 1; }
    [ -e /dev/net/tun ] || modprobe tun 2>/dev/null
    # It ends with its device, so a successor of the data plane keeps the sessions.
    problem=$(LOG_LEVEL=silent setsid wireguard-go "$device" 2>&1) ||
      { echo "wireguard-go does not start; it needs /dev/net/tun: $problem" >&2; return 1; }
  fi
  # Its packets come from addresses whose ordinary route is another one.
  echo 2 2>/dev/null >"/proc/sys/net/ipv4/conf/$device/rp_filter"
  ip addr add "$device_address/32" dev "$device" scope host
}

# Only what differs, because wireguard-go closes its socket whenever it is given a port.
# A keepalive makes a new peer shake hands at once, although the other side may still use a former session.
set_peers() {
  present=$(wg show "$device" dump) || return
  case $present in
    *"	$public_key	$port	"*) ;;
    *) wg set "$device" private-key "$1" listen-port "$port" || return ;;
  esac
  printf '%s\n%s' "$present" "$keys" | awk -v port="$port" '
    $1 == "peer" { wanted[$2] = $3 }
    NF == 8 { present[$1] = $4 }
    END {
      for (key in present) if (!(key in wanted)) print "peer", key, "remove"
      for (key in wanted) if (present[key] != wanted[key] "/32")
        print "peer", key, "endpoint", wanted[key] ":" port, "allowed-ips", wanted[key] "/32 persistent-keepalive 25"
    }' | xargs -r -L 200 wg set "$device"
}

set_device() {
  case $(ip -o -4 addr show dev "$device" 2>/dev/null) in *" $device_address/"*) ;; *) create_device || return ;; esac
  mtu=
  [ "$outer" = lo ] || mtu=$(ip -o link show dev "$outer" 2>/dev/null | sed -n 's/.* mtu \([0-9]*\).*/\1/p')
  ip link set "$device" mtu $((${mtu:-1500} - overhead)) up && set_peers "$1"
}

# $1 is the route to a peer, or empty without a device. The unreachable route beneath outlasts the device and the peer.
# systemd-networkd removes routes and rules of every protocol but `kernel`.
set_routes() {
  {
    echo "encrypted $encrypted"
    echo "plaintext $plaintext"
    ip -o -4 route show table $table 2>/dev/null
  } | awk -v way="$1" -v keeps="$keeps_departed" -v overlay="$overlay_port" -v end="table $table proto kernel" '
    $1 == "encrypted" || $1 == "plaintext" { for (i = 2; i <= NF; i++) wanted[$i] = $1; next }
    $1 == "unreachable" { if (!($2 in wanted) && !keeps) print "route del unreachable", $2, "metric 9", end; next }
    $1 == "throw" { if (!($2 in wanted) || wanted[$2] == "encrypted" && way == "") print "route del throw", $2, end; next }
    !($1 in wanted) { print "route del", $1, "dev", $3, end }
    END {
      print "route replace unreachable default metric 9 table", overlay, "proto kernel"
      for (peer in wanted) {
        if (wanted[peer] == "plaintext") { print "route replace throw", peer, end; continue }
        print "route replace unreachable", peer, "metric 9", end
        if (way != "") print "route replace", peer, way, end
      }
    }' | ip -force -batch -
}

own_rules() { ip -4 rule show | grep -E '^(8479|848[0-3]):'; }
rule_removals() { own_rules | sed 's/^\([0-9]*\):.*/rule del pref \1/'; }

# The last rule does nothing. Others jump to it, and its mark is the checksum of them all.
set_rules() {
  stamp=$(printf %s "$rules" | cksum)
  stamp=$(printf 0x%x "${stamp%% *}")
  present=$(own_rules)
  case $present in
    *"fwmark $stamp "*) [ "$(echo "$present" | wc -l)" != "$(echo "$rules" | wc -l)" ] || return 0 ;;
  esac
  {
    rule_removals
    printf 'pref 8483 fwmark %s nop\n%s' "$stamp" "$rules" | sed 's/.*/rule add & protocol kernel/'
  } | ip -4 -batch -
}

# A connection stays in the tunnel once one of its packets was there, whoever has the other end.
# A task's first packet takes the overlay, which is in the tunnel too and carries its namespace (policy_rules.h).
# Behind NAT, the tunnel passes the router that would translate this machine's address.
set_filter() {
  nft add table ip synod_tunnel 2>/dev/null || return 0 # without nftables there are no containers either
  peers=$(echo "$encrypted" | tr ' ' ,)
  nft -f - <<RULES
delete table ip synod_tunnel
table ip synod_tunnel {
  set peers { type ipv4_addr; ${peers:+"elements = { $peers };"} }
  chain arriving {
    type filter hook prerouting priority -140
    iifname "$device" ct mark set ct mark | $mark accept
    iifname "synodvx" ip saddr @peers ct mark set ct mark | $mark accept
    iifname "synod*" ip daddr @peers meta mark set meta mark | $mark
    ip saddr @peers udp dport $overlay_port drop
  }
  chain sent {
    type route hook output priority -140
    ip daddr @peers ct mark & $mark != 0 meta mark set meta mark | $mark
  }
  chain leaving {
    type filter hook postrouting priority 0
    oifname != { "$device", "synodvx" } ip daddr @peers meta mark & $mark != 0 drop
    oifname != "$device" ip daddr != @peers return
    oifname != { "$device", "synodvx" } return
    ct mark set ct mark | $mark
    oifname "synodvx" iif 0 return
    tcp flags & syn == syn tcp option maxseg size set rt mtu
  }
  chain source {
    type nat hook postrouting priority 99
    oifname { "$device", "synodvx" } ip daddr @peers ip saddr != $machine snat to $machine
  }
  chain destination {
    type nat hook prerouting priority -99
    ${behind_nat:+"iifname { $device, synodvx } ip daddr $machine dnat to $behind_nat"}
  }
}
RULES
}

# $1 is the file of the private key. What fails leaves the peers unreachable.
install_tunnel() {
  any="$encrypted $plaintext $machine"
  any=${any#"${any%%[! ]*}"}
  ordinary=$(ip -o route get "${any%% *}" 2>/dev/null)
  outer=${ordinary#* dev } outer=${outer%% *}
  way="dev $device src $machine" behind_nat='' failed=0
  if [ -z "$(ip -o -4 addr show to "$machine/32")" ]; then
    way="dev $device" behind_nat=$(echo "$ordinary" | sed -n 's/.* src \([0-9.]*\).*/\1/p')
  fi
  # First, so that a connection whose reply comes through the new tunnel waits for its route.
  set_filter || failed=1
  set_device "$1" || way='' failed=1
  set_routes "$way" && set_rules && return $failed
}

remove_tunnel() {
  rule_removals | ip -4 -batch -
  ip -4 route flush table $table
  ip -4 route flush table 8487
  nft delete table ip synod_tunnel
  remove_devices
}

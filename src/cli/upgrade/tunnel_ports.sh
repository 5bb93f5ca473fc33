# shellcheck shell=bash
# Nobody listens on the tunnel's ports of a node of 0.8.0, so its kernel refuses a datagram that its firewall admits.
waiver=/var/lib/synod/tunnel-ports-open
[ ! -e $waiver ] && ! ip -o link show 2>/dev/null | grep -q ': wgsynod' || exit 0

# Prints `answered`, `refused` or `silent`. Kernels send about one refusal a second.
try_port() {
  exec 3<>"/dev/udp/$1/$2" || { echo silent; return; }
  for _ in 1 2 3 4 5 6; do
    printf '?' >&3 || { echo refused; return; }
    read -r -n 1 -t 1 _ <&3 && { echo answered; return; }
    [ $? -gt 128 ] || { echo refused; return; }
  done
  echo silent
} 2>/dev/null

# WireGuard answers no stranger, but a node that has it answers on the probe's port.
check_node() {
  case $(try_port "$1" 8489) in
    answered) ;;
    refused) [ "$(try_port "$1" 8488)" = refused ] || echo "$1" ;;
    *) echo "$1" ;;
  esac
}

# The overlay knows the other nodes. In a large cluster, each checks a sample of them.
blocked=$(
  for node in $(bridge fdb show dev synodvx 2>/dev/null | sed -n 's/.* dst \([0-9.]*\).*/\1/p' | sort -u | shuf -n 64); do
    check_node "$node" &
  done | sort | head -n 3 | xargs -r
)
[ -n "$blocked" ] || exit 0
echo "synod: the new release needs UDP ports 8488 and 8489 between all nodes, and they are blocked from here to" \
  "${blocked// /, }. If only ICMP is, run here: touch $waiver" >&2
exit 1

# shellcheck shell=sh
# Tests with real connections whether the machine's firewall forwards containers' packets, and keeps the result in the
# chain `probed` of the table `synod`. Callers hold the lock on the network namespace. See docs/decisions/network.md.

# Prints the tables of others that filter forwarded packets. That of iptables the agent opens by itself.
forward_tables() {
  opened=$(command -v iptables)
  nft list chains | awk -v opened="$opened" '
    $1 == "table" { table = $2 " " $3 }
    $1 == "chain" { chain = $2 }
    / hook forward / && table ~ /^(ip|inet) / && table !~ / synod(_|$)/ &&
      !(opened != "" && table " " chain == "ip filter FORWARD") && !seen[table]++ { print table }' |
    while read -r family table; do nft --terse --stateless list table "$family" "$table"; done
}

# A probe cannot tell a closed firewall from an allow list that lacks the probe's address, so the rules decide that.
# Reads tables and prints IN OUT CHAIN, or nothing if no chain denies by default. IN and OUT are `closed`, or `listed` if
# the rules may admit some. $1 is the start of the containers' addresses.
default_denial() {
  awk -v range="$1" '
    # Returns whether the chain denies whatever reaches its end.
    function denies(chain,    i, text, words, word) {
      if (visited[chain]++) return 0
      for (i = 1; i <= size[chain]; i++) {
        text = rule[chain, i]
        words = split(text, word, " ")
        if (text ~ /^(drop|reject)( |$)/) return 1
        if (text ~ /^(jump|goto) /) { if (denies(table " " word[2])) return 1; continue }
        if (text !~ /(accept|jump|goto|vmap|queue|return)( |$)/) continue
        if (text ~ /ct state / && text !~ /new|!=/) continue
        if (text ~ /oifname "synod/ && text !~ /iifname "synod/) knows_dnat[table] = 1
        if (text !~ /^iifname "synod/) admits_clients = 1
        if (text ~ /^iifname "synod[^ ]* / && word[3] !~ /^(accept|jump|goto)$/) admits_some_out = 1
        if (index(text, range) || (text ~ /oif(name)? / && text !~ /iif|"synod/)) admits_some_out = 1
      }
      return 0
    }
    $1 == "table" { table = $2 " " $3; next }
    $1 == "chain" { chain = table " " $2; next }
    $1 == "}" { chain = ""; next }
    chain == "" { next }
    $1 == "type" { if (/ hook forward /) { hooked[++count] = chain; owner[chain] = table; drops[chain] = /policy drop/ }; next }
    {
      if (/ct status/) knows_dnat[table] = 1
      gsub(/"synod[^"]*"/, "\"synod\001"); gsub(/ (comment|prefix) "[^"]*"/, ""); gsub(/\001/, "\"")
      sub(/^[ \t]*/, ""); gsub(/counter /, ""); sub(/^log( (level|flags|group) [^ ]+)* /, "")
      rule[chain, ++size[chain]] = $0
    }
    END {
      for (n = 1; n <= count; n++) {
        chain = hooked[n]; table = owner[chain]; admits_clients = 0
        split("", visited)
        by_rule = denies(chain)
        if (!by_rule && !drops[chain]) continue
        is_closed = (by_rule && !admits_clients) || (drops[chain] && !knows_dnat[table])
        if (is_closed) closed = closed == "" ? chain : closed
        else listed = listed == "" ? chain : listed ", " chain
      }
      out = admits_some_out ? "listed" : "closed"
      if (closed != "") print "closed", out, closed
      else if (listed != "") print "listed", out, listed
    }'
}

# is_dropped FROM TO ADDRESS: processes in two namespaces. Nobody listens, so a reset from TO shows an open path.
is_dropped() {
  nsenter -t "$1" --net timeout 1 bash -c "exec 3</dev/tcp/$3/80" 2>/dev/null
  awk '
    $1 == "Tcp:" && $2 == "RtoAlgorithm" { for (i = 2; i <= NF; i++) column[$i] = i; next }
    $1 == "Tcp:" && !files++ { sent = $column["ActiveOpens"]; refused = $column["AttemptFails"]; next }
    $1 == "Tcp:" { exit !(sent && !(refused && $column["OutRsts"])) }' "/proc/$1/net/snmp" "/proc/$2/net/snmp"
}

# attach PID INTERFACE ADDRESS. With one MAC address at both ends, no gateway is needed.
attach() {
  same='address 02:00:00:00:00:57 arp off'
  ip -batch - <<OUTSIDE && nsenter -t "$1" --net ip -batch - <<INSIDE
link add $2 up $same type veth peer name eth0 $same netns $1
route add $3/32 dev $2
OUTSIDE
addr add $3/32 dev eth0
link set eth0 up
route add default dev eth0
INSIDE
}

# Prints `in` if a client's connection to a mapped port is dropped, and `out` if a container's is. Both ends are
# namespaces that vanish with their process, so no packet leaves the machine. $1 is an address that no container has.
dropped_directions() {
  client=203.0.113.87 mapped=203.0.113.88
  for _ in 1 2; do unshare --net sh -c 'echo $$; exec sleep 30 >&- 2>&- 9<&-' & done | {
    read -r outside && read -r inside || exit 1
    trap 'ip link del probe87; ip link del synodprobe; nft delete table ip synod_probe; kill "$outside" "$inside"' EXIT
    attach "$outside" probe87 $client && attach "$inside" synodprobe "$1" || exit 1
    nft "table ip synod_probe; delete table ip synod_probe; table ip synod_probe { chain incoming {
      type nat hook prerouting priority -150; iifname probe87 ip daddr $mapped dnat to $1; }; }" || exit 1
    { ! is_dropped "$outside" "$inside" $mapped || echo in; } &
    ! is_dropped "$inside" "$outside" $client || echo out
    wait
  }
}

# $1 is the address of any container. It probes when the rules have changed, and every five minutes, as sets may have.
probe_forwarding() {
  tables=$(forward_tables)
  denial=
  [ -z "$tables" ] || denial=$(printf '%s\n' "$tables" | default_denial "${1%.*.*}.")
  probed=$(nft list chain ip synod probed 2>/dev/null)
  if [ -z "$denial" ]; then
    [ -z "$probed" ] || nft 'flush chain ip synod probed; delete chain ip synod probed'
    return
  fi
  stamp="rules $(echo "$tables $(($(date +%s) / 300))" | cksum)"
  case $probed in *"$stamp"*) return 0 ;; esac
  dropped=$(dropped_directions "${1%.*}.255" 2>/dev/null) || return 1
  inbound=${denial%% *} denial=${denial#* }
  outbound=${denial%% *} chains=$(printf %.110s "${denial#* }")
  {
    echo 'add chain ip synod probed { type filter hook prerouting priority -110; }'
    echo 'flush chain ip synod probed'
    add='add rule ip synod probed'
    echo "$add continue comment \"$stamp\""
    # The executors' DNAT rules skip packets of this priority (posix/dnat.cc), which so reach the relay.
    case $inbound$dropped in
      closed*in*) echo "$add ct state new fib daddr type local meta priority set 57:57 comment \"in: $chains\"" ;;
    esac
    case $outbound$dropped in closed*out*) echo "$add continue comment \"out: $chains\"" ;; esac
  } | nft -f -
}

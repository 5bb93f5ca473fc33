# shellcheck shell=sh
# What all bridged containers of a machine share: forwarding, one nftables table, and openings in the machine's own
# firewall. Callers hold the lock on the network namespace. See docs/decisions/network.md.

interfaces=/proc/sys/net/ipv4/conf

# ip_forward is left to the administrator. Forwarding is turned on for each interface instead, with the value 2, which
# marks it as ours. Setting ip_forward overwrites every mark.
change_forwarding() {
  for setting in "$interfaces/default/forwarding" "$interfaces"/*/forwarding; do
    [ "$setting" != "$interfaces/all/forwarding" ] || continue
    value=
    read -r value 2>/dev/null <"$setting" || :
    [ "$value" != "$1" ] || echo "$2" 2>/dev/null >"$setting" || [ ! -e "$setting" ] || return 1
  done
}

is_router() {
  read -r value </proc/sys/net/ipv4/ip_forward || :
  [ "$value" != 0 ]
}

# Drops what the machine would not forward without us. Bridged frames pass this hook too.
foreign_traffic_rules() {
  for setting in "$interfaces"/*/forwarding; do
    device=${setting%/*} value=
    read -r value 2>/dev/null <"$setting" || :
    [ "$value" != 1 ] || echo "iifname \"${device##*/}\" return"
  done
  ip -o link show type bridge | while IFS=': ' read -r _ device _; do
    echo "iifname \"$device\" oifname \"$device\" return"
  done
  echo 'iifname != "synod*" oifname != "synod*" drop'
}

# What comes from outside answers a container, or does not get in: its ports are open where they are mapped, and
# nowhere else. The interfaces of the group 87 are those of internal networks. Held ones
# (ports/sockets/link_groups.h) are still reached by other machines' data planes, whose addresses end with 0.
load_table() {
  nft -f - <<RULES
$removal
table ip synod {
  chain leave {
    type nat hook postrouting priority 100
    # VXLAN packets must keep the address by which other machines know this one.
    iifname "synodvx" udp dport 8487 return
    iifname "synod*" oifname != "synod*" masquerade
  }
  chain foreign {
    $foreign
  }
  chain enter {
    type filter hook forward priority 0
    jump foreign comment "$stamp"
    iifgroup 87 oifname != "synod*" drop
    iifgroup 0x57000000-0x57ffffff oifname != "synod*" drop
    ct status dnat accept
    ct state established,related accept
    iifgroup 0x57000000-0x58ffffff oifname "synod*" drop
    oifgroup 0x57000000-0x58ffffff ip saddr & 0.0.0.255 != 0 drop
    iifname != "synod*" oifname "synod*" drop
  }
  $1
}
RULES
}

ensure_table() {
  foreign=$(is_router || foreign_traffic_rules)
  # Raise the version with each change of the table, so that an upgrade replaces it.
  stamp="version 2, $(echo "$foreign" | cksum)"
  # A deletion makes nft wait for the kernel, some 20 ms.
  case $(nft list chain ip synod enter 2>/dev/null) in
    *"$stamp"*) return 0 ;;
    '') removal= ;;
    *) removal='add table ip synod; delete table ip synod' ;;
  esac
  # shellcheck disable=SC2034 # for the caller
  is_new_table=yes
  # The data plane knows a container by its source address, so it may use no other, where the kernel can check that.
  load_table 'chain sources {
    type filter hook prerouting priority -300
    iifname "synod*" iifname != "synodvx" fib saddr . iif oif missing drop
  }' 2>/dev/null || load_table ''
}

# firewalld blocks the interfaces unless they have a zone already, as the package gives them.
tell_firewalld() {
  command -v firewall-cmd >/dev/null || return 0
  zones=$(nft list chain inet firewalld filter_INPUT_ZONES 2>/dev/null ||
    nft list chain inet firewalld filter_INPUT_POLICIES 2>/dev/null) || return 0
  case $1$zones in
    close*'"synod*"'*_trusted*) firewall-cmd -q --zone=trusted --remove-interface=synod+ || : ;;
    close* | *'"synod*"'*) ;;
    *) firewall-cmd -q --zone=trusted --add-interface=synod+ || : ;;
  esac
}

# iptables_changes open|close CHAIN MATCHES: reads `iptables -S`, and prints what iptables-restore has to change.
# MATCHES, separated by ";", are accepted in place of the chain's default denial, and after all its other rules.
iptables_changes() {
  awk -v action="$1" -v top="$2" -v matches="$3" '
    function target(r) { return r ~ /^-j [^ ]+$/ && r != "-j DOCKER-USER" && (substr(r, 4) in size) ? substr(r, 4) : "" }
    # What a rule does to every packet: nothing, logs, denies, or it depends.
    function effect(r,    chain, i, found, one) {
      if (r ~ /^-j (DROP|REJECT)( |$)/) return "denies"
      if (r ~ /-j (NF)?LOG( |$)/) return "logs"
      if ((chain = target(r)) == "") return "depends"
      found = "nothing"
      for (i = 1; i <= size[chain]; i++) {
        one = effect(rule[chain, i])
        if (one == "denies" || one == "depends") return one
        if (one == "logs") found = one
      }
      return found
    }
    # Sets `home` and `place` to where the default denial begins, with the rules that log it.
    function find(chain,    i, end, inner, one) {
      for (end = 1; end <= size[chain] && effect(rule[chain, end]) != "denies"; end++) {
        if (chain != top && rule[chain, end] ~ /-j RETURN$/) return 0
        inner = target(rule[chain, end])
        if (inner != "" && uses[inner] == 1 && find(inner)) return 1
      }
      if (end > size[chain] && policy[chain] != "DROP") return 0
      home = chain; place = end
      for (i = end - 1; i > 0; i--) {
        one = effect(rule[chain, i])
        if (one == "logs" || (end <= size[chain] && rule[chain, i] ~ /^-p (tcp|udp) -j REJECT/)) place = i
        else if (one != "nothing") break
      }
      return 1
    }
    { line[NR] = $0; has[$0] = 1 }
    $1 == "-P" || $1 == "-N" { size[$2] = 0; policy[$2] = $3 }
    END {
      own = "SYNOD-" top
      count = split(matches, wanted, ";")
      # Releases up to 0.6.0 put all of these at the top of the chain.
      for (i = 1; i <= count; i++) old += (("-A " top " " wanted[i] " -j ACCEPT") in has)
      for (i = 1; i <= count && old == count; i++) obsolete["-A " top " " wanted[i] " -j ACCEPT"] = 1
      for (n = 1; n <= NR; n++) {
        words = split(line[n], word, " ")
        if (word[1] != "-A") continue
        chain = word[2]; text = substr(line[n], length(chain) + 5)
        if ((line[n] in obsolete) || text == "-j " own) {
          removals = removals "-D " chain " " text "\n"
          now = now chain " " (size[chain] + 1) ";"
          continue
        }
        sub(/-m comment --comment ("[^"]*"|[^ ]+) /, "", text)
        rule[chain, ++size[chain]] = text
        uses[word[words]]++
      }
      is_needed = action == "open" && find(top)
      exists = (own in size)
      if (is_needed && now == home " " place ";" && size[own] == count) exit
      if (is_needed || exists) print ":" own " - [0:0]"
      printf "%s", removals
      for (i = 1; i <= count && is_needed; i++) print "-A " own " " wanted[i] " -j ACCEPT"
      if (is_needed) print "-I " home " " place " -j " own
      else if (exists) print "-X " own
    }'
}

# Docker's firewall forwards nothing by default, and ufw's also blocks the resolver and virtual IPs.
tell_iptables() {
  present=$(iptables -w -S 2>/dev/null) || return 0
  case $present in *DROP* | *REJECT* | *synod+* | *SYNOD-*) ;; *) return 0 ;; esac
  state='-m conntrack --ctstate'
  changes=$(
    printf '%s\n' "$present" | iptables_changes "$1" FORWARD \
      "-i synod+;-o synod+ $state RELATED,ESTABLISHED;-o synod+ $state DNAT"
    printf '%s\n' "$present" | iptables_changes "$1" INPUT \
      "-i synod+ -p udp -m udp --dport 53;-i synod+ -p tcp -m tcp --dport 53;-i synod+ $state DNAT"
  )
  [ -z "$changes" ] || printf '*filter\n%s\nCOMMIT\n' "$changes" | iptables-restore -w --noflush
}

# Idempotent. The filter is in place before anything is forwarded.
open_host() {
  ensure_table || return 1
  is_router || change_forwarding 0 2 || return 1
  tell_firewalld open
  tell_iptables open
}

close_host() {
  change_forwarding 2 0 || return 1
  nft delete table ip synod 2>/dev/null || return 0
  tell_firewalld close
  tell_iptables close
}

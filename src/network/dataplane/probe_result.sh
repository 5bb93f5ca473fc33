#!/bin/sh
# Fails, with blocked=REASON on standard error, if the agent's probe (containerizer/forward_probe.sh) was dropped.
probed=$(nft list chain ip synod probed 2>/dev/null) || exit 0
chain_of() { printf '%s\n' "$probed" | sed -n "s/.* comment \"$1: \(.*\)\"\$/\1/p"; }
outbound=$(chain_of out) inbound=
! nft list tables 2>/dev/null | grep -q ' synod_ports_' || inbound=$(chain_of in)
[ -n "$inbound$outbound" ] || exit 0
what=${outbound:+"containers' outbound connections"}
rules=${outbound:+'iifname "synod*" accept; ct state established,related accept'}
if [ -n "$inbound" ]; then
  what="${what:+$what and }connections to mapped ports, which are relayed instead"
  rules="${rules:+$rules; }ct status dnat accept"
fi
echo "blocked=the firewall's chain ${inbound:-$outbound} drops $what; insert there: $rules" >&2
exit 1

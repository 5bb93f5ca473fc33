#!/bin/sh
# Fails, with the chain's name on standard error, if the firewall forwards no new connection at all.
# The agent opens the chain of iptables by itself.
nft list chains 2>/dev/null | while read -r word name hook rest; do
  case "$word $hook $rest" in
    table*) family=$name table=$hook ;;
    chain*) chain=$name ;;
    'type hook forward '*'policy drop'*)
      case "$family $chain" in 'ip FORWARD') continue ;; 'ip '* | 'inet '*) ;; *) continue ;; esac
      rules=$(nft list chain "$family" "$table" "$chain" 2>/dev/null) || continue
      printf '%s\n' "$rules" | sed '/new/!{/established/d;}' | grep -qE 'accept|jump|goto|vmap|queue' && continue
      echo "$family $table $chain" >&2
      exit 1 ;;
  esac
done

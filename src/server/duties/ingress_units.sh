#!/bin/sh
# ingress_units.sh on|off [KEEPALIVED_CONFIGURATION]: may be repeated, and interrupted anywhere.
set -eu
config=/etc/synod/joined.keepalived
# Without it the operator has enabled the ingress, and it stays.
ours=/etc/synod/joined.ingress

if [ -n "${2:-}" ]; then
  printf '%s' "$2" >"$config.new"
  chmod 644 "$config.new"
  sync "$config.new"
  mv "$config.new" "$config"
elif [ -e "$config" ]; then
  systemctl stop synod-address.service
  rm "$config"
fi

if [ "$1" = on ]; then
  if ! systemctl --quiet is-enabled synod-ingress.service; then
    touch "$ours"
    systemctl --quiet enable synod-ingress.service
  fi
  sync /etc/synod
  systemctl try-reload-or-restart synod-address.service
  systemctl start --no-block synod-ingress.service synod-address.service
elif [ -e "$ours" ]; then
  systemctl --quiet disable --now synod-ingress.service
  rm "$ours"
fi

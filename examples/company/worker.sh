#!/bin/bash
# Takes orders from the queue and stores them.
# It waits for the database; without Redis it exits, and is restarted.
# A machine that loses power closes no connection, so every wait has a limit.
set -euo pipefail
PGPASSWORD=$(</run/secrets/db-password)
export PGPASSWORD
limits='connect_timeout=5 tcp_user_timeout=15000 keepalives_idle=5 keepalives_interval=2'
exec 3<>/dev/tcp/redis/6379
while true; do
  printf 'BRPOP orders 5\r\n' >&3
  read -r -t 15 line <&3
  [[ $line != '*-1'* ]] || continue # no order came
  # The reply has four more lines, and the last is the item.
  for _ in 1 2 3 4; do read -r -t 15 line <&3; done
  item=${line%$'\r'}
  until psql -d "$limits" -q -v ON_ERROR_STOP=1 -v item="$item" <<<"insert into orders (item) values (:'item')"; do
    sleep 1
  done
  echo "stored $item"
done

#!/bin/bash
# Takes orders from the queue and stores them.
# It waits for the database; without Redis it exits, and is restarted.
set -euo pipefail
PGPASSWORD=$(</run/secrets/db-password)
export PGPASSWORD
exec 3<>/dev/tcp/redis/6379
while true; do
  printf 'BRPOP orders 0\r\n' >&3
  # The reply has five lines, and the last is the item.
  for _ in 1 2 3 4 5; do read -r line <&3; done
  item=${line%$'\r'}
  until psql -q -v ON_ERROR_STOP=1 -v item="$item" <<<"insert into orders (item) values (:'item')"; do
    sleep 1
  done
  echo "stored $item"
done

#!/bin/bash
# Dumps the database every day at $BACKUP_AT (UTC), and keeps one dump for each day of the week.
set -euo pipefail
PGPASSWORD=$(</run/secrets/db-password)
export PGPASSWORD
while true; do
  sleep $((($(date -u -d "$BACKUP_AT" +%s) - $(date +%s) + 86399) % 86400 + 1))
  dump=/dumps/$(date -u +%a).sql
  pg_dump >"$dump.new"
  mv "$dump.new" "$dump"
  echo "wrote $dump"
done

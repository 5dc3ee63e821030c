#!/bin/sh
# Usage: open.sh COUNT
# Opens connections to PostgreSQL until it has COUNT at once, with those that are open already. Fails if it refuses one.
set -eu
echo "$1 connections are needed"
kubectl exec --stdin postgres-0 -- sh -s "$1" <<'IN_POD'
set -eu
export PGHOST=127.0.0.1 PGUSER="$POSTGRES_USER" PGPASSWORD="$POSTGRES_PASSWORD" PGDATABASE="$POSTGRES_DB"
open=$(psql --tuples-only --no-align --command \
  "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
echo "$open are open"
if [ "$1" -gt "$open" ]; then
  # pgbench connects all its clients before the first transaction.
  echo 'SELECT 1' | pgbench --no-vacuum --file - --transactions 1 --client $(($1 - open))
fi
IN_POD

# Like the official image's entrypoint: if only options are given, run the server;
# the first start initialises the database.
case "${1:-}" in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
export PGDATA="${PGDATA:-/var/lib/postgresql/data}"
# From release 18 on, the image does not start an empty database beside a volume or data that it would not use.
if [ "$PGDATA" = "/var/lib/postgresql/${PG_MAJOR:-}/docker" ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
  for earlier in /var/lib/postgresql /var/lib/postgresql/data /var/lib/postgresql/*/docker; do
    if [ -s "$earlier/PG_VERSION" ]; then
      echo "error: postgres:$PG_MAJOR keeps its data in $PGDATA; the data in $earlier needs pg_upgrade" >&2
      exit 1
    fi
  done
  if cut -d ' ' -f 5 /proc/self/mountinfo | grep -qx /var/lib/postgresql/data; then
    echo "error: postgres:$PG_MAJOR does not use a volume at /var/lib/postgresql/data; mount it at /var/lib/postgresql" >&2
    exit 1
  fi
fi
mkdir -p "$PGDATA" || exit 1
as_postgres=
if [ "$(id -u)" = 0 ]; then
  # The server refuses to run as root.
  # A standby looks for its client certificate there, and cannot read the home of root.
  export HOME=/var/lib/postgresql
  # Pods give their keys to the group that it has in the images: 999, or 70 with Alpine.
  as_postgres="setpriv --reuid=postgres --regid=postgres --groups=999,70"
  chown -R postgres:postgres "$PGDATA" || exit 1
fi
chmod 0700 "$PGDATA" 2> /dev/null

make_database() {
  if [ -n "${POSTGRES_PASSWORD_FILE:-}" ]; then POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE"); fi
  if [ -z "${POSTGRES_PASSWORD:-}" ] && [ "${POSTGRES_HOST_AUTH_METHOD:-}" != trust ]; then
    echo "error: no database is there, and neither POSTGRES_PASSWORD nor POSTGRES_HOST_AUTH_METHOD=trust is set" >&2
    return 1
  fi
  export POSTGRES_USER="${POSTGRES_USER:-postgres}"
  export POSTGRES_DB="${POSTGRES_DB:-$POSTGRES_USER}"
  password=$(mktemp /dev/shm/password.XXXXXX)
  printf '%s\n' "${POSTGRES_PASSWORD:-trust}" > "$password"
  [ -z "$as_postgres" ] || chown postgres "$password"
  $as_postgres initdb --username="$POSTGRES_USER" --pwfile="$password" ${POSTGRES_INITDB_ARGS:-}
  made=$?
  rm -f "$password"
  [ "$made" = 0 ] || return 1
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >> "$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  # No other client can connect until initialisation is complete.
  $as_postgres pg_ctl --wait --options="-c listen_addresses=" start || return 1
  if [ "$POSTGRES_DB" != postgres ]; then
    $as_postgres createdb --username="$POSTGRES_USER" --maintenance-db=postgres "$POSTGRES_DB" || return 1
  fi
  for file in /docker-entrypoint-initdb.d/*; do
    sql="psql --no-psqlrc --set=ON_ERROR_STOP=1 --username=$POSTGRES_USER --dbname=$POSTGRES_DB"
    case "$file" in
      *.sh) $as_postgres bash "$file" ;;
      *.sql) $as_postgres $sql --file="$file" ;;
      *.sql.gz) gunzip --stdout "$file" | $as_postgres $sql ;;
    esac || return 1
  done
  $as_postgres pg_ctl --wait --mode=fast stop
}

# As in that image, data left by a failed initialisation counts as a database on the next start.
if [ ! -s "$PGDATA/PG_VERSION" ]; then make_database || exit 1; fi
# The image's stop signal is SIGINT: on SIGTERM the server would wait for its clients.
$as_postgres "$@" &
server=$!
trap 'kill -INT $server' TERM INT
while kill -0 $server 2> /dev/null; do
  wait $server
  code=$?
done
exit $code

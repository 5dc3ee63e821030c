# Starts a server with the superuser `gauntlet`: on a base backup, or empty and then given a script.
for directory in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do programs=$directory:${programs:-}; done
export PATH="$PATH:$programs" PGDATA=/work/data PGHOST=127.0.0.1 PGPORT=5432 PGUSER=gauntlet
cd /work || exit
fail() {
  grep -E 'FATAL|PANIC' log >&2 || tail -n 3 log >&2
  exit 1
}
# None of the saved settings apply: the server must neither archive its log nor subscribe to another one.
configure() {
  : > data/postgresql.auto.conf
  : > data/pg_ident.conf
  echo 'host all all 127.0.0.1/32 trust' > data/pg_hba.conf
  printf '%s\n' "listen_addresses = '127.0.0.1'" "unix_socket_directories = ''" 'fsync = off' 'hot_standby = off' \
    'shared_buffers = 16MB' 'max_logical_replication_workers = 0' "shared_preload_libraries = '$EXTENSIONS'" \
    > data/postgresql.conf
}
start() { pg_ctl --wait --log=log start < /dev/null > /dev/null 2>&1 || fail; }

if [ -d dump/base ]; then
  mv dump/base data && chmod 0700 data || exit
  rm -f data/standby.signal data/recovery.signal
  for directory in commit_ts dynshmem logical/mappings logical/snapshots notify replslot serial snapshots stat stat_tmp \
    subtrans tblspc twophase wal/archive_status; do
    mkdir -p "data/pg_$directory"
  done
  configure
  echo 'CREATE ROLE gauntlet SUPERUSER LOGIN' | postgres --single template1 > log 2>&1 || fail
  start
  exit
fi

# psql takes the end of a file for the end of its data.
if ! tail -n 20 dump/script | grep -qE '^-- PostgreSQL database (cluster )?dump complete'; then
  echo "it breaks off before the line that ends a dump" >&2
  exit 65
fi
initdb --username=gauntlet --auth=trust --encoding=UTF8 --no-locale --no-sync > log 2>&1 || fail
configure
start
createdb gauntlet_restored || exit
if [ -e dump/definitions/script ]; then
  psql --no-psqlrc --quiet --dbname=gauntlet_restored < dump/definitions/script > /dev/null 2> log || fail
  # Triggers and foreign keys exist already.
  export PGOPTIONS='-c session_replication_role=replica'
fi
# Statements about users and about what is to be dropped fail in an empty server, and cost no data.
psql --no-psqlrc --quiet --echo-errors --dbname=gauntlet_restored < dump/script > /dev/null 2> log || fail
awk '/ERROR: / { error = $0 }
  /STATEMENT: +(COPY |INSERT )/ && error ~ /(relation|schema) ".*" does not exist/ { print error; exit 66 }
  /STATEMENT: +(CREATE (UNLOGGED )?TABLE |COPY |INSERT )/ { print error; exit 1 }' log >&2

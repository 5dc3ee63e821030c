# Starts a server with the superuser `gauntlet`: on a base backup, or empty and then given a script.
for directory in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do programs=$directory:${programs:-}; done
export PATH="$PATH:$programs" PGDATA=/work/data PGHOST=127.0.0.1 PGPORT=5432 PGUSER=gauntlet
cd /work || exit
# None of the saved settings apply: the server must neither archive its log nor subscribe to another one.
configure() {
  : > "$PGDATA/postgresql.auto.conf"
  : > "$PGDATA/pg_ident.conf"
  echo 'host all all 127.0.0.1/32 trust' > "$PGDATA/pg_hba.conf"
  printf '%s\n' "listen_addresses = '127.0.0.1'" "unix_socket_directories = ''" 'fsync = off' 'hot_standby = off' \
    'shared_buffers = 16MB' 'max_logical_replication_workers = 0' "shared_preload_libraries = '$EXTENSIONS'" \
    > "$PGDATA/postgresql.conf"
}
start() { pg_ctl --wait --log=log start < /dev/null > /dev/null 2>&1 || fail FATAL PANIC; }

if [ -d dump/base ]; then
  PGDATA=/work/dump/base
  configure
  echo 'CREATE ROLE gauntlet SUPERUSER LOGIN' | postgres --single template1 > log 2>&1 || fail FATAL PANIC
  start
  exit
fi

initdb --username=gauntlet --auth=trust --encoding=UTF8 --no-locale --no-sync > log 2>&1 || fail FATAL PANIC
configure
start
createdb gauntlet_restored || exit
if [ -e dump/definitions/script ]; then
  psql --no-psqlrc --quiet --dbname=gauntlet_restored < dump/definitions/script > /dev/null 2> log || fail FATAL PANIC
  # Triggers and foreign keys exist already.
  export PGOPTIONS='-c session_replication_role=replica'
fi
# Statements about users and about what is to be dropped fail in an empty server, and cost no data.
psql --no-psqlrc --quiet --echo-errors --dbname=gauntlet_restored < dump/script > /dev/null 2> log || fail FATAL PANIC
while IFS= read -r line; do
  case $line in
    *'ERROR: '*) error=$line ;;
    *'STATEMENT:  COPY '* | *'STATEMENT:  INSERT '*)
      printf '%s\n' "$error" >&2
      case $error in *'relation "'*'" does not exist'* | *'schema "'*'" does not exist'*) exit 66 ;; esac
      exit 1
      ;;
    *'STATEMENT:  CREATE TABLE '* | *'STATEMENT:  CREATE UNLOGGED TABLE '*)
      printf '%s\n' "$error" >&2
      exit 1
      ;;
  esac
done < log

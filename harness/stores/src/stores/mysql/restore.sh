# Starts an empty server whose root has no password, and gives it the script.
cd /work || exit
fail() {
  grep ERROR log >&2 || tail -n 3 log >&2
  exit 1
}
if head -n 5 dump/script | grep -qE '^-- (MySQL|MariaDB) dump' &&
  ! tail -n 5 dump/script | grep -q '^-- Dump completed'; then
  echo "it breaks off before the line that ends a dump" >&2
  exit 65
fi
server=$(command -v mariadbd || command -v mysqld) && client=$(command -v mariadb || command -v mysql) ||
  { echo "the image has no server or no client" >&2; exit 1; }
set -- --no-defaults --datadir=/work/data --tmpdir=/work --innodb-buffer-pool-size=32M --loose-innodb-log-file-size=8M
if command -v mariadb-install-db > /dev/null; then
  mariadb-install-db "$@" --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve
else
  "$server" "$@" --initialize-insecure --secure-file-priv=NULL
fi > log 2>&1 || fail
[ "$(id -u)" != 0 ] || set -- "$@" --user=root
"$server" "$@" --bind-address=127.0.0.1 --socket=/work/socket --pid-file=/work/pid --secure-file-priv=/work/dump \
  --performance-schema=OFF --loose-mysqlx=OFF --max-allowed-packet=256M < /dev/null > log 2>&1 &
sql() { "$client" --no-defaults --socket=/work/socket --user=root --default-character-set=utf8mb4 "$@"; }
until sql --execute='CREATE DATABASE gauntlet_restored' 2> /dev/null; do
  kill -0 $! 2> /dev/null || fail
  sleep 0.1
done
if [ -e dump/definitions/script ]; then
  sql gauntlet_restored < dump/definitions/script > log 2>&1 || fail
fi
sql gauntlet_restored < dump/script > log 2>&1 && exit
# The table does not exist.
grep 'ERROR 1146' log >&2 && exit 66
fail

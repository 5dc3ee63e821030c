# Starts an empty server whose root has no password, and gives it the script.
cd /work || exit
server=$(command -v mariadbd || command -v mysqld) && client=$(command -v mariadb || command -v mysql) ||
  { echo "the image has no server or no client" >&2; exit 1; }
set -- --no-defaults --datadir=/work/data --tmpdir=/work --innodb-buffer-pool-size=32M --loose-innodb-log-file-size=8M
if command -v mariadb-install-db > /dev/null; then
  mariadb-install-db "$@" --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve
else
  "$server" "$@" --initialize-insecure --secure-file-priv=NULL
fi > log 2>&1 || fail ERROR
# A server that another user starts ignores --user.
"$server" "$@" --user=root --bind-address=127.0.0.1 --socket=/work/socket --pid-file=/work/pid \
  --secure-file-priv=/work/dump --performance-schema=OFF --loose-mysqlx=OFF --max-allowed-packet=256M \
  < /dev/null > log 2>&1 &
sql() { "$client" --no-defaults --socket=/work/socket --user=root --default-character-set=utf8mb4 "$@"; }
until sql --execute='CREATE DATABASE gauntlet_restored' 2> /dev/null; do
  kill -0 $! 2> /dev/null || fail ERROR
  pause
done
if [ -e dump/definitions/script ]; then
  sql gauntlet_restored < dump/definitions/script > log 2>&1 || fail ERROR
fi
sql gauntlet_restored < dump/script > log 2>&1 && exit
# The table does not exist.
logged 'ERROR 1146' && exit 66
fail ERROR

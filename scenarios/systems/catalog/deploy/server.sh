# Starts the server with the given options. The first start initialises its directory; an interrupted one begins again.
set -eu
data=/var/lib/mysql/data
if [ ! -d "$data" ]; then
  rm -rf "$data.new"
  mariadb-install-db --no-defaults --datadir="$data.new" --skip-test-db --skip-name-resolve --innodb-log-file-size=8M
  mv "$data.new" "$data"
  sync -f "$data"
fi
cat > /tmp/accounts.sql << SQL
CREATE DATABASE IF NOT EXISTS catalog;
CREATE USER IF NOT EXISTS catalog IDENTIFIED BY '$MARIADB_PASSWORD';
GRANT ALL ON catalog.* TO catalog;
SQL
exec mariadbd --no-defaults --datadir="$data" --socket=/tmp/mariadb.sock --pid-file=/tmp/mariadb.pid --init-file=/tmp/accounts.sql \
  --skip-name-resolve --innodb-log-file-size=8M "$@"

# Restores the dump of the time BACKUP, if it is intact.
set -euo pipefail
gzip --test "/dumps/catalog-$BACKUP.sql.gz"
gunzip --stdout "/dumps/catalog-$BACKUP.sql.gz" | mariadb --host=mariadb --user=catalog catalog

# Writes a dump, which gets its name only once it is complete.
set -euo pipefail
trap 'rm -f /dumps/partial' EXIT
mariadb-dump --host=mariadb --user=catalog --single-transaction catalog | gzip > /dumps/partial
mv /dumps/partial "/dumps/catalog-$(date -u +%Y%m%dT%H%M%SZ).sql.gz"

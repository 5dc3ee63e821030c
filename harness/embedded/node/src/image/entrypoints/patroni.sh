# Like the image in Patroni's own manifests: runs the given command, or else builds its configuration from environment
# variables.
[ "$#" = 0 ] || exec "$@"
address="${POD_IP:-$(hostname -i | cut -d' ' -f1)}"
settings=$(mktemp /dev/shm/patroni.XXXXXX)
# Patroni reads the variables PATRONI_… by itself, and they win over this file.
cat > "$settings" << END
scope: ${PATRONI_SCOPE:-patroni}
name: ${PATRONI_NAME:-$(hostname)}
restapi: {listen: "0.0.0.0:8008", connect_address: "$address:8008"}
bootstrap:
  dcs: {postgresql: {use_pg_rewind: true}}
  initdb: [{auth-host: scram-sha-256}, {auth-local: trust}, {encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
  pg_hba:
    - local all all trust
    - host all all all scram-sha-256
    - host replication all all scram-sha-256
postgresql:
  listen: 0.0.0.0:5432
  connect_address: $address:5432
  data_dir: /home/postgres/pgdata/pgroot/data
  pgpass: /tmp/pgpass
END
exec patroni "$settings"

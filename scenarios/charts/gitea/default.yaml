# A single pod with SQLite and the chart's default PVC. By default the chart also installs Bitnami's PostgreSQL and
# Valkey, whose images cannot be built from packages.
valkey-cluster: {enabled: false}
postgresql-ha: {enabled: false}
gitea:
  config:
    database: {DB_TYPE: sqlite3}

# yaml-language-server: $schema=../system.schema.json
# What README.md promises, as data.
name: catalog
title: A MariaDB with nightly dumps
document: README.md
packagedPrograms: true

overlays:
  production:
    path: deploy
    rendered: rendered/production.yaml
    default: true
  # The same manifests, for which the contract does not describe the backup: `backup.jobs` finds it.
  unlisted-backup:
    path: deploy
    rendered: rendered/production.yaml

promises:
  - id: durability
    says: A committed row survives the loss of the pod, and of the node's power
    reference: Durability
  - id: backups
    says: A nightly dump restores everything, and a dump or restore that cannot be complete fails
    reference: Backups
    overlays: [production]

prerequisites:
  namespaces: [catalog]
  secrets:
    - name: mariadb
      namespace: catalog
      values:
        password: {random-hex: 16}

workloads:
  - name: mariadb
    kind: StatefulSet
    namespace: catalog
    labels: {app: mariadb}
    ports:
      - {name: mysql, port: 3306}
    service: mariadb
  - {name: catalog-dump, kind: CronJob, namespace: catalog, labels: {app: catalog-dump}}

stores:
  - name: catalog
    kind: {mysql: {database: catalog, user: catalog}}
    workload: mariadb
    port: 3306
    endpoints: ["mariadb.catalog.svc:3306"]
    password: {secret: mariadb, key: password}
    promise: durability

backups:
  - name: nightly
    store: catalog
    workload: catalog-dump
    schedule: 0 2 * * *
    pvc: catalog-dumps
    files: catalog-{time}.sql.gz
    restore:
      - await-ready: {workload: mariadb}
      - run-job: {from: catalog-restore, env: {BACKUP: "{time}"}}
    within: 2m
    promise: backups
    overlays: [production]

objects:
  - kind: StatefulSet
    name: mariadb
    namespace: catalog
    has: {spec: {volumeClaimTemplates: [{spec: {}}]}}
    promise: durability
    overlays: [unlisted-backup]

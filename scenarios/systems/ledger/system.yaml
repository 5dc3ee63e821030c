# yaml-language-server: $schema=../system.schema.json
# What README.md promises of a replicated PostgreSQL, and of a single one that archives its log, as data.
name: ledger
title: Ledger database
document: README.md
packagedPrograms: true

overlays:
  production:
    path: deploy
    rendered: rendered/production.yaml
    default: true
  single:
    path: single
    rendered: rendered/single.yaml

promises:
  - id: servers
    says: Three servers run under Patroni, with an etcd of three members, and two PgBouncers lead to the primary
    reference: README.md, Servers
    overlays: [production]
  - id: failover
    says: A replica takes over from a lost primary within 60 s, with everything that was acknowledged
    reference: README.md, Failover
    overlays: [production]
  - id: maintenance
    says: One server of each kind can be disrupted at a time
    reference: README.md, Maintenance
    overlays: [production]
  - id: size
    says: Everything fits on three nodes with 1 CPU, 2Gi of memory and a disk of 10G each
    reference: README.md, Size
  - id: archive
    says: A single server is backed up every night and archives its log, so that it can be recovered to any moment
    reference: README.md, Archive
    overlays: [single]

prerequisites:
  namespaces: [ledger]

workloads:
  - name: etcd
    kind: StatefulSet
    namespace: ledger
    labels: {app: etcd}
    replicas: 3
    spread: true
    ports:
      - {name: client, port: 2379}
      - {name: peer, port: 2380}
    promise: servers
    overlays: [production]
  - name: postgres
    kind: StatefulSet
    namespace: ledger
    labels: {app: postgres}
    replicas: 3
    spread: true
    ports:
      - {name: postgres, port: 5432}
      - {name: patroni, port: 8008}
    promise: servers
    overlays: [production]
  - name: pgbouncer
    kind: Deployment
    namespace: ledger
    labels: {app: pgbouncer}
    replicas: 2
    spread: true
    ports:
      - {name: postgres, port: 5432}
    service: database
    promise: servers
    overlays: [production]
  - name: postgres-single
    kind: StatefulSet
    namespace: ledger
    labels: {app: postgres-single}
    container: postgres
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: postgres-single
    promise: archive
    overlays: [single]
  - name: postgres-backup
    kind: CronJob
    namespace: ledger
    labels: {app: postgres-backup}
    replicas: 1
    promise: archive
    overlays: [single]

nodes: {count: 3, cpu: "1", memory: 2Gi, storage: 10G, promise: size}

stores:
  - name: postgres
    kind: {postgres: {database: postgres, user: postgres}}
    workload: postgres
    port: 5432
    # PgBouncer, which leads to the primary.
    endpoints: ["database.ledger.svc:5432"]
    password: {secret: postgres, key: superuser, inManifests: true}
    cli: [psql, -U, postgres]
    promise: failover
    overlays: [production]
  - name: postgres-single
    kind: {postgres: {database: postgres, user: postgres}}
    workload: postgres-single
    port: 5432
    endpoints: ["postgres-single.ledger.svc:5432"]
    password: {secret: postgres-single, key: password, inManifests: true}
    promise: archive
    overlays: [single]

backups:
  - name: postgres-single
    store: postgres-single
    workload: postgres-backup
    schedule: 0 2 * * *
    pvc: postgres-archive
    files: base-{time}/base.tar.gz
    retainsOlder: true
    restore:
      - run-job: {from: postgres-restore, env: {BACKUP: "{time}", UNTIL: "{until}"}}
      - delete-pod: {pod: postgres-single-0}
      - await-ready: {workload: postgres-single}
    within: 2m
    promise: archive
    overlays: [single]

objects:
  - kind: PodDisruptionBudget
    name: etcd
    namespace: ledger
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}}
    promise: maintenance
    overlays: [production]
  - kind: PodDisruptionBudget
    name: postgres
    namespace: ledger
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: postgres}}}}
    promise: maintenance
    overlays: [production]
  - kind: PodDisruptionBudget
    name: pgbouncer
    namespace: ledger
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: pgbouncer}}}}
    promise: maintenance
    overlays: [production]
  - kind: StatefulSet
    name: postgres-single
    namespace: ledger
    has: {spec: {template: {spec: {containers: [{name: postgres, args: [archive_timeout=60]}]}}}}
    promise: archive
    overlays: [single]

steadyState:
  within: 4m

objectives:
  failover:
    - store: postgres
      budget: {atMost: 60s}
      plainLossPercent: 0
      replicatedLoss: 0
      rejoinWithin: 2m
      promise: failover

# yaml-language-server: $schema=../../../systems/system.schema.json
name: redis-cluster
title: A Redis Cluster of three shards
document: ../README.md
packagedPrograms: true

overlays:
  replicated: {path: replicated, default: true}
  backed-up: {path: backed-up}

promises:
  - id: failover
    says: A replica takes over from a killed primary with every write that it has confirmed
    reference: README.md, Redis Cluster
    overlays: [replicated]
  - id: backup
    says: A backup restores all three shards
    reference: README.md, Redis Cluster
    overlays: [backed-up]

prerequisites:
  namespaces: [store]

workloads:
  - &servers
    name: redis
    kind: StatefulSet
    namespace: store
    labels: {app: redis}
    replicas: 6
    ports: [{name: redis, port: 6379}]
    overlays: [replicated]
  - {<<: *servers, replicas: 3, overlays: [backed-up]}
  - {name: init, kind: Job, namespace: store, labels: {app: init}}
  - {name: backup, kind: CronJob, namespace: store, labels: {app: backup}, overlays: [backed-up]}

stores:
  - &store
    name: redis
    kind:
      redis-cluster: {primaries: 3, replicasPerPrimary: 1, nodeTimeoutMs: 5000, appendOnly: true}
    workload: redis
    port: 6379
    endpoints: ["redis-0.redis.store.svc:6379", "redis-1.redis.store.svc:6379", "redis-2.redis.store.svc:6379"]
    cli: [redis-cli]
    initJob: init
    promise: failover
    overlays: [replicated]
  - <<: *store
    kind:
      redis-cluster: {primaries: 3, replicasPerPrimary: 0, nodeTimeoutMs: 5000, appendOnly: true}
    promise: backup
    overlays: [backed-up]

backups:
  - name: redis
    store: redis
    workload: backup
    schedule: 0 0 29 2 *
    pvc: backups
    files: redis-{time}.0.rdb
    restore:
      - await-ready: {workload: redis}
      - rerun-job: {job: init}
      - run-job: {from: restore, env: {BACKUP: "{time}"}}
    promise: backup
    overlays: [backed-up]

steadyState:
  completedJobs: [init]

objectives:
  failover:
    - store: redis
      budget: {nodeTimeoutFactor: 2, plus: 50s, atMost: 60s}
      plainLossPercent: 5
      replicatedLoss: 0
      rejoinWithin: 2m
      promise: failover

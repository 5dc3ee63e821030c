# A primary of a Redis Cluster that is partitioned with its clients acknowledges writes, which its successor lacks.
# The cluster's specification documents this under "Write safety". The contract promises more.
name: redis-primary-partitioned
packagedPrograms: true
overlays: {default: {path: app.yaml, namespace: store, default: true}}

promises:
  - {id: durability, says: A failover keeps every acknowledged write}

workloads:
  - name: redis
    kind: StatefulSet
    namespace: store
    labels: {app: redis}
    replicas: 6
    ports: [{name: redis, port: 6379}]
  - {name: init, kind: Job, namespace: store, labels: {app: init}}

stores:
  - name: redis
    kind: {redis-cluster: {primaries: 3, replicasPerPrimary: 1, nodeTimeoutMs: 5000, appendOnly: true}}
    workload: redis
    port: 6379
    endpoints: ["redis-0.redis.store.svc:6379", "redis-1.redis.store.svc:6379", "redis-2.redis.store.svc:6379"]
    cli: [redis-cli]
    initJob: init
    promise: durability

steadyState: {within: 1m, completedJobs: [init]}

objectives:
  failover:
    - store: redis
      budget: {nodeTimeoutFactor: 2, plus: 20s, atMost: 30s}
      plainLossPercent: 0
      replicatedLoss: 0
      rejoinWithin: 1m
      promise: durability

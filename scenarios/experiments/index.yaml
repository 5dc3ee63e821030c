# The scenario names of the experiments in this directory, in the order in which they run on one
# deployment. `Listed` in harness/scenarios/src/experiments/built_in/index.rs explains the keys.

beforeBackups:
  # These scenarios check where pods and primaries are placed, so they run before the faults that move them.
  - name: node.loss
    summary: >-
      powers a node off and on, and checks that replicated Services answer and pods recover
    files: [node-loss]
    judges: [kubernetes.keeps-data]
    expected: 75s
    deadline: 25m

  - name: store.partition
    summary: >-
      partitions and freezes a primary, and checks for split brain and lost writes
    files: [primary-partition]
    stores:
      protocols: [redis, postgres]
      words: Redis or PostgreSQL that is meant to survive the loss of a member
    optional: true
    expected: 90s

  - name: store.power-loss
    summary: >-
      powers off all nodes of the stores at once, and checks that durable writes survive
    files: [power-loss]
    alsoNeeds: [lose-unsynced, make-volumes]
    needsContract: true
    expected: 80s
    deadline: 30m

  # These scenarios have found many of the defects in the track record.
  - name: release.reapply
    summary: >-
      reapplies the release, restarts its pods, and checks that clients keep access and data
    files: [reapply]
    judges: [kubernetes.reapplies]
    expected: 40s

  - name: release.restart
    summary: >-
      does a rolling restart of all workloads, and checks that replicated Services keep answering
    files: [rolling-restart]
    judges: [kubernetes.rolling-restart, kubernetes.keeps-serving, kubernetes.stops-gracefully]
    expected: 40s

  - name: pod.kill
    summary: >-
      kills a pod of each workload, and checks that it is replaced and replicated Services answer
    files: [pod-kill]
    judges: [kubernetes.replaces-pods, kubernetes.uses-pvcs]
    expected: 30s
    deadline: 60m

  - name: redis.failover
    summary: >-
      kills a Redis primary, and checks that a replica takes over with all replicated writes
    files: [sentinel-loss, failover, primary-replacement]
    stores:
      protocols: [redis]
      words: Redis that is meant to survive the loss of a member
    expected: 50s

  - name: nats.peer-loss
    summary: >-
      kills each NATS server in turn, and checks that clients recover and nothing is lost
    files: [voter-loss, peer-loss]
    stores:
      protocols: [nats]
      words: NATS cluster that is meant to survive the loss of a member

  - name: nats.quorum-loss
    summary: >-
      takes down most NATS servers, and checks that no message is acknowledged or lost
    files: [quorum-loss]
    stores:
      protocols: [nats]
      words: JetStream cluster that is meant to survive the loss of a member
    takesLong: true

  - name: nats.partition
    summary: >-
      partitions NATS servers, and checks that only the majority acknowledges messages
    files: [voter-partition]
    stores:
      protocols: [nats]
      words: JetStream cluster that is meant to survive the loss of a member
    takesLong: true

  - name: etcd.member-loss
    summary: >-
      kills each etcd member in turn, then a majority, and checks that no write is lost
    files: [voter-loss, quorum-loss]
    stores:
      protocols: [etcd]
      words: etcd that is meant to survive the loss of a member

  - name: postgres.restart
    summary: >-
      kills the pods of a database, and checks that it returns with all committed data
    files: [store-restart]
    stores:
      protocols: [postgres]
      words: PostgreSQL that clients use
    needsContract: true

  - name: postgres.failover
    summary: >-
      kills the PostgreSQL primary, and checks that a replica takes over with all commits
    files: [failover, primary-replacement]
    stores:
      protocols: [postgres]
      words: PostgreSQL that is meant to survive the loss of a member

  - name: postgres.node-failover
    summary: >-
      powers off the primary's node, and checks that a replica takes over with all commits
    files: [node-failover]
    stores:
      protocols: [postgres]
      words: PostgreSQL that is meant to survive the loss of a member
    # Opt-in, since `postgres.failover` already finds most of what this scenario would.
    takesLong: true

  - name: mysql.restart
    summary: >-
      kills the pods of a database, and checks that it returns with all committed data
    files: [store-restart]
    stores:
      protocols: [mysql]
      words: MySQL or MariaDB that clients use
    needsContract: true

  # These scenarios leave a node without pods.
  - name: node.freeze
    summary: >-
      freezes a node until its pods are evicted, and checks that new pods replace the old ones
    files: [node-freeze]
    # Opt-in, since `node.loss` already finds most of what these node scenarios would.
    takesLong: true
    expected: 75s
    deadline: 25m

  - name: node.isolation
    summary: >-
      partitions a node until its pods are evicted, and checks that new pods replace the old ones
    files: [node-isolation]
    takesLong: true
    expected: 75s
    deadline: 25m

  - name: drain.quorum
    summary: >-
      evicts as many pods as PDBs allow, drains nodes, and checks that quorums and data survive
    files: [quorum-drain]
    expected: 150s
    deadline: 30m

  - name: drain.nodes
    summary: >-
      drains each node in turn, and checks that drains complete and replicated Services answer
    files: [node-drain]
    judges: [kubernetes.drains]
    expected: 55s
    deadline: 30m

afterBackups:
  - name: worker.loss
    summary: >-
      kills workers under load, and checks that every accepted job finishes exactly once
    files: [worker-loss]
    needsContract: true
    # A real kubelet's back-off delays nine restarts by 20 minutes in total.
    deadline: 40m

  - name: release.rollback
    summary: >-
      rolls out broken releases, and checks that old pods keep serving and a rollback works
    files: [rollback]
    judges: [kubernetes.rolls-back]
    takesLong: true
    expected: 90s
    deadline: 30m

  - name: dependency.outage
    summary: >-
      blocks calls between workloads, and checks that callers recover without liveness restarts
    files: [dependency-outage]
    judges: [kubernetes.survives-dependency-outage]
    optional: true
    expected: 45s
    deadline: 60m

  - name: dependency.slow
    summary: >-
      delays calls between workloads, and checks that no request hangs and latency recovers
    files: [dependency-delay]
    judges: [http.bounds-requests]
    alsoNeeds: [shape-network]
    takesLong: true
    optional: true
    expected: 2m
    deadline: 60m

  - name: dns.outage
    summary: >-
      makes DNS lookups fail, and checks that workloads recover and no store has two primaries
    files: [dns-outage]
    judges: [kubernetes.survives-dns-outage]
    optional: true
    expected: 80s

  - name: api.outage
    summary: >-
      stops the API server, and checks that replicated Services answer and controllers catch up
    files: [api-outage]
    takesLong: true
    expected: 3m

  - name: certificate.renewal
    summary: >-
      renews certificates in Secrets, and checks that servers present them without downtime
    files: [certificate-renewal]
    judges: [kubernetes.renews-certificates]
    takesLong: true
    optional: true

  - name: autoscaler.load
    summary: >-
      puts pods under CPU load, and checks that autoscalers reach maxReplicas with all pods ready
    files: [scale-up]
    judges: [kubernetes.autoscales]
    expected: 90s

  - name: autoscaler.scale-down
    summary: >-
      ends a CPU load, and checks that autoscalers scale down, but not too soon
    files: [scale-down]
    judges: [kubernetes.scales-down]
    takesLong: true
    expected: 5m
    deadline: 40m

  # Each of these scenarios needs its own cluster.
  - name: disk.full
    summary: >-
      fills a store's volume, and checks that writes fail cleanly and resume without data loss
    files: [full-volume]
    judges: [store.survives-full-volume]
    takesLong: true
    optional: true

  - name: zone.loss
    summary: >-
      powers off a zone, and checks that replicated Services answer from the other zones
    files: [zone-loss]
    judges: [kubernetes.spreads-pods]
    takesLong: true
    optional: true
    expected: 150s
    deadline: 25m

  - name: release.upgrade
    summary: >-
      upgrades from the release that --from names, and checks that pods start and Services answer
    files: [upgrade]
    judges: [kubernetes.upgrades]
    deadline: 25m

  # These scenarios do not leave a deployment that another scenario could use.
  - name: release.helm
    summary: >-
      runs helm test, upgrade, rollback and uninstall, and checks that each command succeeds
    files: [helm]
    deadline: 30m

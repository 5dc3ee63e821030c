# The scenario names of the experiments in this directory, in the order in which they run on one
# deployment. `Listed` in harness/experiments/src/built_in/index.rs explains the keys.

beforeBackups:
  # These scenarios check where pods and primaries are placed, so they run before the faults that move them.
  - name: node.loss
    summary: >-
      a node is stopped and comes back: Services with several replicas answer, pods are ready again
    files: [node-loss]
    judges: [kubernetes.keeps-data]
    expected: 75s
    deadline: 25m

  - name: store.partition
    summary: >-
      a primary is partitioned from its peers, then one is frozen: one primary remains, with no more losses than allowed
    files: [primary-partition]
    stores:
      protocols: [redis, postgres]
      words: Redis or PostgreSQL that is meant to survive the loss of a member
    optional: true
    expected: 90s

  - name: store.power-loss
    summary: >-
      all nodes of the stores lose their power at once: they serve again, with what they had to write to disk
    files: [power-loss]
    alsoNeeds: [lose-unsynced, make-volumes]
    needsContract: true
    expected: 80s
    deadline: 30m

  # These scenarios have found many of the defects in the track record.
  - name: release.reapply
    summary: >-
      the same release is applied again and restarted: clients keep their access and their data
    files: [reapply]
    judges: [kubernetes.reapplies]
    expected: 40s

  - name: release.restart
    summary: >-
      all workloads are restarted: the restart completes, Services with several replicas answer
    files: [rolling-restart]
    judges: [kubernetes.rolling-restart, kubernetes.keeps-serving, kubernetes.stops-gracefully]
    expected: 40s

  - name: pod.kill
    summary: >-
      a pod of each workload is lost: it is replaced, Services with several replicas answer
    files: [pod-kill]
    judges: [kubernetes.replaces-pods, kubernetes.uses-pvcs]
    expected: 30s
    deadline: 60m

  - name: redis.failover
    summary: >-
      a primary is killed and kept down: a replica takes over in time and nothing replicated is lost
    files: [sentinel-loss, failover, primary-replacement]
    stores:
      protocols: [redis]
      words: Redis that is meant to survive the loss of a member
    expected: 50s

  - name: nats.peer-loss
    summary: >-
      each NATS server in turn is killed, a stream's leader first: service resumes and nothing is lost
    files: [voter-loss, peer-loss]
    stores:
      protocols: [nats]
      words: NATS cluster that is meant to survive the loss of a member

  - name: nats.quorum-loss
    summary: >-
      most NATS servers are down for longer than probes tolerate: nothing is acknowledged, nothing is lost
    files: [quorum-loss]
    stores:
      protocols: [nats]
      words: JetStream cluster that is meant to survive the loss of a member
    takesLong: true

  - name: nats.partition
    summary: >-
      servers are partitioned from peers, then from clients: the minority acknowledges nothing, the majority goes on
    files: [voter-partition]
    stores:
      protocols: [nats]
      words: JetStream cluster that is meant to survive the loss of a member
    takesLong: true

  - name: etcd.member-loss
    summary: >-
      each member of an etcd is lost in turn, then its quorum: writes go on, or none is acknowledged, and nothing is
      lost
    files: [voter-loss, quorum-loss]
    stores:
      protocols: [etcd]
      words: etcd that is meant to survive the loss of a member

  - name: postgres.restart
    summary: >-
      the pods of a database are lost: it serves again, with everything that it had committed
    files: [store-restart]
    stores:
      protocols: [postgres]
      words: PostgreSQL that clients use
    needsContract: true

  - name: postgres.failover
    summary: >-
      the primary of a database is killed and kept down: a replica takes over in time with all that was committed
    files: [failover, primary-replacement]
    stores:
      protocols: [postgres]
      words: PostgreSQL that is meant to survive the loss of a member

  - name: postgres.node-failover
    summary: >-
      the node of a database's primary is stopped: a replica takes over in time with all that was committed
    files: [node-failover]
    stores:
      protocols: [postgres]
      words: PostgreSQL that is meant to survive the loss of a member
    # Opt-in, since `postgres.failover` already finds most of what this scenario would.
    takesLong: true

  - name: mysql.restart
    summary: >-
      the pods of a database are lost: it serves again, with everything that it had committed
    files: [store-restart]
    stores:
      protocols: [mysql]
      words: MySQL or MariaDB that clients use
    needsContract: true

  # These scenarios leave a node without pods.
  - name: node.freeze
    summary: >-
      a node is frozen until its pods are evicted, then resumes: they are replaced, and none is left over
    files: [node-freeze]
    # Opt-in, since `node.loss` already finds most of what these node scenarios would.
    takesLong: true
    expected: 75s
    deadline: 25m

  - name: node.isolation
    summary: >-
      a node is partitioned until its pods are evicted, then reconnected: they are replaced, and none is left over
    files: [node-isolation]
    takesLong: true
    expected: 75s
    deadline: 25m

  - name: drain.quorum
    summary: >-
      every PDB is used up and nodes are drained: no eviction breaks a quorum, and clients lose nothing
    files: [quorum-drain]
    expected: 150s
    deadline: 30m

  - name: drain.nodes
    summary: >-
      every node is drained in turn: drains complete, Services with several replicas answer
    files: [node-drain]
    judges: [kubernetes.drains]
    expected: 55s
    deadline: 30m

afterBackups:
  - name: worker.loss
    summary: >-
      workers are killed under load: every accepted job finishes once, and is rerun only after a kill
    files: [worker-loss]
    needsContract: true
    # A real kubelet's back-off delays nine restarts by 20 minutes in total.
    deadline: 40m

  - name: release.rollback
    summary: >-
      a release does not start: the old pods go on serving, and a rollback restores everything without loss
    files: [rollback]
    judges: [kubernetes.rolls-back]
    takesLong: true
    expected: 90s
    deadline: 30m

  - name: dependency.outage
    summary: >-
      calls between workloads are refused, unanswered and reset: callers are not restarted, and recover by themselves
    files: [dependency-outage]
    judges: [kubernetes.survives-dependency-outage]
    optional: true
    expected: 45s
    deadline: 60m

  - name: dependency.slow
    summary: >-
      calls between workloads are delayed: requests end, and are as fast as before afterwards
    files: [dependency-delay]
    judges: [http.bounds-requests]
    alsoNeeds: [shape-network]
    takesLong: true
    optional: true
    expected: 2m
    deadline: 60m

  - name: dns.outage
    summary: >-
      names do not resolve, also for new pods: everything recovers by itself, and no store has two primaries
    files: [dns-outage]
    judges: [kubernetes.survives-dns-outage]
    optional: true
    expected: 80s

  - name: api.outage
    summary: >-
      the API server is down for two minutes: Services with several replicas answer, and controllers catch up
    files: [api-outage]
    takesLong: true
    expected: 3m

  - name: certificate.renewal
    summary: >-
      certificates in Secrets are replaced under load: servers present the new ones, without an interruption
    files: [certificate-renewal]
    judges: [kubernetes.renews-certificates]
    takesLong: true
    optional: true

  - name: autoscaler.load
    summary: >-
      pods are under CPU load: autoscalers scale up to their maximum, and all pods become ready
    files: [scale-up]
    judges: [kubernetes.autoscales]
    expected: 90s

  - name: autoscaler.scale-down
    summary: >-
      CPU load ends: autoscalers remove the pods that they added, and not too soon
    files: [scale-down]
    judges: [kubernetes.scales-down]
    takesLong: true
    expected: 5m
    deadline: 40m

  # Each of these scenarios needs its own cluster.
  - name: disk.full
    summary: >-
      a store's volume is full, then has room: writes fail with an error, nothing is lost, and it serves again
    files: [full-volume]
    judges: [store.survives-full-volume]
    takesLong: true
    optional: true

  - name: zone.loss
    summary: >-
      all nodes of a zone are stopped and come back: Services with several replicas answer from other zones
    files: [zone-loss]
    judges: [kubernetes.spreads-pods]
    takesLong: true
    optional: true
    expected: 150s
    deadline: 25m

  - name: release.upgrade
    summary: >-
      the deployment is rolled out over the release that --from names: it comes up, Services answer
    files: [upgrade]
    judges: [kubernetes.upgrades]
    deadline: 25m

  # These scenarios do not leave a deployment that another scenario could use.
  - name: release.helm
    summary: >-
      Helm tests, upgrades, rolls back and uninstalls the chart: each command and its hooks succeed
    files: [helm]
    deadline: 30m

# yaml-language-server: $schema=../../../systems/system.schema.json
name: jetstream
title: Three NATS servers
document: ../README.md
packagedPrograms: true

overlays:
  cluster: {path: deploy, nodes: 3, default: true}
  # No PDB is promised here, so only the quorum limits the evictions.
  drains-only: {path: deploy, nodes: 3}

promises:
  - id: quorum
    says: Two of three servers stay ready while nodes are drained
    reference: README.md, JetStream
  - id: consensus
    says: A killed server loses no message, and catches up
    reference: README.md, JetStream

prerequisites:
  namespaces: [bus]

workloads:
  - name: nats
    kind: StatefulSet
    namespace: bus
    labels: {app: nats}
    replicas: 3
    ports: [{name: client, port: 4222}, {name: cluster, port: 6222}, {name: monitor, port: 8222}]

stores:
  - name: nats
    kind:
      nats-jetstream: {servers: 3, streamReplicas: 3, streams: []}
    workload: nats
    port: 4222
    endpoints: ["nats-0.nats.bus.svc:4222", "nats-1.nats.bus.svc:4222", "nats-2.nats.bus.svc:4222"]
    promise: consensus

quorums:
  - {workload: nats, minReady: 2, because: Raft needs a majority, promise: quorum}

objects:
  - kind: PodDisruptionBudget
    name: nats
    has: {spec: {minAvailable: 2, selector: {matchLabels: {app: nats}}}}
    promise: quorum
    overlays: [cluster]

objectives:
  consensus:
    - store: nats
      resume: {elections: 6, plus: 6s, atMost: 60s}
      restore: {elections: 6, plus: 6s, atMost: 60s}
      wholeWithin: 45s
      forgottenAcksWithin: 5s
      promise: consensus
  drain:
    within: 2m
    unavailableAtMost: [{of: nats, window: 60s}]
    plainLossPercent: 0
    promise: quorum

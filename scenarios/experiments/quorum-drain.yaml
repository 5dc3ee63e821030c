name: quorum-drain
description: >-
  Pods are evicted until every PDB refuses. Then nodes are drained through the Eviction API, the last one while a
  member on another node is down. No eviction breaks a quorum, and no data is lost.
promise: kubernetes.drains
checks:
  - quorum-kept
  - drain-objective
steps:
  - faults:
      - exhaust-pdbs
  - faults:
      - drain-node-of: {node: $each-with-quorum}
  - faults:
      - {id: member, crash: {pod: $member}, until: {stalled: drain}}
      - {id: drain, drain-node-of: {node: $other-member}, after: {unready: member}, atMost: 60s}

name: node-isolation
description: >-
  The node whose loss affects the deployment most is partitioned until its pods are evicted and replaced. The old
  pods still run, and must terminate once the node is back.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - isolate-node-of: {node: $busiest}
    meanwhile:
      - await-settled
      - evict-lost-pods
    checks:
      - slots-served
      - replaced-elsewhere
      - none-left-over

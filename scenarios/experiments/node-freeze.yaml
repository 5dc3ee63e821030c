name: node-freeze
description: >-
  The node whose loss affects the deployment most is frozen until its pods are evicted and replaced. The old pods
  still exist, and must terminate once the node is back.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - freeze-node-of: {node: $busiest}
    meanwhile:
      - await-settled
      - evict-lost-pods
    checks:
      - slots-served
      - replaced-elsewhere
      - none-left-over

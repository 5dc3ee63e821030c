name: node-isolation
description: >-
  The node whose loss costs the deployment most is off the network until its pods are evicted and replaced.
  The old pods have survived, and must end once the node is back.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - isolate-node-of: {node: $busiest}
    checks:
      - slots-served
      - replaced-elsewhere
      - none-left-over

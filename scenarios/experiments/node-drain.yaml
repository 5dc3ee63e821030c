name: node-drain
description: >-
  Each node in turn is cordoned, drained through the Eviction API and uncordoned. Every drain completes, and
  Services with several replicas keep answering.
promise: kubernetes.drains
steps:
  - faults:
      - drain-node-of: {node: $each}

name: power-loss
description: >-
  All nodes that run members of stores are powered off at once. The stores recover with all durable writes. The
  power loss is repeated if the disks lost too few unsynced writes to test that.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - stop-node-of: {all: $durable-stores}
    attempts: 3
    checks:
      - synced-writes-kept

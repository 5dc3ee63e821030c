name: power-loss
description: >-
  All nodes with members of stores lose their power at once. The stores serve again, with what they had to write
  to disk. The nodes are powered off again if the disks have lost too little to show that.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - stop-node-of: {all: $durable-stores}
    attempts: 3
    checks:
      - synced-writes-kept

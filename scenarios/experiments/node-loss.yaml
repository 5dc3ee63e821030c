name: node-loss
description: >-
  The node whose loss costs the deployment most loses its power until the cluster has detected that. It comes back
  before its pods are evicted, as after a reboot.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - stop-node-of: {node: $busiest}
    checks:
      - slots-served
      - lost-pods-avoided
      - volumes-stay-bound

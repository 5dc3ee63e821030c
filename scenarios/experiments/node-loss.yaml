name: node-loss
description: >-
  The node whose loss affects the deployment most is powered off until Kubernetes notices. The node comes back
  before its pods are evicted, as after a reboot.
promise: kubernetes.replaces-pods
steps:
  - faults:
      - stop-node-of: {node: $busiest}
    meanwhile:
      - await-settled
      - force-delete-lost-pods
    checks:
      - slots-served
      - lost-pods-avoided
      - volumes-stay-bound

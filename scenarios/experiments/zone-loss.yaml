name: zone-loss
description: >-
  All nodes of the zone whose loss costs the deployment most lose their power until the cluster has detected that.
  Services with several replicas answer from the other zones.
promise: kubernetes.replaces-pods
before:
  - spread-over-zones
steps:
  - faults:
      - stop-node-of: {node: $busiest-zone}
    checks:
      - pdb-protects-rest
      - lost-pods-avoided
      - volumes-stay-bound

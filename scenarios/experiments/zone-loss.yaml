name: zone-loss
description: >-
  All nodes of the zone whose loss affects the deployment most are powered off until Kubernetes notices. Services
  with several replicas answer from the other zones.
promise: kubernetes.replaces-pods
before:
  - spread-over-zones
steps:
  - faults:
      - stop-node-of: {node: $busiest-zone}
    meanwhile:
      - await-settled
      - force-delete-lost-pods
    checks:
      - pdb-protects-rest
      - lost-pods-avoided
      - volumes-stay-bound

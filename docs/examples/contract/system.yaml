# A first contract, for a web server with a Redis. The manifests lack the promised PDB.
overlays:
  production: {path: ../../../scenarios/systems/pinboard/notes}
promises:
  - {id: redundancy, says: Two web servers run}
  - {id: maintenance, says: A drain evicts one web server at a time}
objects:
  - kind: Deployment
    name: web
    has: {spec: {replicas: 2}}
    promise: redundancy
  - kind: PodDisruptionBudget
    name: web
    has: {spec: {maxUnavailable: 1}}
    promise: maintenance

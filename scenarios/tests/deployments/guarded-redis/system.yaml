# yaml-language-server: $schema=../../../systems/system.schema.json
name: guarded-redis
title: A Redis behind a NetworkPolicy
document: ../README.md
packagedPrograms: true

overlays:
  guarded: {path: deploy}

promises:
  - id: network
    says: Only the web servers of the shop reach Redis
    reference: README.md, Guarded Redis

prerequisites:
  namespaces: [store]

workloads:
  - name: redis
    kind: Deployment
    namespace: store
    labels: {app: redis}
    replicas: 1
    ports: [{name: redis, port: 6379}]

network:
  restrictedIngress: [redis]
  peers:
    - {name: web, namespace: shop, labels: {app: web}}
  ingress:
    - {from: [web], to: [redis], ports: [6379], reference: Guarded Redis}
  promise: network

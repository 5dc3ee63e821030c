# A small system that tells its secrets wherever it can and never becomes ready, so that evidence of it is collected.
name: planted
title: A system that tells its secrets
document: planted.md
overlays:
  only: {path: deploy.yaml, default: true}
promises:
  - {id: network, says: Nobody reaches the cache, reference: planted.md}
prerequisites:
  namespaces: [planted]
workloads:
  - name: cache
    kind: Deployment
    namespace: planted
    labels: {app: cache}
    container: redis
    replicas: 1
    ports: [{name: redis, port: 6379}]
  - name: bus
    kind: Deployment
    namespace: planted
    labels: {app: bus}
    container: nats
    replicas: 1
    ports: [{name: client, port: 4222}, {name: monitor, port: 8222}]
  - name: talker
    kind: Deployment
    namespace: planted
    labels: {app: talker}
    replicas: 1
stores:
  - name: cache
    kind: {redis: {appendOnly: false}}
    workload: cache
    port: 6379
    endpoints: ["cache.planted.svc:6379"]
    cli: [sh, -c, 'REDISCLI_AUTH=plnt-argument-5 exec redis-cli "$@"', redis-cli]
  - name: bus
    kind: {nats-jetstream: {servers: 1, streamReplicas: 1, streams: [PLANTED], syncInterval: 1s}}
    workload: bus
    port: 4222
    endpoints: ["bus.planted.svc:4222"]
network:
  promise: network
  restrictedIngress: [cache]
steadyState:
  within: 25s
objectives: {}

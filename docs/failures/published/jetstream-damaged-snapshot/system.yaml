# JetStream 2.12.1 deletes a stream when a bit flips in a snapshot of one server (nats-server#7556).
# Its image is in the archive of ../build-images.
name: jetstream-damaged-snapshot
overlays: {default: {path: app.yaml, namespace: store, default: true}}

promises:
  - {id: durability, says: Every acknowledged message is kept}

workloads:
  - name: nats
    kind: StatefulSet
    namespace: store
    labels: {app: nats}
    replicas: 3
    ports: [{name: client, port: 4222}]

stores:
  - name: nats
    kind: {nats-jetstream: {servers: 3, streamReplicas: 3, streams: [], syncInterval: always}}
    workload: nats
    port: 4222
    endpoints: ["nats-0.nats.store.svc:4222", "nats-1.nats.store.svc:4222", "nats-2.nats.store.svc:4222"]
    promise: durability

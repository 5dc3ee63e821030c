# yaml-language-server: $schema=../system.schema.json
# What the README of Docker's example voting app promises, as data. Names, replicas and inner ports are those of its manifests.
name: voting
title: Example voting app
document: the voting app's README
documentUrl: https://github.com/dockersamples/example-voting-app/blob/63e9150/README.md
packagedPrograms: true

overlays:
  production:
    path: deploy/production
    rendered: rendered/production.yaml
    default: true

promises:
  - id: vote
    says: A web app takes the votes
    reference: Architecture
    at: architecture
    enforcedBy: dockersamples/examplevotingapp_vote
  - id: queue
    says: New votes wait in a Redis
    reference: Architecture
    at: architecture
  - id: worker
    says: A worker puts each vote into the database
    reference: Architecture
    at: architecture
    enforcedBy: dockersamples/examplevotingapp_worker
  - id: database
    says: PostgreSQL keeps the votes on a volume
    reference: Architecture
    at: architecture
  - id: result
    says: A second web app shows the result
    reference: Architecture
    at: architecture
    enforcedBy: dockersamples/examplevotingapp_result
  - id: node-ports
    says: Every node serves the vote on port 31000 and the result on port 31001
    reference: Run the app in Kubernetes
    at: run-the-app-in-kubernetes

prerequisites:
  namespaces: [voting]

# No image is pulled. A job stands for a vote, but goes to PostgreSQL directly and not through Redis.
images:
  - name: dockersamples/examplevotingapp_vote
    runs: {listener: [80]}
    jobs: {accept: DATABASE_URL}
  - name: dockersamples/examplevotingapp_worker
    runs: {listener: []}
    jobs: {do: DATABASE_URL}
  - name: dockersamples/examplevotingapp_result
    runs: {listener: [80]}

workloads:
  - name: vote
    kind: Deployment
    namespace: voting
    labels: {app: vote}
    replicas: 1
    ports:
      - {name: http, port: 80}
    service: vote
    promise: vote
  - name: redis
    kind: StatefulSet
    namespace: voting
    labels: {app: redis}
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    service: redis
    promise: queue
  - name: worker
    kind: Deployment
    namespace: voting
    labels: {app: worker}
    replicas: 1
    promise: worker
  - name: db
    kind: StatefulSet
    namespace: voting
    labels: {app: db}
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: db
    promise: database
  - name: result
    kind: Deployment
    namespace: voting
    labels: {app: result}
    replicas: 1
    ports:
      - {name: http, port: 80}
    service: result
    promise: result

stores:
  # It has the only copy of a vote that waits, so it is held to what a Redis with a log keeps.
  - name: redis
    kind: {redis: {appendOnly: true}}
    workload: redis
    port: 6379
    endpoints: ["redis.voting.svc:6379"]
    promise: queue
  - name: postgres
    kind: {postgres: {database: postgres, user: postgres}}
    workload: db
    port: 5432
    endpoints: ["db.voting.svc:5432"]
    password: {secret: db, key: password, inManifests: true}
    promise: database

# The paths and states are those of the stubs. The README gives no time limits.
pipelines:
  - name: votes
    workload: vote
    workers: [worker]
    submit: {post: "http://vote.voting.svc:8080/api/v1/jobs", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://vote.voting.svc:8080/api/v1/jobs/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    promise: worker

# With `externalTrafficPolicy: Local`, only nodes that run a pod of the Service would answer.
objects:
  - kind: Service
    name: vote
    namespace: voting
    has: {spec: {type: NodePort, ports: [{nodePort: 31000}]}}
    ifSet: {spec: {externalTrafficPolicy: Cluster}}
    promise: node-ports
  - kind: Service
    name: result
    namespace: voting
    has: {spec: {type: NodePort, ports: [{nodePort: 31001}]}}
    ifSet: {spec: {externalTrafficPolicy: Cluster}}
    promise: node-ports

steadyState:
  within: 5m

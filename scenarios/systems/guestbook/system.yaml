# yaml-language-server: $schema=../system.schema.json
# What the Kubernetes tutorial about the PHP guestbook promises, as data. Written from its text and not from the manifests in deploy/.
name: guestbook
title: PHP guestbook with Redis
document: the guestbook tutorial
documentUrl: https://kubernetes.io/docs/tutorials/stateless-application/guestbook/
packagedPrograms: true

overlays:
  production:
    path: deploy/production
    rendered: rendered/production.yaml
    default: true
  # As the tutorial has it: here the findings can be seen.
  tutorial:
    path: deploy/tutorial
    rendered: rendered/tutorial.yaml

promises:
  - id: leader
    says: One Redis accepts the guests' writes
    reference: Creating the Redis leader Service
    at: creating-the-redis-leader-service
  - id: entries
    says: What guests have written is stored
    reference: Creating the Redis Deployment
    at: creating-the-redis-deployment
  - id: followers
    says: Two followers of that Redis serve reads
    reference: Set up Redis followers
    at: set-up-redis-followers
  - id: availability
    says: With its followers, Redis is highly available
    reference: Set up Redis followers
    at: set-up-redis-followers
  - id: frontend
    says: Three web servers answer on 80, and find both Services of Redis by DNS
    reference: Creating the Guestbook Frontend Deployment
    at: creating-the-guestbook-frontend-deployment
    enforcedBy: us-docker.pkg.dev/google-samples/containers/gke/gb-frontend
  - id: inside
    says: Redis is reached from inside the cluster alone
    reference: Creating the Frontend Service
    at: creating-the-frontend-service

prerequisites:
  namespaces: [guestbook]

# No image is pulled. In `production` the followers are real.
images:
  - name: us-docker.pkg.dev/google-samples/containers/gke/gb-frontend
    runs: {listener: [80]}
  - name: us-docker.pkg.dev/google-samples/containers/gke/gb-redis-follower
    runs: {listener: [6379]}

workloads:
  - name: redis-leader
    kind: Deployment
    namespace: guestbook
    labels: {app: redis, role: leader}
    overlays: [tutorial]
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    service: redis-leader
    promise: leader
  # With a volume (finding 1).
  - name: redis-leader
    kind: StatefulSet
    namespace: guestbook
    labels: {app: redis, role: leader}
    overlays: [production]
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    service: redis-leader
    promise: leader
  - name: redis-follower
    kind: Deployment
    namespace: guestbook
    labels: {app: redis, role: follower}
    replicas: 2
    ports:
      - {name: redis, port: 6379}
    service: redis-follower
    promise: followers
  - name: frontend
    kind: Deployment
    namespace: guestbook
    labels: {app: guestbook, tier: frontend}
    replicas: 3
    ports:
      - {name: http, port: 80}
    service: frontend
    promise: frontend

# The tutorial calls it storage, so it is held to what a Redis with a log keeps, in both overlays.
stores:
  - name: redis
    kind: {redis: {appendOnly: true}}
    workload: redis-leader
    port: 6379
    endpoints: ["redis-leader.guestbook.svc:6379"]
    promise: entries

objects:
  - kind: Service
    name: redis-leader
    namespace: guestbook
    has: {spec: {selector: {role: leader}}}
    promise: leader
  - kind: Service
    name: redis-follower
    namespace: guestbook
    has: {spec: {selector: {role: follower}}}
    promise: followers
  # In `tutorial` the image has a script for it.
  - kind: Deployment
    name: redis-follower
    namespace: guestbook
    has: {spec: {template: {spec: {containers: [{args: [--replicaof, redis-leader]}]}}}}
    promise: followers
    overlays: [production]
  - kind: Deployment
    name: frontend
    namespace: guestbook
    has: {spec: {template: {spec: {containers: [{env: [{name: GET_HOSTS_FROM, value: dns}]}]}}}}
    promise: frontend
  - kind: Service
    namespace: guestbook
    has: {metadata: {labels: {app: redis}}, spec: {type: LoadBalancer}}
    absent: true
    promise: inside
  - kind: Service
    namespace: guestbook
    has: {metadata: {labels: {app: redis}}, spec: {type: NodePort}}
    absent: true
    promise: inside

# The tutorial gives no time limits.
endpoints:
  - {name: redis-leader, unavailableAtMost: 10s, promise: availability}
  - {name: frontend, planned: {p99: 2s}, overlays: [production]}
objectives:
  drain:
    within: 5m
    unavailableAtMost: []
    plainLossPercent: 0
    promise: entries

expectedFailures:
  - promise: availability
    reason: no follower takes over from the leader (finding 6)
    link: FINDINGS.md#finding-6
  - promise: entries
    check: deployment.conformance/append-only-file
    overlays: [tutorial]
    reason: the leader writes no log and has no volume (finding 1)
    link: FINDINGS.md#finding-1

steadyState:
  within: 5m

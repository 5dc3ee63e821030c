# yaml-language-server: $schema=../system.schema.json
# What Cordum's deployment guide promises, as data. Written from the guide's tables and never from the manifests in
# deploy/, which are what is under test.
name: cordum
title: Cordum control plane
document: cordum.md
packagedPrograms: true

overlays:
  base:
    path: deploy/k8s/base.yaml
  # The base with the development ingress.
  local:
    path: deploy/k8s/local
    loadRestrictor: LoadRestrictionsNone
    rendered: rendered/local.yaml
  production:
    path: deploy/k8s/production
    loadRestrictor: LoadRestrictionsNone
    rendered: rendered/production.yaml
    default: true
  helm:
    path: deploy/cordum-helm
    values: [deploy/helm-values.yaml]
    namespace: cordum
    rendered: rendered/helm.yaml

promises:
  - id: inventory
    says: Every workload of the inventory runs with the listed replicas, ports and probes
    reference: cordum.md, 1. Base Manifests, Resource Inventory
    builtInChecks: [kubernetes.starts, kubernetes.services-answer]
  - id: replicas
    says: Gateway, safety kernel and scheduler run twice in production
    reference: cordum.md, 2. Production Overlay, Replica overrides
    overlays: [production]
  - id: security.hardened
    says: Service pods run as non-root user 65532 with a read-only root and without privilege escalation
    reference: cordum.md, 1. Base Manifests, Security Defaults
    overlays: [base, local, production]
  - id: security.token
    says: No pod has a token for the Kubernetes API, and their account has no rights there
    reference: cordum.md, 1. Base Manifests, ServiceAccount
    overlays: [base, local, production]
  - id: quota
    says: The namespace keeps to its quota
    reference: cordum.md, 1. Base Manifests, Resource Quotas
    overlays: [base, local, production]
  - id: limits
    says: Containers without requests or limits get 100m/128Mi and 500m/256Mi
    reference: cordum.md, 1. Base Manifests, Resource Quotas
    overlays: [base, local, production]
  - id: secrets
    says: Every secret of the table exists with its keys
    reference: cordum.md, 3. Secrets Management, Required Secrets
    overlays: [base, local, production]
  - id: certificates.rotation
    says: Services mount their certificate from cordum-client-tls, and restarting the Deployments replaces all their pods
    reference: cordum.md, 3. Secrets Management, Certificate Rotation
    overlays: [production]
  - id: nats.cluster
    says: Three NATS servers with JetStream form one cluster over mutual TLS
    reference: cordum.md, 4. NATS Clustering, Configuration
    overlays: [production]
  - id: nats.durability
    says: Streams are replicated to all three servers; acknowledged messages are not lost
    reference: cordum.md, 4. NATS Clustering, JetStream Durability
    overlays: [production]
  - id: redis.cluster
    says: Six Redis nodes form a cluster of three masters and three replicas over mutual TLS, with AOF
    reference: cordum.md, 5. Redis Clustering, Configuration
    overlays: [production]
  - id: redis.init
    says: The init job forms the cluster once all six nodes answer
    reference: cordum.md, 5. Redis Clustering, Cluster Init Job
    overlays: [production]
  - id: redis.clients
    says: Services are given the addresses of all six Redis nodes, a TLS URL and the client certificate
    reference: cordum.md, 5. Redis Clustering, Client Connection
    overlays: [production]
  - id: redis.failover
    says: With cluster-node-timeout 5000 a replica takes over from a lost master and data stays available
    reference: cordum.md, 5. Redis Clustering, Configuration
    overlays: [production]
  - id: network
    says: Only the listed sources reach NATS and Redis, and services reach only the listed destinations
    reference: cordum.md, 6. Network Policies
    overlays: [production]
  - id: ingress.dev
    says: The development ingress routes to gateway and dashboard without TLS
    reference: cordum.md, 7. Ingress Configuration, Dev Ingress
    overlays: [local]
  - id: ingress.production
    says: The production ingress terminates TLS 1.2 and 1.3 and redirects plain HTTP
    reference: cordum.md, 7. Ingress Configuration, Production Ingress
    overlays: [production]
  - id: monitoring
    says: The listed targets are scraped every 30 s and the listed alerts exist
    reference: cordum.md, 8. Monitoring
    overlays: [production]
  - id: scaling
    says: Gateway and scheduler scale between 2 and 10 on CPU and memory
    reference: cordum.md, 9. Scaling, HorizontalPodAutoscalers
    overlays: [production]
  - id: pdb.services
    says: At most one pod of each critical service is disrupted at a time
    reference: cordum.md, 9. Scaling, PodDisruptionBudgets
    overlays: [production]
  - id: nats.consensus
    says: Two of three NATS servers are a quorum and go on; without one nothing is acknowledged, and nothing is lost
    reference: cordum.md, 9. Scaling, PodDisruptionBudgets
    overlays: [production]
  - id: nats.quorum
    says: Node drains leave at least 2 of 3 NATS servers, so Raft keeps its quorum
    reference: cordum.md, 9. Scaling, PodDisruptionBudgets
    overlays: [production]
  - id: redis.quorum
    says: Node drains leave at least 4 of 6 Redis nodes, so data stays available
    reference: cordum.md, 9. Scaling, PodDisruptionBudgets
    overlays: [production]
  - id: scheduler.locking
    says: Several schedulers share the work through Redis locks; no job runs twice
    reference: cordum.md, 9. Scaling, Scaling Recommendations
    enforcedBy: cordum-scheduler
    overlays: [base, local, production]
  - id: redis.backup
    says: An RDB snapshot of Redis is taken every hour
    reference: cordum.md, 10. Backups, Redis Backup
    overlays: [production]
  - id: migration
    says: What runs from the base manifests can be migrated to production
    reference: cordum.md, 5. Redis Clustering, Cluster Init Job
    overlays: [production]
  - id: nats.backup
    says: Snapshots of both streams are taken every hour
    reference: cordum.md, 10. Backups, NATS JetStream Backup
    overlays: [production]
  - id: images
    says: Images of production have the tag v0.9.7
    reference: cordum.md, 2. Production Overlay, Image tags
    overlays: [production]
  - id: settings
    says: Every ConfigMap of the table is mounted at the listed path
    reference: cordum.md, 1. Base Manifests, ConfigMaps
    overlays: [base, local, production]
  - id: settings.reload
    says: Deleting the cached configuration makes the services read it again
    reference: cordum.md, 12. Troubleshooting, Useful Commands
    enforcedBy: cordum-api-gateway
    overlays: [production]
  - id: updates
    says: Rolling updates replace pods one after the other, and can be rolled back
    reference: cordum.md, 11. Upgrade Procedures, Rolling Updates; Rollback; 13. Helm Charts, Upgrade
    builtInChecks: [kubernetes.rolling-restart, kubernetes.rolls-back]
  - id: helm.values
    says: Without other values, images have the tag v0.9.7, and the gateway allows 50 requests a second and has no logins of users
    reference: cordum.md, 13. Helm Charts, Key values.yaml Overrides
    overlays: [helm]
  - id: helm.persistence
    says: With persistence enabled, the bundled NATS and Redis keep their data on PVCs
    reference: cordum.md, 13. Helm Charts, Install
    overlays: [helm]
  - id: helm.ingress
    says: With the ingress enabled, one of the class that is named routes to gateway and dashboard
    reference: cordum.md, 13. Helm Charts, Install
    overlays: [helm]
  # One for each row of the two tables.
  - id: troubleshooting.image
    says: A missing image shows as ImagePullBackOff, which the right image fixes
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [base, local, production]
  - id: troubleshooting.api-key
    says: Without the secret API_KEY the gateway is in CrashLoopBackOff, until cordum-api-key is created
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [base, local, production]
  - id: troubleshooting.scheduler
    says: A scheduler that cannot reach NATS or Redis is in CrashLoopBackOff, until it can
    reference: cordum.md, 12. Troubleshooting, Common Issues
    # The service may either exit or wait.
    enforcedBy: cordum-scheduler
    overlays: [base, local, production]
  - id: troubleshooting.init-job
    says: The init job of Redis is stuck while not all six pods are ready, and ends once they are and it runs again
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [production]
  - id: troubleshooting.tls
    says: NATS has no connection from clients that know it by a name which its certificate lacks
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [production]
  - id: troubleshooting.memory
    says: A memory limit that is too low shows as OOMKilled, which a higher one fixes
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [base, local, production]
  - id: troubleshooting.scraping
    says: A ServiceMonitor is not scraped where the Service lacks its label, until that is applied
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [production]
  - id: troubleshooting.gateway
    says: The ingress answers with errors 502 while no gateway is ready
    reference: cordum.md, 12. Troubleshooting, Common Issues
    overlays: [local, production]
  - id: troubleshooting.init-secret
    says: The init job is stuck in Pending without its TLS secret, until that is created
    reference: cordum.md, 5. Redis Clustering, Troubleshooting Init Failures
    overlays: [production]
  - id: troubleshooting.init-connection
    says: The init job cannot connect to Redis while pods are not ready
    reference: cordum.md, 5. Redis Clustering, Troubleshooting Init Failures
    overlays: [production]
  - id: troubleshooting.init-address
    says: The init job calls node addresses invalid where the headless Service is missing
    reference: cordum.md, 5. Redis Clustering, Troubleshooting Init Failures
    overlays: [production]
  - id: troubleshooting.init-partial
    says: Nodes do not agree about the configuration after a partial init, until all pods are deleted and the job runs again
    reference: cordum.md, 5. Redis Clustering, Troubleshooting Init Failures
    overlays: [production]

prerequisites:
  namespaces: [cordum]
  promise: secrets
  crds:
    - path: crds/prometheus-operator.yaml
      from: Prometheus Operator
  authorities:
    - name: internal
      commonName: Cordum Internal CA
  certificates:
    - secret: cordum-nats-server-tls
      namespace: cordum
      authority: internal
      commonName: nats
      dnsNames:
        - nats
        - cordum-nats
        - cordum-nats-0.cordum-nats.cordum.svc
        - cordum-nats-1.cordum-nats.cordum.svc
        - cordum-nats-2.cordum-nats.cordum.svc
        - "*.cordum-nats.cordum.svc"
      # Servers are each other's clients over the cluster routes.
      usage: [server, client]
      overlays: [production]
    - secret: cordum-redis-server-tls
      namespace: cordum
      authority: internal
      commonName: redis
      dnsNames: [redis, cordum-redis, "*.cordum-redis.cordum.svc"]
      # Nodes are each other's clients on the bus and in replication.
      usage: [server, client]
      overlays: [production]
    - secret: cordum-client-tls
      namespace: cordum
      authority: internal
      commonName: cordum-client
      usage: [client]
      overlays: [production]
    - secret: cordum-ingress-tls
      namespace: cordum
      authority: internal
      commonName: cordum.example.com
      dnsNames: [cordum.example.com]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [production]
  secrets:
    - name: cordum-api-key
      namespace: cordum
      values:
        API_KEY: {random-hex: 32}
      overlays: [base, local, production]
    - name: cordum-admin-creds
      namespace: cordum
      optional: true
      values:
        CORDUM_ADMIN_USERNAME: {literal: admin}
        CORDUM_ADMIN_PASSWORD: {random-hex: 24}
        CORDUM_ADMIN_EMAIL: {literal: admin@cordum.example.com}
      overlays: [base, local, production]
    - name: cordum-redis-secret
      namespace: cordum
      values:
        REDIS_PASSWORD: {random-hex: 32}
      overlays: [production]

# The application images are not public: stubs of the agent do the work of the path instead. To test real images,
# replace `stub: NAME` by `image: REGISTRY/NAME:TAG`.
images:
  - name: cordum-api-gateway
    runs: {stub: gateway}
  - name: cordum-scheduler
    runs: {stub: scheduler}
  - name: cordum-safety-kernel
    runs: {stub: safety-kernel}
  - name: cordum-workflow-engine
    runs: {stub: workflow-engine}
  - name: cordum-context-engine
    runs: {stub: context-engine}
  - name: cordum-dashboard
    runs: {stub: dashboard}

security:
  - name: hardened
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccomp: RuntimeDefault
    readOnlyRoot: true
    serviceAccount: cordum
    promise: security.hardened
  # Third-party images have their own users.
  - name: unprivileged
    runAsNonRoot: true
    seccomp: RuntimeDefault
    readOnlyRoot: true
    serviceAccount: cordum
    # All pods use the account, including any added later.
    unlisted: true
    promise: security.token

workloads:
  - name: nats
    kind: Deployment
    namespace: cordum
    labels: {app: nats}
    overlays: [base, local]
    replicas: 1
    ports:
      - {name: client, port: 4222}
    security: unprivileged
    service: nats
    promise: inventory
  - name: redis
    kind: Deployment
    namespace: cordum
    labels: {app: redis}
    overlays: [base, local]
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    security: unprivileged
    service: redis
    promise: inventory
  - name: cordum-context-engine
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-context-engine}
    replicas: 1
    ports:
      - {name: grpc, port: 50070}
    security: hardened
    service: cordum-context-engine
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-safety-kernel
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-safety-kernel}
    replicas: 1
    replicasIn: {production: 2}
    replicasPromise: replicas
    ports:
      - {name: grpc, port: 50051}
    security: hardened
    service: cordum-safety-kernel
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-scheduler
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-scheduler}
    replicas: 1
    replicasIn: {production: 2}
    replicasPromise: replicas
    ports:
      - {name: metrics, port: 9090}
    security: hardened
    service: cordum-scheduler
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-api-gateway
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-api-gateway}
    replicas: 1
    replicasIn: {production: 2}
    replicasPromise: replicas
    ports:
      - {name: grpc, port: 8080}
      - {name: http, port: 8081}
      - {name: metrics, port: 9092}
    security: hardened
    service: cordum-api-gateway
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-workflow-engine
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-workflow-engine}
    replicas: 1
    ports:
      - {name: http, port: 9093}
    security: hardened
    service: cordum-workflow-engine
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-dashboard
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-dashboard}
    replicas: 1
    ports:
      - {name: http, port: 8080}
    security: hardened
    service: cordum-dashboard
    spread: true
    spreadIn: [production]
    promise: inventory
    overlays: [base, local, production]
  - name: cordum-nats
    kind: StatefulSet
    namespace: cordum
    labels: {app: nats}
    overlays: [production]
    container: nats
    replicas: 3
    ports:
      - {name: client, port: 4222}
      - {name: cluster, port: 6222}
      - {name: monitor, port: 8222}
    security: unprivileged
    service: cordum-nats
    spread: true
    promise: nats.cluster
  - name: cordum-redis
    kind: StatefulSet
    namespace: cordum
    labels: {app: redis}
    overlays: [production]
    container: redis
    replicas: 6
    ports:
      - {name: redis, port: 6379}
      - {name: bus, port: 16379}
      - {name: metrics, port: 9121}
    security: unprivileged
    service: cordum-redis
    spread: true
    promise: redis.cluster
  - name: cordum-redis-cluster-init
    kind: Job
    namespace: cordum
    labels: {app: redis-cluster-init}
    overlays: [production]
    replicas: 1
    security: hardened
    promise: redis.init
  - name: cordum-redis-backup
    kind: CronJob
    namespace: cordum
    labels: {app: redis-backup}
    overlays: [production]
    replicas: 1
    security: hardened
    promise: redis.backup
  - name: cordum-nats-backup
    kind: CronJob
    namespace: cordum
    labels: {app: nats-backup}
    overlays: [production]
    replicas: 1
    security: hardened
    promise: nats.backup
  # The chart has the same services. Of their probes, resources and users its chapter says nothing.
  - name: nats
    kind: Deployment
    namespace: cordum
    labels: {app: nats}
    overlays: [helm]
    replicas: 1
    ports: [{name: client, port: 4222}]
    service: nats
    promise: inventory
  - name: redis
    kind: Deployment
    namespace: cordum
    labels: {app: redis}
    overlays: [helm]
    replicas: 1
    ports: [{name: client, port: 6379}]
    service: redis
    promise: inventory
  - name: cordum-context-engine
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-context-engine}
    overlays: [helm]
    replicas: 1
    ports: [{name: grpc, port: 50070}]
    service: cordum-context-engine
    promise: inventory
  - name: cordum-safety-kernel
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-safety-kernel}
    overlays: [helm]
    replicas: 1
    ports: [{name: grpc, port: 50051}]
    service: cordum-safety-kernel
    promise: inventory
  - name: cordum-scheduler
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-scheduler}
    overlays: [helm]
    replicas: 1
    ports: [{name: metrics, port: 9090}]
    service: cordum-scheduler
    promise: inventory
  - name: cordum-api-gateway
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-api-gateway}
    overlays: [helm]
    replicas: 1
    ports: [{name: grpc, port: 8080}, {name: http, port: 8081}, {name: metrics, port: 9092}]
    service: cordum-api-gateway
    promise: inventory
  - name: cordum-workflow-engine
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-workflow-engine}
    overlays: [helm]
    replicas: 1
    ports: [{name: http, port: 9093}]
    service: cordum-workflow-engine
    promise: inventory
  - name: cordum-dashboard
    kind: Deployment
    namespace: cordum
    labels: {app: cordum-dashboard}
    overlays: [helm]
    replicas: 1
    ports: [{name: http, port: 8080}]
    service: cordum-dashboard
    promise: inventory

stores:
  - name: redis
    kind:
      redis-cluster: {primaries: 3, replicasPerPrimary: 1, nodeTimeoutMs: 5000, appendOnly: true}
    workload: cordum-redis
    port: 6379
    endpoints:
      - cordum-redis-0.cordum-redis.cordum.svc:6379
      - cordum-redis-1.cordum-redis.cordum.svc:6379
      - cordum-redis-2.cordum-redis.cordum.svc:6379
      - cordum-redis-3.cordum-redis.cordum.svc:6379
      - cordum-redis-4.cordum-redis.cordum.svc:6379
      - cordum-redis-5.cordum-redis.cordum.svc:6379
    clientTls: cordum-client-tls
    password: {secret: cordum-redis-secret, key: REDIS_PASSWORD}
    # As under Useful Commands; the password comes from the container's own environment.
    cli:
      - sh
      - -c
      - >-
        REDISCLI_AUTH="$REDIS_PASSWORD" exec redis-cli --tls --cacert /etc/redis/tls/ca.crt --cert /etc/redis/tls/tls.crt
        --key /etc/redis/tls/tls.key "$@"
      - redis-cli
    initJob: cordum-redis-cluster-init
    promise: redis.cluster
    overlays: [production]
  - name: nats
    kind:
      nats-jetstream: {servers: 3, streamReplicas: 3, streams: [CORDUM_SYS, CORDUM_JOBS], syncInterval: 1s}
    workload: cordum-nats
    port: 4222
    endpoints:
      - cordum-nats-0.cordum-nats.cordum.svc:4222
      - cordum-nats-1.cordum-nats.cordum.svc:4222
      - cordum-nats-2.cordum-nats.cordum.svc:4222
    clientTls: cordum-client-tls
    promise: nats.cluster
    durabilityPromise: nats.durability
    overlays: [production]

  # The guide promises nothing of these two. Without the chart's PVCs, their data is gone with their pods.
  - &single-redis
    name: redis
    kind:
      redis: {appendOnly: false}
    workload: redis
    port: 6379
    endpoints: [redis.cordum.svc:6379]
    overlays: [base, local]
  - &single-nats
    name: nats
    kind:
      nats-jetstream: {servers: 1, streamReplicas: 1, streams: [CORDUM_SYS, CORDUM_JOBS], syncInterval: 1s}
    workload: nats
    port: 4222
    endpoints: [nats.cordum.svc:4222]
    overlays: [base, local]
  # The chart's chapter promises that data is kept, and names no sync interval.
  - {<<: *single-redis, kind: {redis: {appendOnly: true}}, durabilityPromise: helm.persistence, overlays: [helm]}
  - <<: *single-nats
    kind:
      nats-jetstream: {servers: 1, streamReplicas: 1, streams: [CORDUM_SYS, CORDUM_JOBS]}
    durabilityPromise: helm.persistence
    overlays: [helm]

quorums:
  - workload: cordum-nats
    minReady: 2
    because: losing 2 of 3 servers breaks Raft consensus
    promise: nats.quorum
    overlays: [production]
  - workload: cordum-redis
    minReady: 4
    because: 2 primaries and 2 replicas at least survive
    promise: redis.quorum
    overlays: [production]

# Rows as the guide's tables have them; what it says of the jobs, of monitoring and of the ingress stands in other chapters.
network:
  promise: network
  overlays: [production]
  restrictedIngress: [cordum-nats, cordum-redis]
  restrictedEgress: [cordum-api-gateway, cordum-scheduler, cordum-workflow-engine, cordum-safety-kernel, cordum-dashboard]
  peers:
    - name: prometheus
      namespace: monitoring
      labels: {app.kubernetes.io/name: prometheus}
    - name: ingress-controller
      namespace: ingress-nginx
      labels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}
  ingress:
    - from: [cordum-api-gateway, cordum-scheduler, cordum-workflow-engine, cordum-safety-kernel, cordum-context-engine, cordum-dashboard, cordum-nats]
      to: [cordum-nats]
      ports: [4222, 6222, 8222]
      reference: 6. Ingress Rules, NATS
    - from: [cordum-api-gateway, cordum-scheduler, cordum-workflow-engine, cordum-safety-kernel, cordum-context-engine, cordum-dashboard, cordum-redis]
      to: [cordum-redis]
      ports: [6379, 16379]
      reference: 6. Ingress Rules, Redis
    - from: [cordum-redis-cluster-init]
      to: [cordum-redis]
      ports: [6379]
      reference: 5. Cluster Init Job
    - from: [cordum-redis-backup]
      to: [cordum-redis]
      ports: [6379]
      reference: 10. Redis Backup
    - from: [cordum-nats-backup]
      to: [cordum-nats]
      ports: [4222]
      reference: 10. NATS JetStream Backup
    - from: [prometheus]
      to: [cordum-api-gateway]
      ports: [9092]
      reference: 8. ServiceMonitors, cordum-api-gateway
    - from: [prometheus]
      to: [cordum-scheduler]
      ports: [9090]
      reference: 8. ServiceMonitors, cordum-scheduler
    - from: [prometheus]
      to: [cordum-nats]
      ports: [8222]
      reference: 8. ServiceMonitors, cordum-nats-monitor
    - from: [prometheus]
      to: [cordum-redis]
      ports: [9121]
      reference: 8. ServiceMonitors, cordum-redis
    - from: [ingress-controller]
      to: [cordum-api-gateway]
      ports: [8081]
      reference: 6. Traffic Flow Diagram; 7. Ingress Configuration
    - from: [ingress-controller]
      to: [cordum-dashboard]
      ports: [8080]
      reference: 6. Traffic Flow Diagram; 7. Ingress Configuration
  egress:
    - from: [cordum-api-gateway, cordum-scheduler]
      to: [cordum-nats]
      ports: [4222]
      reference: 6. Egress Rules, API Gateway and Scheduler
    - from: [cordum-api-gateway, cordum-scheduler]
      to: [cordum-redis]
      ports: [6379]
      reference: 6. Egress Rules, API Gateway and Scheduler
    - from: [cordum-api-gateway, cordum-scheduler]
      to: [cordum-safety-kernel]
      ports: [50051]
      reference: 6. Egress Rules, API Gateway and Scheduler
    - from: [cordum-workflow-engine, cordum-safety-kernel]
      to: [cordum-nats]
      ports: [4222]
      reference: 6. Egress Rules, Workflow Engine and Safety Kernel
    - from: [cordum-workflow-engine, cordum-safety-kernel]
      to: [cordum-redis]
      ports: [6379]
      reference: 6. Egress Rules, Workflow Engine and Safety Kernel
    - from: [cordum-dashboard]
      to: [cordum-api-gateway]
      ports: [8081]
      reference: 6. Egress Rules, Dashboard
    - from: [cordum-api-gateway, cordum-scheduler, cordum-workflow-engine, cordum-safety-kernel, cordum-dashboard]
      to: [dns]
      ports: [53]
      protocols: [udp, tcp]
      reference: 6. Egress Rules, every row
  open:
    - from: [cordum-context-engine]
      to: [cordum-nats]
      ports: [4222, 6222, 8222]
      reference: NATS accepts all services, but the diagram has the Context Engine use Redis alone and no egress row names it
    - from: [cordum-context-engine]
      to: [cordum-redis]
      ports: [16379]
      reference: Redis accepts all services on its bus, but no egress row names the Context Engine, and a client has no use for it
    - from: [cordum-redis-cluster-init, cordum-redis-backup]
      to: [cordum-redis]
      ports: [16379]
      reference: whether the jobs are among "all Cordum services" is not specified
    - from: [cordum-nats-backup]
      to: [cordum-nats]
      ports: [6222, 8222]
      reference: whether the jobs are among "all Cordum services" is not specified
    - from: [cordum-redis-cluster-init, cordum-redis-backup]
      to: [cordum-nats]
      ports: [4222, 6222, 8222]
      reference: whether the jobs are among "all Cordum services" is not specified
    - from: [cordum-nats-backup]
      to: [cordum-redis]
      ports: [6379, 16379]
      reference: whether the jobs are among "all Cordum services" is not specified

backups:
  - name: redis
    store: redis
    workload: cordum-redis-backup
    schedule: 0 * * * *
    pvc: cordum-backups
    files: redis-{time}.rdb
    # The guide's own steps restore nothing (finding 24); these steps work.
    restore:
      - await-ready: {workload: cordum-redis}
      - rerun-job: {job: cordum-redis-cluster-init}
      - run-job: {from: cordum-redis-restore, env: {BACKUP: "{time}"}}
    promise: redis.backup
    overlays: [production]
  - name: nats
    store: nats
    workload: cordum-nats-backup
    schedule: 0 * * * *
    pvc: cordum-backups
    files: nats-{time}/{stream}.snapshot
    # The guide's own step restores nothing (finding 27); these steps work.
    restore:
      - await-ready: {workload: cordum-nats}
      - run-job: {from: cordum-nats-restore, env: {BACKUP: "{time}"}}
    promise: nats.backup
    overlays: [production]

# Findings of FINDINGS.md.
expectedFailures:
  - &stores-keep-certificates
    promise: certificates.rotation
    check: certificate.renewal/new-certificate-served
    subject: cordum-nats
    overlays: [production]
    reason: the guide restarts only Deployments, so NATS and Redis keep their old certificates (finding 48)
    link: FINDINGS.md#finding-48
  - {<<: *stores-keep-certificates, subject: cordum-redis}
  - promise: kubernetes.keeps-data
    subject: nats
    overlays: [base, local]
    reason: the base has no volume for NATS, so its streams are gone with its pod (finding 42)
    link: FINDINGS.md#finding-42
  # Each scenario that may replace the pod of NATS or Redis. `worker.loss` does not, and judges losses.
  # Duplicated jobs are expected nowhere.
  - &jobs-are-lost
    promise: scheduler.locking
    check: release.restart/no-job-lost
    overlays: [base, local]
    reason: the base has no volumes for NATS and Redis, so accepted jobs are gone with their pods (finding 42)
    link: FINDINGS.md#finding-42
  - {<<: *jobs-are-lost, check: release.rollback/no-job-lost}
  - {<<: *jobs-are-lost, check: pod.kill/no-job-lost}
  - {<<: *jobs-are-lost, check: drain.nodes/no-job-lost}
  - {<<: *jobs-are-lost, check: node.loss/no-job-lost}
  - {<<: *jobs-are-lost, check: node.freeze/no-job-lost}
  - {<<: *jobs-are-lost, check: node.isolation/no-job-lost}
  - &power-is-lost
    promise: helm.persistence
    check: node.loss/*
    subject: nats
    overlays: [helm]
    reason: a single NATS that loses its power forgets what it has not synced, and a young stream as a whole (finding 45)
    link: FINDINGS.md#finding-45
  - {<<: *power-is-lost, check: store.power-loss/*}
  - promise: scheduler.locking
    check: store.power-loss/no-job-lost
    overlays: [production, helm]
    reason: a job is accepted before its stores have synced it, so a power loss of all servers loses the last ones (finding 56)
    link: FINDINGS.md#finding-56
  - &replica-is-stuck
    promise: nats.consensus
    check: store.power-loss/redundancy-returns
    subject: nats
    overlays: [production]
    reason: after a power loss of all servers, a replica of a stream may not catch up again (finding 59)
    link: FINDINGS.md#finding-59
  - {<<: *replica-is-stuck, promise: nats.durability, check: store.power-loss/client-recovers}
  - {<<: *replica-is-stuck, promise: kubernetes.has-memory, check: store.power-loss/enough-memory, subject: cordum-nats}
  - promise: redis.failover
    check: store.partition/acknowledged-writes
    overlays: [production]
    reason: a master that is partitioned acknowledges writes for five seconds, which its successor lacks (finding 57)
    link: FINDINGS.md#finding-57
  - &no-room-for-replacements
    promise: kubernetes.replaces-pods
    check: node.isolation/replaced-elsewhere
    overlays: [production]
    reason: the pods of an unreachable node still use the quota, which may then have no room for new ones (finding 58)
    link: FINDINGS.md#finding-58
  - {<<: *no-room-for-replacements, check: node.freeze/replaced-elsewhere}
  - promise: scaling
    check: autoscaler.load/maximum-starts
    cause: quota
    overlays: [production]
    reason: the quota of CPU has no room for the autoscalers' maximum (finding 18)
    link: FINDINGS.md#finding-18
  - &quota-is-too-small
    promise: scaling
    check: deployment.conformance/quota-at-maximum
    subject: limits.cpu of cordum-quota
    overlays: [production]
    reason: the quotas of CPU limits and of memory have no room for the autoscalers' maximum (finding 18)
    link: FINDINGS.md#finding-18
  - {<<: *quota-is-too-small, subject: limits.memory of cordum-quota}
  - {<<: *quota-is-too-small, subject: requests.memory of cordum-quota}
  - &redis-has-moved
    promise: redis.quorum
    check: drain.quorum/unavailability
    subject: redis
    cause: stale-dns
    overlays: [production]
    reason: clients know Redis nodes by name, and DNS may keep the old address of an evicted one for 30 s (finding 49)
    link: FINDINGS.md#finding-49
  # The gateway keeps jobs in Redis.
  - {<<: *redis-has-moved, subject: jobs}
  - promise: monitoring
    check: monitoring.scrape/target-scraped
    subject: cordum-nats-monitor
    reason: NATS has no /metrics (finding 17)
    link: FINDINGS.md#finding-17
  - promise: monitoring
    check: monitoring.scrape/alert-silent
    subject: CordumNATSDown
    reason: the alert always fires, since NATS has no /metrics (finding 17)
    link: FINDINGS.md#finding-17
  - &overlay-does-not-build
    promise: updates
    check: runbook/step-passes
    subject: run kubectl apply -k ../deploy/k8s/production
    reason: kubectl does not build an overlay that refers to files above its own directory (finding 14)
    link: FINDINGS.md#finding-14
  - {<<: *overlay-does-not-build, promise: redis.init}
  - promise: settings.reload
    check: runbook/step-passes
    subject: run sh -c kubectl exec -n cordum deployment/cordum-api-gateway -- redis-cli -h …
    reason: Redis serves neither without TLS nor without a password, and the gateway's real image has no redis-cli (finding 20)
    link: FINDINGS.md#finding-20
  - promise: troubleshooting.api-key
    check: troubleshooting/step-passes
    subject: run kubectl get pods -l app=cordum-api-gateway
    reason: a container whose Secret lacks the key is never created, so it cannot crash (finding 37)
    link: FINDINGS.md#finding-37
  - promise: troubleshooting.gateway
    check: troubleshooting/step-passes
    subject: assert EndpointSlice kubernetes.io/service-name=cordum-api-gateway
    reason: ingress-nginx responds with 503 where no endpoint is ready (finding 50)
    link: FINDINGS.md#finding-50
  - promise: troubleshooting.init-address
    check: troubleshooting/step-passes
    subject: run sh -c kubectl logs -l app=redis-cluster-init | grep 'Invalid node address'
    reason: the job waits for an answer of every node first, which a name without an address never gives (finding 38)
    link: FINDINGS.md#finding-38
  - promise: troubleshooting.init-partial
    check: troubleshooting/step-passes
    subject: run sh -c kubectl logs job/failed-init | grep 'agree about configuration'
    reason: >-
      redis-cli refuses nodes that know each other before it compares their configurations. Deleted pods keep theirs, so the fix that
      is judged is redis-cli --cluster fix (finding 43)
    link: FINDINGS.md#finding-43

ingresses:
  - name: cordum
    routes:
      - {path: /api/v1, workload: cordum-api-gateway, port: 8081}
      - {path: /health, workload: cordum-api-gateway, port: 8081}
      - {path: /, workload: cordum-dashboard, port: 8080}
    promise: ingress.dev
    overlays: [local]
  - name: cordum
    routes:
      - {path: /api/v1, workload: cordum-api-gateway, port: 8081}
      - {path: /, workload: cordum-dashboard, port: 8080}
    promise: helm.ingress
    overlays: [helm]
  - name: cordum
    host: cordum.example.com
    tls: cordum-ingress-tls
    routes:
      # The guide sets the read timeout for "WebSocket support", and names no path.
      - {path: /api/v1, workload: cordum-api-gateway, port: 8081, websocket: true}
      - {path: /health, workload: cordum-api-gateway, port: 8081}
      - {path: /, workload: cordum-dashboard, port: 8080}
    annotations:
      nginx.ingress.kubernetes.io/force-ssl-redirect: "true"
      nginx.ingress.kubernetes.io/ssl-protocols: TLSv1.2 TLSv1.3
      nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
      nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
    promise: ingress.production
    overlays: [production]

# Assertions that fit no other table. Volume names are not from the guide: they link each mount to its ConfigMap.
objects:
  # "All Cordum Deployments use the default RollingUpdate strategy", which keeps a single replica until its successor is ready.
  - kind: Deployment
    namespace: cordum
    ifSet: {spec: {strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 25%, maxSurge: 25%}}}}
    promise: updates
    overlays: [base, local, production]
  - kind: Ingress
    name: cordum
    namespace: cordum
    has: {spec: {rules: [{http: {paths: [{path: /api/v1, pathType: Prefix}]}}]}}
    promise: ingress.production
    overlays: [production]
  - kind: HorizontalPodAutoscaler
    name: cordum-api-gateway
    namespace: cordum
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: cordum-api-gateway}
        minReplicas: 2
        maxReplicas: 10
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 70}}
          - resource: {name: memory, target: {averageUtilization: 80}}
    promise: scaling
    overlays: [production]
  - kind: HorizontalPodAutoscaler
    name: cordum-scheduler
    namespace: cordum
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: cordum-scheduler}
        minReplicas: 2
        maxReplicas: 10
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 70}}
          - resource: {name: memory, target: {averageUtilization: 80}}
    promise: scaling
    overlays: [production]
  - kind: HorizontalPodAutoscaler
    namespace: cordum
    lacks: {spec: {behavior: {scaleUp: {selectPolicy: Disabled}}}}
    promise: scaling
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-api-gateway
    namespace: cordum
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: cordum-api-gateway}}}}
    promise: pdb.services
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-scheduler
    namespace: cordum
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: cordum-scheduler}}}}
    promise: pdb.services
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-workflow-engine
    namespace: cordum
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: cordum-workflow-engine}}}}
    promise: pdb.services
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-safety-kernel
    namespace: cordum
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: cordum-safety-kernel}}}}
    promise: pdb.services
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-dashboard
    namespace: cordum
    has: {spec: {maxUnavailable: 1, selector: {matchLabels: {app: cordum-dashboard}}}}
    promise: pdb.services
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-nats
    namespace: cordum
    has: {spec: {minAvailable: 2, selector: {matchLabels: {app: nats}}}}
    promise: nats.quorum
    overlays: [production]
  - kind: PodDisruptionBudget
    name: cordum-redis
    namespace: cordum
    has: {spec: {minAvailable: 4, selector: {matchLabels: {app: redis}}}}
    promise: redis.quorum
    overlays: [production]
  # Every LimitRange counts, since any of them may supply the defaults. Without a default request, the limit takes its place.
  - kind: LimitRange
    namespace: cordum
    has: {spec: {limits: [{type: Container, defaultRequest: {cpu: 100m, memory: 128Mi}, default: {cpu: 500m, memory: 256Mi}}]}}
    lacks: {spec: {limits: [{type: Container, defaultRequest: {cpu: null}}]}}
    promise: limits
    overlays: [base, local, production]
  - kind: Deployment
    name: cordum-api-gateway
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-api-key, key: API_KEY}}}]}]}}}}
    promise: secrets
    overlays: [base, local, production]
  - kind: Deployment
    name: cordum-dashboard
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-api-key, key: API_KEY}}}]}]}}}}
    promise: secrets
    overlays: [base, local, production]
  - kind: ConfigMap
    name: cordum-nats-cluster-config
    namespace: cordum
    has: {data: {nats.conf: "*tls {*verify: true*cluster {*tls {*verify: true*"}}
    promise: nats.cluster
    overlays: [production]
  - kind: ConfigMap
    name: cordum-redis-config
    namespace: cordum
    has: {data: {redis.conf: "*tls-auth-clients yes*"}}
    promise: redis.cluster
    overlays: [production]
  - kind: StatefulSet
    name: cordum-redis
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "oliver006/redis_exporter:v1.58.0"}]}}}}
    promise: redis.cluster
    overlays: [production]
  - kind: PersistentVolumeClaim
    name: cordum-backups
    namespace: cordum
    has: {spec: {resources: {requests: {storage: 20Gi}}}}
    promise: redis.backup
    overlays: [production]
  - kind: Deployment
    name: nats
    namespace: cordum
    has:
      spec:
        template:
          spec:
            containers: [{volumeMounts: [{name: config, mountPath: "/etc/nats*"}]}]
            volumes: [{name: config, configMap: {name: cordum-nats-config}}]
    promise: settings
    overlays: [base, local]
  - kind: ConfigMap
    name: cordum-nats-config
    namespace: cordum
    has: {data: {nats.conf: "*jetstream*sync_interval*"}}
    promise: settings
    overlays: [base, local]
  - kind: Deployment
    name: cordum-scheduler
    namespace: cordum
    has:
      spec:
        template:
          spec:
            # Without `subPath`, the listed path would be a directory.
            containers:
              - volumeMounts:
                  - {name: pools, mountPath: /etc/cordum/pools.yaml, subPath: "*.yaml"}
                  - {name: timeouts, mountPath: /etc/cordum/timeouts.yaml, subPath: "*.yaml"}
            volumes: [{name: pools, configMap: {name: cordum-pools}}, {name: timeouts, configMap: {name: cordum-timeouts}}]
    promise: settings
    overlays: [base, local, production]
  - kind: ResourceQuota
    namespace: cordum
    has: {spec: {hard: {pods: "50"}}}
    promise: quota
    overlays: [base, local, production]
  - kind: Deployment
    namespace: cordum
    lacks: {spec: {template: {spec: {volumes: [{projected: {sources: [{serviceAccountToken: {path: "*token*"}}]}}]}}}}
    promise: security.token
    overlays: [base, local, production]
  - kind: Deployment
    name: cordum-context-engine
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-context-engine:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-safety-kernel
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-safety-kernel:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-scheduler
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-scheduler:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-api-gateway
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-api-gateway:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-workflow-engine
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-workflow-engine:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-dashboard
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "cordum-dashboard:v0.9.7"}]}}}}
    promise: images
    overlays: [production]
  - kind: Deployment
    name: cordum-safety-kernel
    namespace: cordum
    has:
      spec:
        template:
          spec:
            containers: [{volumeMounts: [{name: safety, mountPath: /etc/cordum/safety.yaml, subPath: "*.yaml"}]}]
            volumes: [{name: safety, configMap: {name: cordum-safety}}]
    promise: settings
    overlays: [base, local, production]
  - kind: Deployment
    name: cordum-safety-kernel
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: NATS_JS_REPLICAS, value: "3"}]}]}}}}
    promise: nats.durability
    overlays: [production]
  - kind: Deployment
    name: cordum-scheduler
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: NATS_JS_REPLICAS, value: "3"}]}]}}}}
    promise: nats.durability
    overlays: [production]
  - kind: Deployment
    name: cordum-api-gateway
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: NATS_JS_REPLICAS, value: "3"}]}]}}}}
    promise: nats.durability
    overlays: [production]
  - kind: Deployment
    name: cordum-workflow-engine
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{env: [{name: NATS_JS_REPLICAS, value: "3"}]}]}}}}
    promise: nats.durability
    overlays: [production]
  - kind: StatefulSet
    name: cordum-nats
    namespace: cordum
    exactly: {spec: {volumeClaimTemplates: [{spec: {accessModes: [ReadWriteOnce]}}]}}
    promise: nats.durability
    overlays: [production]
  # The dashboard is no client of Redis: its egress row has the gateway alone.
  - kind: Deployment
    name: cordum-context-engine
    namespace: cordum
    has: &redis-connection
      spec:
        template:
          spec:
            containers:
              - env:
                  - name: REDIS_CLUSTER_ADDRESSES
                    value: cordum-redis-0.cordum-redis.cordum.svc:6379,cordum-redis-1.cordum-redis.cordum.svc:6379,cordum-redis-2.cordum-redis.cordum.svc:6379,cordum-redis-3.cordum-redis.cordum.svc:6379,cordum-redis-4.cordum-redis.cordum.svc:6379,cordum-redis-5.cordum-redis.cordum.svc:6379
                  - {name: REDIS_URL, value: "rediss://redis:6379"}
                  - {name: REDIS_TLS_CA, value: /etc/cordum/tls/client/ca.crt}
                  - {name: REDIS_TLS_CERT, value: /etc/cordum/tls/client/tls.crt}
                  - {name: REDIS_TLS_KEY, value: /etc/cordum/tls/client/tls.key}
    promise: redis.clients
    overlays: [production]
  - {kind: Deployment, name: cordum-safety-kernel, namespace: cordum, has: *redis-connection, promise: redis.clients, overlays: [production]}
  - {kind: Deployment, name: cordum-scheduler, namespace: cordum, has: *redis-connection, promise: redis.clients, overlays: [production]}
  - {kind: Deployment, name: cordum-api-gateway, namespace: cordum, has: *redis-connection, promise: redis.clients, overlays: [production]}
  - {kind: Deployment, name: cordum-workflow-engine, namespace: cordum, has: *redis-connection, promise: redis.clients, overlays: [production]}
  - kind: Deployment
    name: cordum-context-engine
    namespace: cordum
    has: &client-certificate
      spec:
        template:
          spec:
            containers: [{volumeMounts: [{name: client-tls, mountPath: /etc/cordum/tls/client}]}]
            volumes: [{name: client-tls, secret: {secretName: cordum-client-tls}}]
    promise: certificates.rotation
    overlays: [production]
  - {kind: Deployment, name: cordum-safety-kernel, namespace: cordum, has: *client-certificate, promise: certificates.rotation, overlays: [production]}
  - {kind: Deployment, name: cordum-scheduler, namespace: cordum, has: *client-certificate, promise: certificates.rotation, overlays: [production]}
  - {kind: Deployment, name: cordum-api-gateway, namespace: cordum, has: *client-certificate, promise: certificates.rotation, overlays: [production]}
  - {kind: Deployment, name: cordum-workflow-engine, namespace: cordum, has: *client-certificate, promise: certificates.rotation, overlays: [production]}
  - {kind: Deployment, name: cordum-dashboard, namespace: cordum, has: *client-certificate, promise: certificates.rotation, overlays: [production]}
  - kind: Deployment
    name: cordum-context-engine
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-safety-kernel
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-scheduler
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-api-gateway
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-workflow-engine
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-dashboard
    namespace: cordum
    has: {spec: {template: {spec: {containers: [{image: "*:v0.9.7"}]}}}}
    promise: helm.values
    overlays: [helm]
  - kind: Deployment
    name: cordum-api-gateway
    namespace: cordum
    has:
      spec:
        template:
          spec: {containers: [{env: [{name: API_RATE_LIMIT_RPS, value: "50"}, {name: CORDUM_USER_AUTH_ENABLED, value: "false"}]}]}
    promise: helm.values
    overlays: [helm]
  # `**` matches any name; `*` alone is not a wildcard.
  - kind: Deployment
    name: nats
    namespace: cordum
    has:
      spec:
        template:
          spec:
            containers: [{volumeMounts: [{name: data, mountPath: /data}]}]
            volumes: [{name: data, persistentVolumeClaim: {claimName: "**"}}]
    promise: helm.persistence
    overlays: [helm]
  - kind: Deployment
    name: redis
    namespace: cordum
    has:
      spec:
        template:
          spec:
            containers: [{volumeMounts: [{name: data, mountPath: /data}]}]
            volumes: [{name: data, persistentVolumeClaim: {claimName: "**"}}]
    promise: helm.persistence
    overlays: [helm]
  - kind: Ingress
    name: cordum
    namespace: cordum
    has: {spec: {ingressClassName: nginx}}
    promise: helm.ingress
    overlays: [helm]
  # The readiness probes and sizes of the workloads.
  - {kind: Deployment, name: nats, namespace: cordum, promise: inventory, overlays: [base, local],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {tcpSocket: {port: 4222}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}}]}}}}}
  - {kind: Deployment, name: redis, namespace: cordum, promise: inventory, overlays: [base, local],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {tcpSocket: {port: 6379}},
       resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: 500m, memory: 512Mi}}}]}}}}}
  - {kind: Deployment, name: cordum-context-engine, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {grpc: {port: 50070}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}}]}}}}}
  - {kind: Deployment, name: cordum-safety-kernel, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {grpc: {port: 50051}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}}]}}}}}
  - {kind: Deployment, name: cordum-scheduler, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 9090, path: /metrics}},
       resources: {requests: {cpu: 150m, memory: 256Mi}, limits: {cpu: 750m, memory: 768Mi}}}]}}}}}
  - {kind: Deployment, name: cordum-api-gateway, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 8081, path: /health}},
       resources: {requests: {cpu: 200m, memory: 256Mi}, limits: {cpu: 1000m, memory: 1Gi}}}]}}}}}
  - {kind: Deployment, name: cordum-workflow-engine, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 9093, path: /health}},
       resources: {requests: {cpu: 150m, memory: 256Mi}, limits: {cpu: 750m, memory: 768Mi}}}]}}}}}
  - {kind: Deployment, name: cordum-dashboard, namespace: cordum, promise: inventory, overlays: [base, local, production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 8080, path: /}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 500m, memory: 512Mi}}}]}}}}}
  - {kind: StatefulSet, name: cordum-nats, namespace: cordum, promise: nats.cluster, overlays: [production],
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 8222, path: /healthz}}}]}},
       volumeClaimTemplates: [{spec: {resources: {requests: {storage: 20Gi}}}}]}}}
  - {kind: StatefulSet, name: cordum-redis, namespace: cordum, promise: redis.cluster, overlays: [production],
     has: {spec: {volumeClaimTemplates: [{spec: {resources: {requests: {storage: 20Gi}}}}]}}}
  - kind: CronJob
    name: cordum-redis-backup
    namespace: cordum
    has: {spec: {successfulJobsHistoryLimit: 2, failedJobsHistoryLimit: 2}}
    promise: redis.backup
    overlays: [production]
  - kind: ResourceQuota
    name: cordum-quota
    namespace: cordum
    has:
      spec:
        hard:
          requests.cpu: "8"
          limits.cpu: "16"
          requests.memory: 8Gi
          limits.memory: 16Gi
          pods: "50"
          services: "20"
          persistentvolumeclaims: "10"
    promise: quota
    overlays: [base, local, production]

monitoring:
  from: prometheus
  targets:
    - {name: cordum-api-gateway, workload: cordum-api-gateway, portName: metrics, port: 9092, path: /metrics, interval: 30s}
    - {name: cordum-scheduler, workload: cordum-scheduler, portName: metrics, port: 9090, path: /metrics, interval: 30s}
    - {name: cordum-nats-monitor, workload: cordum-nats, portName: monitor, port: 8222, path: /metrics, interval: 30s}
    - {name: cordum-redis, workload: cordum-redis, portName: metrics, port: 9121, path: /metrics, interval: 30s}
  alerts:
    - {name: CordumGatewayDown, expression: 'sum(up{service="cordum-api-gateway"}) == 0', severity: critical, for: 5m, target: cordum-api-gateway}
    - {name: CordumSchedulerDown, expression: 'sum(up{service="cordum-scheduler"}) == 0', severity: critical, for: 5m, target: cordum-scheduler}
    - {name: CordumNATSDown, expression: 'sum(up{service="cordum-nats-monitor"}) == 0', severity: critical, for: 5m, target: cordum-nats-monitor}
    - {name: CordumRedisDown, expression: 'sum(up{service="cordum-redis"}) == 0', severity: critical, for: 5m, target: cordum-redis}
  metrics:
    - {name: cordum_jobs_dispatched_total, workload: cordum-scheduler}
    - {name: cordum_jobs_duration_seconds, workload: cordum-scheduler}
    - {name: cordum_safety_evaluations_total, workload: cordum-api-gateway}
    - {name: cordum_http_requests_total, workload: cordum-api-gateway}
  promise: monitoring
  overlays: [production]

pipelines:
  - name: jobs
    workload: cordum-api-gateway
    workers: [cordum-scheduler]
    submit:
      post: http://cordum-api-gateway.cordum.svc:8081/api/v1/jobs
      headers: {Idempotency-Key: "{value}"}
      json: {topic: job.default, payload: {name: "{value}"}}
      id: /id
    status: {get: "http://cordum-api-gateway.cordum.svc:8081/api/v1/jobs/{id}", value: /state}
    keyHeader: X-API-Key
    key: {secret: cordum-api-key, key: API_KEY}
    finalStates: [succeeded, failed, denied]
    doneState: succeeded
    doneWithin: 30s
    promise: scheduler.locking
    overlays: [base, local, production]

renewals:
  - {commands: [kubectl rollout restart deployment -n cordum], promise: certificates.rotation, overlays: [production]}

steadyState:
  within: 5m
  completedJobs: [cordum-redis-cluster-init]

# The guide gives no values for these. They follow from what it configures: Redis detects a lost master within twice
# the node timeout, NATS elects within 4 to 9 seconds, and Redis replicates asynchronously.
objectives:
  failover:
    - store: redis
      budget: {nodeTimeoutFactor: 2, plus: 2s, atMost: 15s}
      plainLossPercent: 1
      replicatedLoss: 0
      rejoinWithin: 60s
      promise: redis.failover
  consensus:
    - store: nats
      resume: {elections: 2, plus: 4s, atMost: 30s}
      restore: {elections: 3, plus: 4s, atMost: 40s}
      wholeWithin: 90s
      # A leader confirms an acknowledgement before the other replicas have it: the most recent ones may be lost.
      forgottenAcksWithin: 1s
      unavailableAtMost:
        - {of: jobs, window: 30s}
      promise: nats.consensus
  drain:
    within: 5m
    unavailableAtMost:
      # One failover, or the restart of a primary that was evicted together with its replica.
      - {of: redis, window: 20s}
      - {of: nats, window: 15s}
      # A client may send a request just when its idle connection is closed.
      - {of: jobs, window: 20s, interruptedAtMost: 1}
    plainLossPercent: 1
    promise: redis.quorum
  jobs:
    settledWithin: 2m
    promise: scheduler.locking

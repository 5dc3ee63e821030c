# yaml-language-server: $schema=../system.schema.json
# What KOSMOS' document about its Kubernetes architecture promises, as data. Written from its text, tables and listings, and
# not from the manifests in deploy/.
name: kosmos
title: KOSMOS agent platform
document: kosmos.md
packagedPrograms: true

overlays:
  production:
    path: deploy/production
    rendered: rendered/production.yaml
    default: true
  # Production to the letter, except for the LimitRange, which the API refuses: here the findings can be seen.
  printed:
    path: deploy/printed
    rendered: rendered/printed.yaml
  canary:
    path: deploy/canary
    rendered: rendered/canary.yaml
    remark: >-
      the pods of Zeus and the weights of its versions come from the controller of Argo Rollouts: where it is not installed, Zeus runs
      nowhere, and of the canary only its manifests are judged. The controller must be set to the API group traefik.containo.us
      (finding 21)
  staging:
    path: deploy/staging
    rendered: rendered/staging.yaml
    nodes: 1

promises:
  - id: topology
    says: Agents, databases, observability and Traefik run in a namespace each
    reference: kosmos.md, Cluster Topology, Production Cluster Architecture
  - id: zeus
    says: Zeus is deployed with three replicas, answers on 8000 and has its resources and probes
    reference: kosmos.md, Deployment Strategies, Rolling Update
    overlays: [production, printed, staging]
  - id: health
    says: Athena, PostgreSQL, Dragonfly and NATS each have their own readiness probe
    reference: kosmos.md, Health Checks, Liveness and Readiness Probes
  - id: credentials
    says: Zeus has the host and the password of PostgreSQL from the Secret kosmos-db-credentials
    reference: kosmos.md, Deployment Strategies, Rolling Update
  - id: account
    says: Zeus runs as kosmos-agent and may call the Kubernetes API
    reference: kosmos.md, RBAC Configuration, Service Accounts
  - id: quota.core
    says: Agents together keep to 8 CPUs, 16Gi and 50 pods
    reference: kosmos.md, Resource Quotas, kosmos-core Namespace
  - id: quota.others
    says: Databases keep to 4 CPUs and 12Gi, observability to 2 and 4Gi, the edge to 1 and 2Gi
    reference: kosmos.md, Namespace Organization, Namespace Purpose Matrix
  - id: limits
    says: Agents without requests or limits get 100m/128Mi and 500m/512Mi
    reference: kosmos.md, Resource Quotas, Default Limit Ranges
  - id: network
    says: Only KOSMOS reaches the databases, which reach DNS alone; agents are reached by Traefik and Prometheus, observability by all
    reference: "kosmos.md, Network Configuration, Network Policies; Namespace Purpose Matrix"
  - id: scaling
    says: Zeus scales between 2 and 10 on CPU and memory
    reference: kosmos.md, Scaling Configuration, Horizontal Pod Autoscaler
    overlays: [production, printed]
  - id: monitoring
    says: Agents are scraped every 30 s, and the key metrics have thresholds that alert
    reference: "kosmos.md, Monitoring Integration, Prometheus ServiceMonitor; Key Metrics to Monitor"
    overlays: [production, printed]
  - id: health.liveness
    says: The same probes decide about restarts, with initial delays of 10 to 45 s
    reference: kosmos.md, Health Checks, Liveness and Readiness Probes
  - id: health.startup
    says: Slow-starting containers have 300 s to start
    reference: kosmos.md, Health Checks, Startup Probes for Slow Starts
  - id: limits.bounds
    says: No container of an agent has less than 50m and 64Mi or more than 2 CPUs and 4Gi
    reference: kosmos.md, Resource Quotas, Default Limit Ranges
  - id: account.rights
    says: Agents read ConfigMaps, Secrets and pods of their namespace and change nothing
    reference: kosmos.md, RBAC Configuration, Service Accounts
  - id: storage
    says: PostgreSQL has 50Gi and MinIO 100Gi, which outlive their PVCs
    reference: kosmos.md, Storage Configuration
  - id: storage.local
    says: The volumes of PostgreSQL and MinIO are local paths, each on one node
    reference: kosmos.md, Storage Configuration, Storage Classes
    overlays: [production, printed, canary]
  - id: edge
    says: The API is reached over HTTPS by its host name, at 100 requests a second, from one origin
    reference: kosmos.md, Ingress Configuration, Traefik IngressRoute
    # The route is tested with a Traefik that Gauntlet starts. The deployment's own is a stub.
    enforcedBy: Traefik
    overlays: [production, printed, canary]
  - id: rolling.update
    says: An update of Zeus starts one new pod at a time and stops none before that is ready, so that no request fails
    reference: kosmos.md, Deployment Strategies, Rolling Update
    overlays: [production, printed, staging]
  - id: canary
    says: A new version of Zeus gets 10, 30, 50 and 100 percent of the requests, in 20 minutes
    reference: kosmos.md, Deployment Strategies, Canary Deployment with Argo Rollouts
    enforcedBy: Argo Rollouts
    overlays: [canary]
  - id: scaling.pace
    says: Zeus doubles within 15 s, and loses a tenth a minute after 5 quiet minutes
    reference: kosmos.md, Scaling Configuration, Horizontal Pod Autoscaler
    overlays: [production, printed]
  - id: upgrade
    says: For an upgrade, nodes are drained and put back into service one after the other
    reference: kosmos.md, Cluster Operations, Upgrade Procedure
    builtInChecks: [kubernetes.drains]
    overlays: [production, printed, canary]
  - id: troubleshooting.resources
    says: Pods for which no node has enough resources are stuck in Pending
    reference: kosmos.md, Troubleshooting, Common Issues
  - id: troubleshooting.pvc
    says: Pods whose PVC is not bound are stuck in Pending
    reference: kosmos.md, Troubleshooting, Common Issues
  - id: troubleshooting.selector
    says: Pods whose node selector no node matches are stuck in Pending
    reference: kosmos.md, Troubleshooting, Common Issues
  - id: troubleshooting.service
    says: A Service without endpoints is not reachable
    reference: kosmos.md, Troubleshooting, Common Issues
  - id: troubleshooting.node
    says: A node whose kubelet does not run is NotReady
    reference: kosmos.md, Troubleshooting, Common Issues
  - id: nodes
    says: Three nodes with 4 CPUs, 8 GB and 100 GB each run the control plane and everything else
    reference: kosmos.md, Cluster Topology, Node Specifications
    overlays: [production, printed, canary]
  - id: etcd.backup
    says: Snapshots of etcd are taken, and a cluster is restored from one
    # With servers in place of those within K3s.
    checkedBySystem: kosmos-control-plane
    reference: kosmos.md, Cluster Operations, Backup etcd

prerequisites:
  namespaces: [kosmos-core, kosmos-db, kosmos-observability, kosmos-ingress]
  promise: credentials
  crds:
    - path: crds/traefik.yaml
      from: Traefik
    - path: crds/prometheus-operator.yaml
      from: Prometheus Operator
    - path: crds/argo-rollouts.yaml
      from: Argo Rollouts
  secrets:
    - name: kosmos-db-credentials
      namespace: kosmos-core
      values:
        host: {literal: postgres.kosmos-db.svc}
        # PostgreSQL has it from a Secret of its own namespace, so it cannot be random.
        password: {literal: only-for-tests}
      # In canary only the Rollout uses it, which is not seen as something that runs pods: that overlay brings its own.
      overlays: [production, printed, staging]

# Images of the system are not public: the programs in stubs/ run in their place. None of the others is pulled either, so
# stubs answer on their ports where it has neither the program itself, as those of PostgreSQL, NATS and Prometheus, nor one
# that speaks the same protocol.
images:
  - name: nuvanta/kosmos-zeus
    runs: {stub: kosmos-zeus}
  - name: nuvanta/kosmos-athena
    runs: {stub: kosmos-agent}
  - name: nuvanta/kosmos-hermes
    runs: {stub: kosmos-agent}
  - name: nuvanta/kosmos-chronos
    runs: {stub: kosmos-agent}
  - name: dragonflydb/dragonfly
    runs: {listener: [6379]}
    nearest: redis-for-dragonfly
  - name: minio/minio
    runs: {listener: [9000]}
    program: minio
  - name: grafana/grafana
    runs: {listener: [3000]}
  - name: grafana/loki
    runs: {listener: [3100]}
  - name: jaegertracing/all-in-one
    runs: {listener: [16686]}
  - name: langfuse/langfuse
    runs: {listener: [3000]}
  - name: traefik
    runs: {listener: [443, 8082]}

security:
  # The document says nothing of users and privileges.
  - name: agent
    runAsNonRoot: false
    allowPrivilegeEscalation: true
    serviceAccount: kosmos-agent
    apiToken: true
    promise: account

volumes:
  - pvcs: [postgres-data, minio-data]
    namespace: kosmos-db
    boundToNode: true
    promise: storage.local
    overlays: [production, printed, canary]

# The document counts replicas of Zeus alone. Of everything else its diagram shows one, so one is what is held to here.
workloads:
  - name: zeus-orchestrator
    kind: Deployment
    namespace: kosmos-core
    labels: {app: zeus-orchestrator}
    # In canary it is a Rollout.
    overlays: [production, printed, staging]
    replicas: 3
    ports:
      - {name: http, port: 8000}
    security: agent
    service: zeus-orchestrator
    promise: zeus
  - name: athena-knowledge
    kind: Deployment
    namespace: kosmos-core
    labels: {app: athena-knowledge}
    ports:
      - {name: http, port: 8000}
    service: athena-knowledge
    promise: health
  - name: hermes
    kind: Deployment
    namespace: kosmos-core
    labels: {app: hermes}
    ports:
      - {name: http, port: 8000}
    promise: topology
  - name: chronos
    kind: Deployment
    namespace: kosmos-core
    labels: {app: chronos}
    ports:
      - {name: http, port: 8000}
    promise: topology
  - name: postgres
    kind: StatefulSet
    namespace: kosmos-db
    labels: {app: postgres}
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    promise: health
  - name: dragonfly
    kind: StatefulSet
    namespace: kosmos-db
    labels: {app: dragonfly}
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    promise: health
  - name: nats
    kind: StatefulSet
    namespace: kosmos-db
    labels: {app: nats}
    replicas: 1
    # The document has the path of the probe; both ports are those that NATS has everywhere.
    ports:
      - {name: client, port: 4222}
      - {name: monitor, port: 8222}
    promise: health
  - name: minio
    kind: StatefulSet
    namespace: kosmos-db
    labels: {app: minio}
    replicas: 1
    # MinIO's own: the isolation of its namespace covers every port.
    ports:
      - {name: api, port: 9000}
    promise: topology
  - name: prometheus
    kind: Deployment
    namespace: kosmos-observability
    labels: {app: prometheus}
    overlays: [production, printed, canary]
    ports:
      - {name: web, port: 9090}
    promise: topology
  - name: grafana
    kind: Deployment
    namespace: kosmos-observability
    labels: {app: grafana}
    overlays: [production, printed, canary]
    promise: topology
  - name: loki
    kind: Deployment
    namespace: kosmos-observability
    labels: {app: loki}
    overlays: [production, printed, canary]
    promise: topology
  - name: jaeger
    kind: Deployment
    namespace: kosmos-observability
    labels: {app: jaeger}
    overlays: [production, printed, canary]
    promise: topology
  - name: langfuse
    kind: Deployment
    namespace: kosmos-observability
    labels: {app: langfuse}
    overlays: [production, printed, canary]
    promise: topology
  - name: traefik
    kind: Deployment
    namespace: kosmos-ingress
    labels: {app: traefik}
    overlays: [production, printed, canary]
    ports:
      - {name: websecure, port: 443}
    promise: topology

network:
  promise: network
  restrictedIngress: [zeus-orchestrator, athena-knowledge, hermes, chronos, postgres, dragonfly, nats, minio]
  restrictedEgress: [postgres, dragonfly, nats, minio]
  # Every pod of these namespaces, whatever its labels.
  peers:
    - {name: any-agent, namespace: kosmos-core}
    - {name: any-database, namespace: kosmos-db}
    - {name: any-observer, namespace: kosmos-observability}
    - {name: any-edge, namespace: kosmos-ingress}
    - {name: labelled-client, namespace: elsewhere, labels: {db-access: "true"}}
  ingress:
    - from: [zeus-orchestrator, athena-knowledge, hermes, chronos, any-agent]
      to: [postgres, dragonfly, nats, minio]
      reference: Isolate Database Namespace, namespaces that are part of kosmos
    # Admitted at one end only: what lives there may reach nothing but DNS.
    - from: [postgres, dragonfly, nats, minio]
      to: [postgres, dragonfly, nats, minio]
      reference: Isolate Database Namespace, namespaces that are part of kosmos
    - from: [prometheus, grafana, loki, jaeger, langfuse, any-observer, traefik, any-edge]
      to: [postgres, dragonfly, nats, minio]
      reference: Isolate Database Namespace, namespaces that are part of kosmos
    - from: [prometheus]
      to: [zeus-orchestrator, athena-knowledge, hermes, chronos]
      ports: [8000]
      reference: Allow Prometheus Scraping
    - from: [traefik]
      to: [zeus-orchestrator]
      ports: [8000]
      reference: "Network Architecture; Traefik IngressRoute"
    - from: [anywhere]
      to: [prometheus, grafana, loki, jaeger, langfuse]
      reference: Namespace Purpose Matrix, allow from all
    - from: [anywhere]
      to: [traefik]
      ports: [443]
      reference: "Namespace Purpose Matrix, external access; Network Architecture"
  egress:
    - from: [postgres, dragonfly, nats, minio]
      to: [dns]
      ports: [53]
      protocols: [udp]
      reference: Isolate Database Namespace, egress
  open:
    - from: [zeus-orchestrator, athena-knowledge, hermes, chronos]
      to: [zeus-orchestrator, athena-knowledge, hermes, chronos]
      ports: [8000]
      reference: the policy admits Prometheus alone, and nothing says whether agents ask each other
    - from: [traefik]
      to: [athena-knowledge, hermes, chronos]
      ports: [8000]
      reference: the diagram has Traefik lead to kosmos-core, the only route leads to Zeus
    - from: [any-database]
      to: [prometheus, grafana, loki, jaeger, langfuse, traefik]
      reference: all may come, but what lives in kosmos-db may reach nothing but DNS
    - from: [labelled-client]
      to: [postgres, dragonfly, nats, minio]
      reference: the policy lists the label db-access and does not say where it counts; Kubernetes takes it for pods of kosmos-db

stores:
  - name: postgres
    kind: {postgres: {database: postgres, user: postgres}}
    workload: postgres
    port: 5432
    endpoints: ["postgres.kosmos-db.svc:5432"]
    password: {secret: postgres-credentials, key: password, inManifests: true}
  # Its manifests were written here and have no volume: the document does not say what it persists.
  - name: dragonfly
    kind: {redis: {appendOnly: false}}
    workload: dragonfly
    port: 6379
    endpoints: ["dragonfly.kosmos-db.svc:6379"]
    cli: [redis-cli]

# The document does not say how work gets from Zeus to the other agents. Here it is a table of PostgreSQL.
pipelines:
  - name: tasks
    workload: zeus-orchestrator
    workers: [athena-knowledge, hermes, chronos]
    submit: {post: "http://zeus-orchestrator.kosmos-core.svc:8000/api/v1/tasks", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://zeus-orchestrator.kosmos-core.svc:8000/api/v1/tasks/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    overlays: [production, staging]

# `maxUnavailable: 0`. Of drains and failures the document promises nothing.
endpoints:
  - name: zeus-orchestrator
    rollouts: {errorsAtMost: 0%, promise: rolling.update}
    overlays: [production, printed, staging]

# Assertions that fit no other table.
objects:
  # What the ServiceMonitor needs of the Service of each agent.
  - kind: Service
    namespace: kosmos-core
    has: {metadata: {labels: {app.kubernetes.io/part-of: kosmos}}, spec: {ports: [{name: metrics}]}}
    promise: monitoring
    overlays: [production, printed]
  - kind: StatefulSet
    name: nats
    namespace: kosmos-db
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /healthz, port: 8222}}}]}}}}
    promise: health.liveness
  - kind: Deployment
    namespace: kosmos-core
    lacks: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {scheme: HTTPS}}}]}}}}
    promise: health
  - kind: Deployment
    name: zeus-orchestrator
    namespace: kosmos-core
    has:
      spec:
        template:
          spec:
            containers:
              - env:
                  - {name: POSTGRES_HOST, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: host}}}
                  - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: password}}}
    promise: credentials
    overlays: [production, printed, staging]
  # In canary Zeus is a Rollout.
  - kind: Rollout
    name: zeus-orchestrator
    namespace: kosmos-core
    has:
      spec:
        template:
          spec:
            containers:
              - env:
                  - {name: POSTGRES_HOST, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: host}}}
                  - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: password}}}
    promise: credentials
    overlays: [canary]
  - kind: Rollout
    name: zeus-orchestrator
    namespace: kosmos-core
    has: {spec: {template: {spec: {serviceAccountName: kosmos-agent}}}}
    lacks: {spec: {template: {spec: {automountServiceAccountToken: false}}}}
    promise: account
    overlays: [canary]
  - kind: IngressRoute
    name: kosmos-api
    namespace: kosmos-ingress
    has: {spec: {routes: [{services: [{name: zeus-orchestrator, namespace: kosmos-core, port: 8000}]}]}}
    promise: edge
    overlays: [production, printed]
  - kind: RoleBinding
    namespace: kosmos-core
    has: {roleRef: {kind: Role, name: kosmos-agent-role}}
    promise: account.rights
  - kind: Deployment
    name: zeus-orchestrator
    namespace: kosmos-core
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /health, port: 8000}, initialDelaySeconds: 30}}]}}}}
    promise: health.liveness
    overlays: [production, printed, staging]
  - kind: Deployment
    name: zeus-orchestrator
    namespace: kosmos-core
    has:
      spec:
        template:
          spec:
            containers:
              - livenessProbe: {periodSeconds: 10}
                readinessProbe: {initialDelaySeconds: 5, periodSeconds: 5}
    promise: zeus
    overlays: [production, printed, staging]
  - kind: Deployment
    name: athena-knowledge
    namespace: kosmos-core
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /health, port: 8000}, initialDelaySeconds: 45}}]}}}}
    promise: health.liveness
  - kind: StatefulSet
    name: postgres
    namespace: kosmos-db
    has: {spec: {template: {spec: {containers: [{livenessProbe: {tcpSocket: {port: 5432}, initialDelaySeconds: 30}}]}}}}
    promise: health.liveness
  - kind: StatefulSet
    name: dragonfly
    namespace: kosmos-db
    has: {spec: {template: {spec: {containers: [{livenessProbe: {tcpSocket: {port: 6379}, initialDelaySeconds: 10}}]}}}}
    promise: health.liveness
  - kind: StatefulSet
    name: nats
    namespace: kosmos-db
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /healthz}, initialDelaySeconds: 10}}]}}}}
    promise: health.liveness
  # The document does not say who starts slowly: Athena has the longest delay of its table.
  - kind: Deployment
    name: athena-knowledge
    namespace: kosmos-core
    has: {spec: {template: {spec: {containers: [{startupProbe: {httpGet: {path: /health, port: 8000}, failureThreshold: 30, periodSeconds: 10}}]}}}}
    promise: health.startup
  # Every LimitRange counts, since any of them may supply the defaults. Without a default request, the limit takes its place.
  - kind: LimitRange
    namespace: kosmos-core
    has: {spec: {limits: [{type: Container, defaultRequest: {cpu: 100m, memory: 128Mi}, default: {cpu: 500m, memory: 512Mi}}]}}
    lacks: {spec: {limits: [{type: Container, defaultRequest: {cpu: null}}]}}
    promise: limits
  - kind: LimitRange
    name: kosmos-default-limits
    namespace: kosmos-core
    has: {spec: {limits: [{type: Container, max: {cpu: "2", memory: 4Gi}, min: {cpu: 50m, memory: 64Mi}}]}}
    promise: limits.bounds
  - kind: Role
    name: kosmos-agent-role
    namespace: kosmos-core
    exactly:
      rules:
        - {apiGroups: [""], resources: [configmaps, secrets], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [pods], verbs: [get, list]}
    promise: account.rights
  - kind: RoleBinding
    name: kosmos-agent-binding
    namespace: kosmos-core
    exactly:
      subjects: [{kind: ServiceAccount, name: kosmos-agent, namespace: kosmos-core}]
      roleRef: {kind: Role, name: kosmos-agent-role}
    promise: account.rights
  - kind: PersistentVolumeClaim
    name: postgres-data
    namespace: kosmos-db
    has: {spec: {storageClassName: local-path-retain, resources: {requests: {storage: 50Gi}}}}
    promise: storage
  - kind: PersistentVolumeClaim
    name: minio-data
    namespace: kosmos-db
    has: {spec: {storageClassName: local-path-retain, resources: {requests: {storage: 100Gi}}}}
    promise: storage
  - kind: StorageClass
    name: local-path-retain
    has: {reclaimPolicy: Retain}
    promise: storage
  - kind: IngressRoute
    name: kosmos-api
    namespace: kosmos-ingress
    has:
      spec:
        entryPoints: [websecure]
        routes:
          - match: Host(`api.kosmos.nuvanta-holding.com`)
            middlewares: [{name: rate-limit}, {name: cors-headers}]
        tls: {certResolver: letsencrypt}
    promise: edge
    overlays: [production, printed, canary]
  - kind: Middleware
    name: rate-limit
    namespace: kosmos-ingress
    has: {spec: {rateLimit: {average: 100, burst: 200}}}
    promise: edge
    overlays: [production, printed, canary]
  - kind: Middleware
    name: cors-headers
    namespace: kosmos-ingress
    exactly:
      spec:
        headers:
          accessControlAllowOriginList: ["https://kosmos.nuvanta-holding.com"]
          accessControlAllowMethods: [GET, POST, PUT, DELETE, OPTIONS]
    promise: edge
    overlays: [production, printed, canary]
  - kind: Deployment
    name: zeus-orchestrator
    namespace: kosmos-core
    has: {spec: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}}
    promise: rolling.update
    overlays: [production, printed, staging]
  - kind: Rollout
    name: zeus-orchestrator
    namespace: kosmos-core
    exactly:
      spec:
        strategy:
          canary:
            steps:
              - {setWeight: 10}
              - {pause: {duration: 5m}}
              - {setWeight: 30}
              - {pause: {duration: 5m}}
              - {setWeight: 50}
              - {pause: {duration: 10m}}
              - {setWeight: 100}
            # Without a traffic router, weights are approximated by replica counts: one pod of four gets 25 percent.
            trafficRouting: {traefik: {weightedTraefikServiceName: zeus-weighted}}
    inOrder: true
    promise: canary
    overlays: [canary]
  - kind: IngressRoute
    name: kosmos-api
    namespace: kosmos-ingress
    has: {spec: {routes: [{services: [{kind: TraefikService, name: zeus-weighted}]}]}}
    # A route to the plain Service would bypass the weights.
    lacks: {spec: {routes: [{services: [{name: zeus-orchestrator}]}]}}
    promise: canary
    overlays: [canary]
  - kind: Deployment
    namespace: kosmos-core
    has: {spec: {template: {spec: {serviceAccountName: kosmos-agent}}}}
    promise: account.rights
  - kind: StatefulSet
    name: minio
    namespace: kosmos-db
    has:
      spec:
        template:
          spec:
            containers: [{args: [/data], volumeMounts: [{name: data, mountPath: /data}]}]
            volumes: [{name: data, persistentVolumeClaim: {claimName: minio-data}}]
    promise: storage
  - kind: HorizontalPodAutoscaler
    name: zeus-hpa
    namespace: kosmos-core
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: zeus-orchestrator}
        minReplicas: 2
        maxReplicas: 10
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 70}}
          - resource: {name: memory, target: {averageUtilization: 80}}
    promise: scaling
    overlays: [production, printed]
  - kind: HorizontalPodAutoscaler
    name: zeus-hpa
    namespace: kosmos-core
    exactly:
      spec:
        scaleTargetRef: {name: zeus-orchestrator}
        behavior:
          scaleDown: {stabilizationWindowSeconds: 300, policies: [{type: Percent, value: 10, periodSeconds: 60}]}
          scaleUp: {stabilizationWindowSeconds: 0, policies: [{type: Percent, value: 100, periodSeconds: 15}]}
    promise: scaling.pace
    overlays: [production, printed]
  # The readiness probes and sizes of the workloads.
  - {kind: Deployment, name: zeus-orchestrator, namespace: kosmos-core, promise: zeus, overlays: [production, printed, staging],
     has: {spec: {template: {spec: {containers: [{name: zeus, readinessProbe: {httpGet: {port: 8000, path: /ready}},
       resources: {requests: {cpu: 200m, memory: 512Mi}, limits: {cpu: "1", memory: 2Gi}}}]}}}}}
  - {kind: Deployment, name: athena-knowledge, namespace: kosmos-core, promise: health,
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 8000, path: /ready}}}]}}}}}
  - {kind: StatefulSet, name: postgres, namespace: kosmos-db, promise: health,
     has: {spec: {template: {spec: {containers: [{readinessProbe: {tcpSocket: {port: 5432}}}]}}}}}
  - {kind: StatefulSet, name: dragonfly, namespace: kosmos-db, promise: health,
     has: {spec: {template: {spec: {containers: [{readinessProbe: {tcpSocket: {port: 6379}}}]}}}}}
  - {kind: StatefulSet, name: nats, namespace: kosmos-db, promise: health,
     has: {spec: {template: {spec: {containers: [{readinessProbe: {httpGet: {port: 8222, path: /healthz}}}]}}}}}
  - kind: ResourceQuota
    name: kosmos-core-quota
    namespace: kosmos-core
    has:
      spec:
        hard:
          requests.cpu: "6"
          requests.memory: 12Gi
          limits.cpu: "8"
          limits.memory: 16Gi
          pods: "50"
          services: "20"
          persistentvolumeclaims: "10"
    promise: quota.core
  # The table gives two values for each namespace; for kosmos-core they are the limits. The names were chosen here.
  - kind: ResourceQuota
    name: kosmos-db-quota
    namespace: kosmos-db
    has: {spec: {hard: {limits.cpu: "4", limits.memory: 12Gi}}}
    promise: quota.others
  - kind: ResourceQuota
    name: kosmos-observability-quota
    namespace: kosmos-observability
    has: {spec: {hard: {limits.cpu: "2", limits.memory: 4Gi}}}
    promise: quota.others
  - kind: ResourceQuota
    name: kosmos-ingress-quota
    namespace: kosmos-ingress
    has: {spec: {hard: {limits.cpu: "1", limits.memory: 2Gi}}}
    promise: quota.others

# Nodes depend on the installation: this only checks that everything fits on three of this size. The document gives no size for
# the node of staging.
nodes: {count: 3, cpu: "4", memory: 8G, storage: 100G, promise: nodes, overlays: [production, printed, canary]}

# Findings of FINDINGS.md.
expectedFailures:
  - promise: nodes
    check: deployment.conformance/volumes
    overlays: [production, printed, canary]
    reason: MinIO's PVC of 100Gi is larger than the disk of any node (finding 15)
    link: FINDINGS.md#finding-15
  - promise: scaling
    check: autoscaler.load/maximum-starts
    cause: quota
    overlays: [production, printed]
    reason: the quota of CPU has no room for ten Zeus (finding 8)
    link: FINDINGS.md#finding-8
  - promise: scaling
    check: deployment.conformance/quota-at-maximum
    subject: limits.cpu of kosmos-core-quota
    overlays: [production, printed]
    reason: the quota of CPU has no room for ten Zeus (finding 8)
    link: FINDINGS.md#finding-8
  - promise: scaling
    check: deployment.conformance/quota-at-maximum
    subject: limits.memory of kosmos-core-quota
    overlays: [production, printed]
    reason: the quota of memory has no room for ten Zeus (finding 8)
    link: FINDINGS.md#finding-8

monitoring:
  from: prometheus
  # One ServiceMonitor finds all agents by a label of their Services.
  targets:
    - {name: kosmos-agents, workload: zeus-orchestrator, portName: metrics, port: 8000, path: /metrics, interval: 30s}
    - {name: kosmos-agents, workload: athena-knowledge, portName: metrics, port: 8000, path: /metrics, interval: 30s}
    - {name: kosmos-agents, workload: hermes, portName: metrics, port: 8000, path: /metrics, interval: 30s}
    - {name: kosmos-agents, workload: chronos, portName: metrics, port: 8000, path: /metrics, interval: 30s}
  # The document has metrics, thresholds and severities; the names were chosen here.
  alerts:
    - {name: KosmosPodFailed, expression: 'kube_pod_status_phase{phase="Failed"} > 0', severity: critical, for: 5m}
    - {name: KosmosReplicasUnavailable, expression: kube_deployment_status_replicas_unavailable > 0, severity: warning, for: 10m}
    - {name: KosmosNodeMemoryLow, expression: node_memory_MemAvailable_bytes < 1 * 1024 ^ 3, severity: critical, for: 0s}
    - {name: KosmosNodeDiskLow, expression: node_filesystem_avail_bytes < 10 * 1024 ^ 3, severity: warning, for: 0s}
    - {name: KosmosContainerRestarts, expression: 'increase(kube_pod_container_status_restarts_total[1h]) > 5', severity: warning, for: 0s}
  promise: monitoring
  overlays: [production, printed]

steadyState:
  within: 3m

# The document sets no limit on the impact of a failure or a node drain.
objectives: {}

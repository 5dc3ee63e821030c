# yaml-language-server: $schema=../system.schema.json
# What Gorax's deployment guide promises, as data. Written from the guide's words and never from the manifests in deploy/, which
# are what is under test.
name: gorax
title: Gorax workflow automation
document: gorax.md
packagedPrograms: true

overlays:
  development:
    path: deploy/development
    rendered: rendered/development.yaml
  staging:
    path: deploy/staging
    rendered: rendered/staging.yaml
  production:
    path: deploy/production
    rendered: rendered/production.yaml
    default: true
  # Production with the guide's network policy to the letter: here its findings can be seen.
  printed:
    path: deploy/printed
    rendered: rendered/printed.yaml

promises:
  - id: development
    says: In development one API pod and one worker run with 128 to 256 Mi of memory and 100 to 250 m of CPU
    reference: gorax.md, Environments, Development
    overlays: [development]
  - id: staging
    says: In staging two API pods and two workers run with 192 to 384 Mi of memory and 200 to 400 m of CPU
    reference: gorax.md, Environments, Staging
    overlays: [staging]
  - id: production
    says: In production three API pods and three workers run
    reference: gorax.md, Environments, Production
    overlays: [production, printed]
  - id: memory
    says: In production API pods have 256 to 512 Mi of memory and workers 512 Mi to 1 Gi
    reference: gorax.md, Environments, Production
    overlays: [production]
  - id: zones
    says: Pods of production are spread over availability zones
    reference: gorax.md, Environments, Production
    builtInChecks: [kubernetes.spreads-pods]
    overlays: [production]
  - id: availability
    says: Two pods of each component stay available during disruptions of production
    reference: gorax.md, Environments, Production
    overlays: [production]
  - id: scaling.development
    says: Autoscalers of development are minimal, and scale down to one pod
    reference: gorax.md, Environments, Development
    overlays: [development]
  - id: scaling.staging
    says: Staging scales from 2 to 6 API pods and from 2 to 10 workers
    reference: gorax.md, Environments, Staging; Scaling, Horizontal Pod Autoscaler
    overlays: [staging]
  - id: scaling.production
    says: Production scales from 3 to 20 API pods and from 3 to 30 workers
    reference: gorax.md, Environments, Production; Scaling, Horizontal Pod Autoscaler
    overlays: [production]
  - id: ingress
    says: Each environment is reached over TLS at the two domains of its own, with CORS and a rate limit
    reference: gorax.md, Architecture Overview; Environments; Troubleshooting, Ingress Not Working
    overlays: [development, staging, production]
  - id: settings
    says: The ConfigMap has the listed settings, and the log level of its environment
    reference: gorax.md, Configuration, ConfigMap Settings; Environments
    enforcedBy: gorax/api
  - id: secrets
    says: Pods have the URL of the database, the JWT secret and the encryption key from a Secret
    reference: gorax.md, Configuration, Environment Variables; Quick Start, Create Secrets
    enforcedBy: gorax/api
  - id: workflows
    says: The API takes in workflows, and workers execute them
    reference: gorax.md, Architecture Overview
    enforcedBy: gorax/worker
    overlays: [development, staging, production]
  - id: liveness
    says: API and workers answer /health/live as long as they run
    reference: gorax.md, Monitoring and Observability, Health Checks
    enforcedBy: gorax/api
  - id: metrics
    says: API and workers have metrics for Prometheus at /metrics
    reference: gorax.md, Monitoring and Observability, Metrics
    enforcedBy: gorax/api
    overlays: [production]
  - id: network
    says: Only ingress and monitoring reach the API, which reaches PostgreSQL alone
    reference: gorax.md, Security, Network Policies; Monitoring and Observability, Metrics
    overlays: [production, printed]
  - id: pod-security
    says: The namespace of production enforces the restricted standard of pod security
    reference: gorax.md, Security, Pod Security Standards
    overlays: [production, printed]
  - id: rbac
    says: The pods' service account may read ConfigMaps and Secrets of its namespace and nothing else
    reference: gorax.md, Security, RBAC
    overlays: [production]
  - id: images
    says: Images have specific tags
    reference: gorax.md, Security, Image Security
    overlays: [production]
  - id: updates
    says: An update rolls out, and can be rolled back
    reference: gorax.md, Maintenance, Updates and Rollouts
    builtInChecks: [kubernetes.rolling-restart, kubernetes.rolls-back]
  - id: drain
    says: A node can be drained safely before its maintenance
    reference: gorax.md, Maintenance, Draining Nodes
    builtInChecks: [kubernetes.drains]
  - id: migrations
    says: A Job runs the migrations of the database
    reference: gorax.md, Maintenance, Database Migrations
    enforcedBy: gorax/api
    overlays: [production, printed]
  - id: troubleshooting.image
    says: Pods whose image is not found are in ImagePullBackOff
    reference: gorax.md, Troubleshooting, Pods Not Starting
    overlays: [production]
  - id: troubleshooting.start
    says: Pods whose application fails to start are in CrashLoopBackOff
    reference: gorax.md, Troubleshooting, Pods Not Starting
    overlays: [production]
  - id: troubleshooting.pending
    says: Pods for which no node has enough resources are Pending
    reference: gorax.md, Troubleshooting, Pods Not Starting
    overlays: [production]
  - id: troubleshooting.database
    says: The URL in the Secret decides whether the database takes connections
    reference: gorax.md, Troubleshooting, Database Connection Issues
    overlays: [production]
  - id: troubleshooting.memory
    says: Pods that exceed their memory limit recover with more resources
    reference: gorax.md, Troubleshooting, High Memory/CPU Usage
    overlays: [production]
  - id: troubleshooting.cpu
    says: The metrics of pods show a worker that uses more CPU than it requests
    reference: gorax.md, Troubleshooting, High Memory/CPU Usage
    overlays: [production]
  - id: troubleshooting.ingress
    says: The Ingress is the first thing to look at where requests do not arrive
    reference: gorax.md, Troubleshooting, Ingress Not Working
    overlays: [production]
  - id: troubleshooting.workers
    says: Workflows wait where there are no workers
    reference: gorax.md, Troubleshooting, Workers Not Processing Workflows
    overlays: [production]

prerequisites:
  namespaces: [gorax-dev, gorax-staging, gorax-prod]
  promise: secrets
  crds:
    - path: crds/prometheus-operator.yaml
      from: Prometheus Operator
  # In place of cert-manager.
  authorities:
    - name: public
      commonName: Gorax Test CA
  certificates:
    - secret: dev-gorax-tls
      namespace: gorax-dev
      authority: public
      commonName: api.dev.gorax.io
      dnsNames: [api.dev.gorax.io, webhooks.dev.gorax.io]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [development]
    - secret: staging-gorax-tls
      namespace: gorax-staging
      authority: public
      commonName: api.staging.gorax.io
      dnsNames: [api.staging.gorax.io, webhooks.staging.gorax.io]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [staging]
    - secret: prod-gorax-tls
      namespace: gorax-prod
      authority: public
      commonName: api.gorax.io
      dnsNames: [api.gorax.io, webhooks.gorax.io]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [production, printed]
  # The encryption key has 32 bytes: 16 random ones are 32 hexadecimal digits.
  secrets:
    - name: dev-gorax-secrets
      namespace: gorax-dev
      values:
        database-url: {literal: "postgresql://gorax:only-for-tests@postgres:5432/gorax?sslmode=disable"}
        jwt-secret: {random-hex: 32}
        encryption-key: {random-hex: 16}
      overlays: [development]
    - name: staging-gorax-secrets
      namespace: gorax-staging
      values:
        database-url: {literal: "postgresql://gorax:only-for-tests@postgres:5432/gorax?sslmode=disable"}
        jwt-secret: {random-hex: 32}
        encryption-key: {random-hex: 16}
      overlays: [staging]
    - name: prod-gorax-secrets
      namespace: gorax-prod
      values:
        database-url: {literal: "postgresql://gorax:only-for-tests@postgres:5432/gorax?sslmode=disable"}
        jwt-secret: {random-hex: 32}
        encryption-key: {random-hex: 16}
      overlays: [production, printed]

# The images are not public, so the programs in stubs/ run in their place. The Job runs Gauntlet's own migration steps.
images:
  - name: gorax/api
    runs: {stub: gorax-api}
    jobs: {migrate: DATABASE_URL}
  - name: gorax/worker
    runs: {stub: gorax-worker}

security:
  - name: restricted
    runAsNonRoot: true
    seccomp: RuntimeDefault
    dropCapabilities: [ALL]
    # The guide gives the account a Role, which is useless without a token.
    apiToken: true
    promise: pod-security

# Ranges of memory and CPU are read as request and limit. The guide names one port of the workers, so their health is probed
# there.
workloads:
  - name: dev-gorax-api
    kind: Deployment
    namespace: gorax-dev
    labels: {app: gorax, component: api}
    overlays: [development]
    container: api
    replicas: 1
    ports:
      - {name: http, port: 8080}
    service: dev-gorax-api
    promise: development
  - name: dev-gorax-worker
    kind: Deployment
    namespace: gorax-dev
    labels: {app: gorax, component: worker}
    overlays: [development]
    container: worker
    replicas: 1
    ports:
      - {name: metrics, port: 8081}
    promise: development
  - name: staging-gorax-api
    kind: Deployment
    namespace: gorax-staging
    labels: {app: gorax, component: api}
    overlays: [staging]
    container: api
    replicas: 2
    ports:
      - {name: http, port: 8080}
    service: staging-gorax-api
    promise: staging
  - name: staging-gorax-worker
    kind: Deployment
    namespace: gorax-staging
    labels: {app: gorax, component: worker}
    overlays: [staging]
    container: worker
    replicas: 2
    ports:
      - {name: metrics, port: 8081}
    promise: staging
  - name: prod-gorax-api
    kind: Deployment
    namespace: gorax-prod
    labels: {app: gorax, component: api}
    overlays: [production, printed]
    container: api
    replicas: 3
    ports:
      - {name: http, port: 8080}
    security: restricted
    service: prod-gorax-api
    promise: production
  - name: prod-gorax-worker
    kind: Deployment
    namespace: gorax-prod
    labels: {app: gorax, component: worker}
    overlays: [production, printed]
    container: worker
    replicas: 3
    ports:
      - {name: metrics, port: 8081}
    security: restricted
    promise: production
  - name: gorax-migration
    kind: Job
    namespace: gorax-prod
    labels: {app: gorax, component: migration}
    overlays: [production, printed]
    replicas: 1
    promise: migrations
  # The database is external: it must exist, but nothing is promised about it.
  - name: postgres
    kind: StatefulSet
    namespace: gorax-dev
    labels: {app: postgres}
    overlays: [development]
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: postgres
  - name: postgres
    kind: StatefulSet
    namespace: gorax-staging
    labels: {app: postgres}
    overlays: [staging]
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: postgres
  - name: postgres
    kind: StatefulSet
    namespace: gorax-prod
    labels: {app: postgres}
    overlays: [production, printed]
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: postgres

# The guide does not limit "disruptions" to evictions, and it spreads the pods over zones.
quorums:
  - workload: prod-gorax-api
    minReady: 2
    duringRollouts: true
    afterZoneLoss: true
    because: two pods stay available
    promise: availability
    overlays: [production]
  - workload: prod-gorax-worker
    minReady: 2
    duringRollouts: true
    afterZoneLoss: true
    because: two pods stay available
    promise: availability
    overlays: [production]

network:
  promise: network
  overlays: [production, printed]
  restrictedIngress: [prod-gorax-api]
  restrictedEgress: [prod-gorax-api]
  peers:
    - {name: ingress-nginx, namespace: ingress-nginx}
    # The guide does not say where Prometheus runs.
    - {name: prometheus, namespace: monitoring}
  ingress:
    - from: [ingress-nginx]
      to: [prod-gorax-api]
      ports: [8080]
      reference: "Security, Network Policies: ingress"
    - from: [prometheus]
      to: [prod-gorax-api]
      ports: [8080]
      reference: "Monitoring and Observability, Metrics: the API is scraped"
  egress:
    - from: [prod-gorax-api]
      to: [postgres]
      ports: [5432]
      reference: "Security, Network Policies: egress to PostgreSQL"
    - from: [prod-gorax-api]
      to: [dns]
      ports: [53]
      protocols: [udp]
      reference: "Quick Start, Create Secrets: the URL of the database has a name that must be resolved"
  open:
    - from: [prod-gorax-api]
      to: [dns]
      ports: [53]
      protocols: [tcp]
      reference: names must be resolved; whether over TCP too is not specified

# Clients of Gauntlet write to the database that stands for the guide's.
stores:
  - name: postgres
    kind: {postgres: {database: gorax, user: gorax}}
    workload: postgres
    port: 5432
    endpoints: ["postgres.gorax-dev.svc:5432"]
    password: {secret: postgres, key: POSTGRES_PASSWORD, inManifests: true}
    overlays: [development]
  - name: postgres
    kind: {postgres: {database: gorax, user: gorax}}
    workload: postgres
    port: 5432
    endpoints: ["postgres.gorax-staging.svc:5432"]
    password: {secret: postgres, key: POSTGRES_PASSWORD, inManifests: true}
    overlays: [staging]
  - name: postgres
    kind: {postgres: {database: gorax, user: gorax}}
    workload: postgres
    port: 5432
    endpoints: ["postgres.gorax-prod.svc:5432"]
    password: {secret: postgres, key: POSTGRES_PASSWORD, inManifests: true}
    overlays: [production, printed]

# The guide has no paths of the API: these are the stub's. In staging, workflows are started by webhooks.
pipelines:
  - name: workflows
    workload: dev-gorax-api
    workers: [dev-gorax-worker]
    submit: {post: "http://dev-gorax-api.gorax-dev.svc/api/v1/executions", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://dev-gorax-api.gorax-dev.svc/api/v1/executions/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    promise: workflows
    overlays: [development]
  - name: workflows
    workload: staging-gorax-api
    workers: [staging-gorax-worker]
    submit: {post: "http://staging-gorax-api.gorax-staging.svc/webhooks", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://staging-gorax-api.gorax-staging.svc/api/v1/executions/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    promise: workflows
    overlays: [staging]
  - name: workflows
    workload: prod-gorax-api
    workers: [prod-gorax-worker]
    submit: {post: "http://prod-gorax-api.gorax-prod.svc/api/v1/executions", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://prod-gorax-api.gorax-prod.svc/api/v1/executions/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    promise: workflows
    overlays: [production]

# Assertions that fit no other table.
objects:
  # "Disabled/minimal HPA". The guide names no maximum.
  - kind: HorizontalPodAutoscaler
    namespace: gorax-dev
    ifSet: {spec: {minReplicas: 1}}
    promise: scaling.development
    overlays: [development]
  # The maxima of staging and production are not minimal.
  - {kind: HorizontalPodAutoscaler, namespace: gorax-dev, lacks: {spec: {maxReplicas: 6}}, promise: scaling.development, overlays: [development]}
  - {kind: HorizontalPodAutoscaler, namespace: gorax-dev, lacks: {spec: {maxReplicas: 10}}, promise: scaling.development, overlays: [development]}
  - {kind: HorizontalPodAutoscaler, namespace: gorax-dev, lacks: {spec: {maxReplicas: 20}}, promise: scaling.development, overlays: [development]}
  - {kind: HorizontalPodAutoscaler, namespace: gorax-dev, lacks: {spec: {maxReplicas: 30}}, promise: scaling.development, overlays: [development]}
  # The guide names neither its autoscalers nor its PDBs. Those of other names are found by their workloads.
  - kind: HorizontalPodAutoscaler
    name: staging-gorax-api-hpa
    namespace: gorax-staging
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: staging-gorax-api}
        minReplicas: 2
        maxReplicas: 6
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 70}}
          - resource: {name: memory, target: {averageUtilization: 80}}
    promise: scaling.staging
    overlays: [staging]
  - kind: HorizontalPodAutoscaler
    name: staging-gorax-worker-hpa
    namespace: gorax-staging
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: staging-gorax-worker}
        minReplicas: 2
        maxReplicas: 10
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 75}}
          - resource: {name: memory, target: {averageUtilization: 85}}
    promise: scaling.staging
    overlays: [staging]
  - kind: HorizontalPodAutoscaler
    name: prod-gorax-api-hpa
    namespace: gorax-prod
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: prod-gorax-api}
        minReplicas: 3
        maxReplicas: 20
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 70}}
          - resource: {name: memory, target: {averageUtilization: 80}}
    promise: scaling.production
    overlays: [production]
  - kind: HorizontalPodAutoscaler
    name: prod-gorax-worker-hpa
    namespace: gorax-prod
    has:
      spec:
        scaleTargetRef: {kind: Deployment, name: prod-gorax-worker}
        minReplicas: 3
        maxReplicas: 30
        metrics:
          - resource: {name: cpu, target: {averageUtilization: 75}}
          - resource: {name: memory, target: {averageUtilization: 85}}
    promise: scaling.production
    overlays: [production]
  - kind: PodDisruptionBudget
    name: prod-gorax-api-pdb
    namespace: gorax-prod
    has: {spec: {minAvailable: 2, selector: {matchLabels: {app: gorax, component: api}}}}
    promise: availability
    overlays: [production]
  - kind: PodDisruptionBudget
    name: prod-gorax-worker-pdb
    namespace: gorax-prod
    has: {spec: {minAvailable: 2, selector: {matchLabels: {app: gorax, component: worker}}}}
    promise: availability
    overlays: [production]
  - kind: Ingress
    name: prod-gorax-ingress
    namespace: gorax-prod
    has: {spec: {tls: [{hosts: [api.gorax.io, webhooks.gorax.io], secretName: prod-gorax-tls}]}}
    promise: ingress
    overlays: [production]
  # The guide's Job names the Secret without the prefix that it has in Quick Start (finding 1).
  - kind: Job
    name: gorax-migration
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers:
              - command: [/app/migrate]
                env:
                  - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: prod-gorax-secrets, key: database-url}}}
    promise: migrations
    overlays: [production]
  - kind: Deployment
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers:
              - env:
                  - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: prod-gorax-secrets, key: database-url}}}
                  - {name: JWT_SECRET, valueFrom: {secretKeyRef: {name: prod-gorax-secrets, key: jwt-secret}}}
                  - {name: ENCRYPTION_KEY, valueFrom: {secretKeyRef: {name: prod-gorax-secrets, key: encryption-key}}}
    promise: secrets
    overlays: [production]
  - kind: Deployment
    namespace: gorax-dev
    has:
      spec:
        template:
          spec:
            containers:
              - env:
                  - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: dev-gorax-secrets, key: database-url}}}
                  - {name: JWT_SECRET, valueFrom: {secretKeyRef: {name: dev-gorax-secrets, key: jwt-secret}}}
                  - {name: ENCRYPTION_KEY, valueFrom: {secretKeyRef: {name: dev-gorax-secrets, key: encryption-key}}}
    promise: secrets
    overlays: [development]
  - kind: Deployment
    namespace: gorax-staging
    has:
      spec:
        template:
          spec:
            containers:
              - env:
                  - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: staging-gorax-secrets, key: database-url}}}
                  - {name: JWT_SECRET, valueFrom: {secretKeyRef: {name: staging-gorax-secrets, key: jwt-secret}}}
                  - {name: ENCRYPTION_KEY, valueFrom: {secretKeyRef: {name: staging-gorax-secrets, key: encryption-key}}}
    promise: secrets
    overlays: [staging]
  - kind: Deployment
    has:
      spec:
        template:
          spec:
            volumes: [{name: config, configMap: {name: "*-gorax-config"}}]
            containers: [{volumeMounts: [{name: config}]}]
    promise: settings
  - kind: Deployment
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /health/live}}}]}}}}
    promise: liveness
    overlays: [development, staging, printed]
  - kind: Deployment
    namespace: gorax-prod
    has: {spec: {template: {spec: {serviceAccountName: prod-gorax}}}}
    promise: rbac
    overlays: [production]
  - kind: Deployment
    namespace: gorax-prod
    has: {spec: {template: {spec: {containers: [{image: "gorax/*:v*.*.*"}]}}}}
    promise: images
    overlays: [production]
  - kind: Namespace
    name: gorax-prod
    has: {metadata: {labels: {pod-security.kubernetes.io/audit: restricted, pod-security.kubernetes.io/warn: restricted}}}
    promise: pod-security
    overlays: [production]
  - kind: Deployment
    namespace: gorax-prod
    lacks: {spec: {paused: true}}
    promise: production
    overlays: [production]
  - kind: ConfigMap
    name: dev-gorax-config
    namespace: gorax-dev
    has:
      data:
        log-level: debug
        worker-concurrency: "10"
        max-workflow-execution-time: "3600"
        workflow-timeout: "300"
        cors-allowed-origins: "http*"
        feature-webhook-replay: "true"
        db-max-open-conns: "25"
    promise: settings
    overlays: [development]
  - kind: ConfigMap
    name: staging-gorax-config
    namespace: gorax-staging
    has:
      data:
        log-level: info
        worker-concurrency: "10"
        max-workflow-execution-time: "3600"
        workflow-timeout: "300"
        cors-allowed-origins: "http*"
        feature-webhook-replay: "true"
        db-max-open-conns: "25"
    promise: settings
    overlays: [staging]
  - kind: ConfigMap
    name: prod-gorax-config
    namespace: gorax-prod
    has:
      data:
        log-level: warn
        worker-concurrency: "10"
        max-workflow-execution-time: "3600"
        workflow-timeout: "300"
        cors-allowed-origins: "http*"
        feature-webhook-replay: "true"
        db-max-open-conns: "25"
    promise: settings
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-api
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: api, resources: {requests: {memory: 256Mi}, limits: {memory: 512Mi}}}]
    promise: memory
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-api
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            topologySpreadConstraints:
              - topologyKey: topology.kubernetes.io/zone
                labelSelector: {matchLabels: {app: gorax, component: api}}
    promise: zones
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-api
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: api, livenessProbe: {httpGet: {path: /health/live, port: 8080}}}]
    promise: liveness
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-api
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: api, image: "gorax/api:v*"}]
    promise: images
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-worker
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: worker, resources: {requests: {memory: 512Mi}, limits: {memory: 1Gi}}}]
    promise: memory
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-worker
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            topologySpreadConstraints:
              - topologyKey: topology.kubernetes.io/zone
                labelSelector: {matchLabels: {app: gorax, component: worker}}
    promise: zones
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-worker
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: worker, livenessProbe: {httpGet: {path: /health/live, port: 8081}}}]
    promise: liveness
    overlays: [production]
  - kind: Deployment
    name: prod-gorax-worker
    namespace: gorax-prod
    has:
      spec:
        template:
          spec:
            containers: [{name: worker, image: "gorax/worker:v*"}]
    promise: images
    overlays: [production]
  - kind: Namespace
    name: gorax-prod
    has: {metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}}
    promise: pod-security
    overlays: [production]
  - kind: Role
    name: gorax-role
    namespace: gorax-prod
    exactly:
      rules: [{apiGroups: [""], resources: [configmaps, secrets], verbs: [get, list]}]
    promise: rbac
    overlays: [production]
  - kind: RoleBinding
    name: gorax-rolebinding
    namespace: gorax-prod
    exactly:
      subjects: [{kind: ServiceAccount, name: prod-gorax}]
      roleRef: {kind: Role, name: gorax-role}
    promise: rbac
    overlays: [production]
  # The readiness probes and sizes of the workloads.
  - {kind: Deployment, name: dev-gorax-api, namespace: gorax-dev, promise: development, overlays: [development],
     has: {spec: {template: {spec: {containers: [{name: api, readinessProbe: {httpGet: {port: 8080, path: /health/ready}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 250m, memory: 256Mi}}}]}}}}}
  - {kind: Deployment, name: dev-gorax-worker, namespace: gorax-dev, promise: development, overlays: [development],
     has: {spec: {template: {spec: {containers: [{name: worker, readinessProbe: {httpGet: {port: 8081, path: /health/ready}},
       resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: 250m, memory: 256Mi}}}]}}}}}
  - {kind: Deployment, name: staging-gorax-api, namespace: gorax-staging, promise: staging, overlays: [staging],
     has: {spec: {template: {spec: {containers: [{name: api, readinessProbe: {httpGet: {port: 8080, path: /health/ready}},
       resources: {requests: {cpu: 200m, memory: 192Mi}, limits: {cpu: 400m, memory: 384Mi}}}]}}}}}
  - {kind: Deployment, name: staging-gorax-worker, namespace: gorax-staging, promise: staging, overlays: [staging],
     has: {spec: {template: {spec: {containers: [{name: worker, readinessProbe: {httpGet: {port: 8081, path: /health/ready}},
       resources: {requests: {cpu: 200m, memory: 192Mi}, limits: {cpu: 400m, memory: 384Mi}}}]}}}}}
  - {kind: Deployment, name: prod-gorax-api, namespace: gorax-prod, promise: production, overlays: [production, printed],
     has: {spec: {template: {spec: {containers: [{name: api, readinessProbe: {httpGet: {port: 8080, path: /health/ready}}}]}}}}}
  - {kind: Deployment, name: prod-gorax-worker, namespace: gorax-prod, promise: production, overlays: [production, printed],
     has: {spec: {template: {spec: {containers: [{name: worker, readinessProbe: {httpGet: {port: 8081, path: /health/ready}}}]}}}}}

# A domain of its own for the API and one for webhooks, both of which the API service takes in. The overview has CORS, and a
# rate limit without a value. The guide's settings list allowed origins, so the ingress must not allow all (finding 26).
ingresses:
  - name: dev-gorax-ingress
    host: api.dev.gorax.io
    tls: dev-gorax-tls
    routes:
      - {path: /, workload: dev-gorax-api, port: 8080}
    annotations: &cors-and-rate-limit
      nginx.ingress.kubernetes.io/enable-cors: "true"
      nginx.ingress.kubernetes.io/cors-allow-origin: "http*"
      nginx.ingress.kubernetes.io/limit-rps: "*"
    promise: ingress
    overlays: [development]
  - name: dev-gorax-ingress
    host: webhooks.dev.gorax.io
    tls: dev-gorax-tls
    routes:
      - {path: /, workload: dev-gorax-api, port: 8080}
    annotations: *cors-and-rate-limit
    promise: ingress
    overlays: [development]
  - name: staging-gorax-ingress
    host: api.staging.gorax.io
    tls: staging-gorax-tls
    routes:
      - {path: /, workload: staging-gorax-api, port: 8080}
    annotations: *cors-and-rate-limit
    promise: ingress
    overlays: [staging]
  - name: staging-gorax-ingress
    host: webhooks.staging.gorax.io
    tls: staging-gorax-tls
    routes:
      - {path: /, workload: staging-gorax-api, port: 8080}
    annotations: *cors-and-rate-limit
    promise: ingress
    overlays: [staging]
  - name: prod-gorax-ingress
    host: api.gorax.io
    tls: prod-gorax-tls
    routes:
      - {path: /, workload: prod-gorax-api, port: 8080}
    annotations: *cors-and-rate-limit
    promise: ingress
    overlays: [production]
  - name: prod-gorax-ingress
    host: webhooks.gorax.io
    tls: prod-gorax-tls
    routes:
      - {path: /, workload: prod-gorax-api, port: 8080}
    annotations: *cors-and-rate-limit
    promise: ingress
    overlays: [production]

monitoring:
  from: prometheus
  targets:
    - {name: gorax-api, workload: prod-gorax-api, portName: http, port: 8080, path: /metrics}
    # The guide has no monitor for them (finding 14).
    - {name: gorax-worker, foundBy: workload, workload: prod-gorax-worker, portName: metrics, port: 8081, path: /metrics}
  promise: metrics
  overlays: [production]

expectedFailures:
  - promise: scaling.production
    check: connection-pools/step-passes
    subject: run sh -c sh connection-pools/open.sh $(sh connection-pools/needed.sh prod)
    overlays: [production]
    reason: pools of 50 pods have 1250 connections, and more during a rollout, where PostgreSQL takes 100 (finding 11)
    link: FINDINGS.md#finding-11
  - promise: scaling.staging
    check: connection-pools/step-passes
    subject: run sh -c sh connection-pools/open.sh $(sh connection-pools/needed.sh staging)
    overlays: [staging]
    reason: pools of 16 pods have 400 connections, and more during a rollout, where PostgreSQL takes 100 (finding 11)
    link: FINDINGS.md#finding-11

steadyState:
  within: 5m
  completedJobs: [gorax-migration]

# The guide has no time limit for a node drain.
objectives:
  drain:
    within: 5m
    unavailableAtMost: []
    plainLossPercent: 0
    promise: drain

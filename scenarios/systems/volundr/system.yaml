# yaml-language-server: $schema=../system.schema.json
# What Volundr's production checklist promises, as data. Every item of it is a promise here. Settings are only checked for
# presence: only the real images can show whether they take effect.
name: volundr
title: Volundr
document: volundr.md
packagedPrograms: true

overlays:
  required:
    path: deploy/required
    rendered: rendered/required.yaml
  production:
    path: deploy/production
    rendered: rendered/production.yaml
    default: true
  alternatives:
    path: deploy/alternatives
    rendered: rendered/alternatives.yaml
  # Every line of the checklist is checked here, and those that are not met are under `expectedFailures`.
  development:
    path: deploy/development
    rendered: rendered/development.yaml
    remark: >-
      this is an installation for development: every line of the checklist that it does not meet is reported as an expected failure

# In the order of the checklist's groups.
promises:
  # What the lines about Secrets have in common. Each of them also has a promise of its own.
  - id: secrets
    says: Every listed Secret is used, and no manifest has a password, key or token in plain text
    reference: volundr.md, Required; Security
  - id: secrets.database
    says: The user name and the password for the database come from the Secret volundr-db
    reference: volundr.md, Required
  - id: secrets.anthropic
    says: The key for Anthropic's API comes from the Secret volundr-anthropic-api
    reference: volundr.md, Required
  - id: ingress.tls
    says: The ingress terminates TLS
    reference: volundr.md, Required
  - id: database.external
    says: An external PostgreSQL can be reached from the cluster
    reference: volundr.md, Required
  - id: database.migrations
    says: An init container applies the migrations of the database
    reference: volundr.md, Required
    enforcedBy: volundr-migrations
  - id: identity
    says: EnvoyHeaderIdentityAdapter identifies users
    reference: volundr.md, Required
    enforcedBy: volundr-api
  - id: authorization
    says: SimpleRoleAuthorizationAdapter or CerbosAuthorizationAdapter authorizes users
    reference: volundr.md, Required
    enforcedBy: volundr-api
  - id: storage.shared
    says: Several nodes can write to the volumes of sessions and homes
    reference: volundr.md, Required
  - id: security.pods
    says: Pods run as non-root users, without capabilities and with a read-only root
    reference: volundr.md, Security
    overlays: [production, alternatives, development]
  - id: security.root
    says: Containers have a read-only root
    reference: volundr.md, Security
    overlays: [production, alternatives, development]
  - id: secrets.git
    says: Tokens for Git come from a Secret
    reference: volundr.md, Security
    overlays: [production, alternatives, development]
  - id: tokens.api
    says: An Envoy beside the API rejects requests without a valid token
    reference: volundr.md, Security
    enforcedBy: envoyproxy/envoy
    overlays: [production, alternatives, development]
  - id: tokens.sessions
    says: A policy at the gateway rejects requests to a session without a valid token
    reference: volundr.md, Security
    enforcedBy: Envoy Gateway
    overlays: [production, alternatives, development]
  - id: credentials
    says: Credentials are kept in Vault or Infisical, and not in memory
    reference: volundr.md, Security
    enforcedBy: volundr-api
    overlays: [production, alternatives, development]
  - id: injection
    says: A CSI driver brings secrets into sessions, and not memory
    reference: volundr.md, Security
    enforcedBy: volundr-api
    overlays: [production, alternatives, development]
  - id: cors
    says: Only pages of the own domain may use the API
    reference: volundr.md, Security
    enforcedBy: volundr-api
    overlays: [production, alternatives, development]
  - id: resources
    says: API and sessions have requests and limits
    reference: volundr.md, Recommended
    overlays: [production, alternatives, development]
  - id: scaling
    says: The stateless API scales horizontally, between a minimum and a maximum number of replicas
    reference: volundr.md, Recommended; Scaling
    overlays: [production, alternatives, development]
  - id: availability
    says: The API has a PDB, and stays available during drains and rollouts
    reference: volundr.md, Recommended
    overlays: [production, alternatives, development]
  - id: network
    says: Policies restrict traffic between pods to what the deployment needs
    reference: volundr.md, Recommended
    overlays: [production, alternatives, development]
  - id: database.connections
    says: The pools of all replicas together need no more connections than PostgreSQL has
    reference: volundr.md, Recommended; Scaling
    overlays: [production, alternatives, development]
  - id: pvcs.isolated
    says: A Kyverno policy keeps sessions from mounting each other's volumes
    reference: volundr.md, Recommended
    enforcedBy: Kyverno
    overlays: [production, alternatives, development]
  - id: logs
    says: Logs are JSON
    reference: volundr.md, Recommended
    enforcedBy: volundr-api
    overlays: [production, alternatives, development]
  - id: api
    says: The API's probes use /health
    reference: volundr.md, Monitoring
  - id: endpoints
    says: The API streams states of sessions, and reports the health of its event pipeline
    reference: volundr.md, Monitoring
    enforcedBy: volundr-api
  - id: telemetry
    says: With a collector, there are traces and metrics of OpenTelemetry
    reference: volundr.md, Monitoring
    enforcedBy: volundr-api
    overlays: [alternatives]
  - id: sessions
    says: Each session has one Skuld broker
    reference: volundr.md, Scaling
  - id: events.instance
    says: Each replica streams its own events to the clients that are connected to it
    reference: volundr.md, Scaling
    enforcedBy: volundr-api
    overlays: [production]
  - id: events.sticky
    says: With several replicas, sticky sessions keep a client at the replica that streams to it
    reference: volundr.md, Scaling
    overlays: [production]
  - id: events.shared
    says: With a pub/sub layer, every replica streams every event
    reference: volundr.md, Scaling
    enforcedBy: volundr-api
    overlays: [alternatives]

# The keys of the Secrets are not from the checklist.
prerequisites:
  namespaces: [volundr]
  promise: secrets
  crds:
    - path: crds/gateway.yaml
      from: the Gateway API
    - path: crds/envoy-gateway.yaml
      from: Envoy Gateway
    - path: crds/kyverno.yaml
      from: Kyverno
  authorities:
    - name: public
      commonName: Volundr Test CA
  certificates:
    - secret: volundr-tls
      namespace: volundr
      authority: public
      commonName: volundr.example.com
      dnsNames: [volundr.example.com, sessions.example.com]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [required, production, alternatives]
  secrets:
    - name: volundr-db
      namespace: volundr
      values:
        username: {literal: volundr}
        password: {random-hex: 24}
    - name: volundr-anthropic-api
      namespace: volundr
      values:
        api-key: {random-hex: 32}
    - name: volundr-git
      namespace: volundr
      values:
        github-token: {random-hex: 20}
      overlays: [production, alternatives]

# The system's own images are not public: the programs in stubs/ run in their place. Of the others only Envoy has to do its work.
images:
  - name: volundr-api
    runs: {stub: volundr-api}
  - name: volundr-migrations
    runs: {listener: []}
    jobs: {migrate: DATABASE_URL}
  - name: volundr-skuld
    runs: {stub: volundr-skuld}
  - name: envoyproxy/envoy
    program: envoy
    runs: {listener: [8000]}
  - name: cerbos/cerbos
    runs: {listener: [3592, 3593]}

# The checklist does not mention privilege escalation, so it is not checked. Nor does it mention Kubernetes API tokens, which
# are always checked: the API, which creates sessions, has one; the others have none.
security:
  # The checklist says nothing of privilege escalation and of API tokens.
  - name: pods
    runAsNonRoot: true
    readOnlyRoot: true
    dropCapabilities: [ALL]
    allowPrivilegeEscalation: true
    apiToken: true
    promise: security.pods

# The issuer and the audience were chosen here.
tokens:
  - name: user
    workload: volundr
    issuer: https://login.example.com
    audience: volundr
    keys: https://login.example.com/keys
    overlays: [production, alternatives]

# Names, ports and replicas are not from the checklist: scenarios need them to find the pods and to know the steady state.
workloads:
  - name: volundr
    kind: Deployment
    namespace: volundr
    labels: {app: volundr}
    overlays: [required]
    replicas: 1
    ports:
      - {name: http, port: 8080}
    service: volundr
    promise: api
  - name: volundr
    kind: Deployment
    namespace: volundr
    labels: {app: volundr}
    overlays: [production, alternatives]
    container: volundr
    replicas: 2
    ports:
      - {name: http, port: 8080}
      - {name: envoy, port: 8000}
    security: pods
    service: volundr
    promise: api
  - name: volundr
    kind: Deployment
    namespace: volundr
    labels: {app: volundr}
    overlays: [development]
    replicas: 1
    ports:
      - {name: http, port: 8080}
    security: pods
    service: volundr
    promise: api
  - name: session-a
    kind: Deployment
    namespace: volundr
    labels: {app: session, session: a}
    overlays: [required]
    replicas: 1
    ports:
      - {name: broker, port: 8081}
    service: session-a
    promise: sessions
  - name: session-a
    kind: Deployment
    namespace: volundr
    labels: {app: session, session: a}
    overlays: [production, alternatives, development]
    replicas: 1
    ports:
      - {name: broker, port: 8081}
    security: pods
    service: session-a
    promise: sessions
  - name: session-b
    kind: Deployment
    namespace: volundr
    labels: {app: session, session: b}
    overlays: [required]
    replicas: 1
    ports:
      - {name: broker, port: 8081}
    service: session-b
    promise: sessions
  - name: session-b
    kind: Deployment
    namespace: volundr
    labels: {app: session, session: b}
    overlays: [production, alternatives, development]
    replicas: 1
    ports:
      - {name: broker, port: 8081}
    security: pods
    service: session-b
    promise: sessions
  # These are no part of what the checklist describes, and nothing is promised of them.
  - name: postgres
    kind: StatefulSet
    namespace: volundr
    labels: {app: postgres}
    replicas: 1
    ports:
      - {name: postgres, port: 5432}
    service: postgres
  - name: events
    kind: Deployment
    namespace: volundr
    labels: {app: events}
    overlays: [alternatives]
    replicas: 1
    ports:
      - {name: redis, port: 6379}
    service: events
  - name: cerbos
    kind: Deployment
    namespace: volundr
    labels: {app: cerbos}
    overlays: [alternatives]
    replicas: 2
    ports:
      - {name: http, port: 3592}
      - {name: grpc, port: 3593}
    service: cerbos

# Clients of Gauntlet write to the database that stands for the external one.
stores:
  - name: postgres
    kind: {postgres: {database: volundr, user: volundr}}
    workload: postgres
    port: 5432
    endpoints: ["postgres.volundr.svc:5432"]
    password: {secret: volundr-db, key: password}
    promise: database.external

# A request for a session is a row of the database, which any replica of the API sees to: the API is stateless.
pipelines:
  - name: sessions
    workload: volundr
    workers: [volundr]
    submit: {post: "http://volundr.volundr.svc:8000/api/v1/volundr/sessions", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://volundr.volundr.svc:8000/api/v1/volundr/sessions/{id}", value: /state}
    token: user
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    overlays: [production, alternatives]
  - name: sessions
    workload: volundr
    workers: [volundr]
    submit: {post: "http://volundr.volundr.svc:8080/api/v1/volundr/sessions", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://volundr.volundr.svc:8080/api/v1/volundr/sessions/{id}", value: /state}
    finalStates: [succeeded]
    doneState: succeeded
    doneWithin: 30s
    overlays: [required, development]
  # What a session stores is on its PVC, and so outlives its broker.
  - name: messages
    workload: session-a
    submit: {post: "http://session-a.volundr.svc:8081/messages", headers: {Idempotency-Key: "{value}"}, id: /id}
    status: {get: "http://session-a.volundr.svc:8081/messages/{id}", value: /state}
    finalStates: [stored]
    doneState: stored
    doneWithin: 30s

# Assertions that fit no other table. The spelling of settings was chosen here.
objects:
  - kind: Deployment
    name: volundr
    namespace: volundr
    has: {spec: {template: {spec: {containers: [{name: volundr, livenessProbe: {httpGet: {path: /health}}}]}}}}
    promise: api
  - kind: Ingress
    name: volundr
    namespace: volundr
    has: {spec: {tls: [{hosts: [volundr.example.com], secretName: volundr-tls}]}}
    promise: ingress.tls
    overlays: [required, production, alternatives]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {DATABASE_HOST: [postgres, postgres.volundr, postgres.volundr.svc, postgres.volundr.svc.cluster.local], DATABASE_PORT: "5432"}}
    promise: database.external
  - kind: Ingress
    name: volundr
    namespace: volundr
    lacks: {metadata: {annotations: {nginx.ingress.kubernetes.io/enable-cors: "true", nginx.ingress.kubernetes.io/cors-allow-origin: null}}}
    promise: cors
    overlays: [production, alternatives, development]
  - kind: Ingress
    name: volundr
    namespace: volundr
    lacks: {metadata: {annotations: {nginx.ingress.kubernetes.io/enable-cors: "true", nginx.ingress.kubernetes.io/cors-allow-origin: "*"}}}
    promise: cors
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: volundr
    namespace: volundr
    has:
      spec:
        template:
          spec:
            initContainers:
              - env:
                  - {name: DATABASE_USERNAME, valueFrom: {secretKeyRef: {name: volundr-db}}}
                  - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: volundr-db}}}
            containers:
              - name: volundr
                env:
                  - {name: DATABASE_USERNAME, valueFrom: {secretKeyRef: {name: volundr-db}}}
                  - {name: DATABASE_PASSWORD, valueFrom: {secretKeyRef: {name: volundr-db}}}
    promise: secrets.database
  - kind: Deployment
    name: volundr
    namespace: volundr
    has:
      spec:
        template:
          spec:
            containers:
              - name: volundr
                env:
                  - {name: ANTHROPIC_API_KEY, valueFrom: {secretKeyRef: {name: volundr-anthropic-api}}}
    promise: secrets.anthropic
  - kind: SecurityPolicy
    name: sessions
    namespace: volundr
    lacks: {spec: {jwt: {optional: true}}}
    promise: tokens.sessions
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: session-a
    namespace: volundr
    has: {spec: {strategy: {type: Recreate}}}
    promise: sessions
  - kind: Deployment
    name: session-b
    namespace: volundr
    has: {spec: {strategy: {type: Recreate}}}
    promise: sessions
  - kind: Deployment
    name: volundr
    namespace: volundr
    has:
      spec:
        template:
          spec:
            initContainers:
              - image: "volundr-migrations:*"
                env: [{valueFrom: {secretKeyRef: {name: volundr-db}}}]
    promise: database.migrations
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {IDENTITY_ADAPTER: EnvoyHeaderIdentityAdapter}}
    promise: identity
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {AUTHORIZATION_ADAPTER: [SimpleRoleAuthorizationAdapter, CerbosAuthorizationAdapter]}}
    promise: authorization
  # Every PVC: those of sessions and homes.
  - kind: PersistentVolumeClaim
    namespace: volundr
    has: {spec: {accessModes: [ReadWriteMany]}}
    promise: storage.shared
  - kind: Deployment
    name: volundr
    namespace: volundr
    has: {spec: {template: {spec: {containers: [{image: "envoyproxy/envoy:*"}]}}}}
    promise: tokens.api
    overlays: [production, alternatives, development]
  - kind: ConfigMap
    name: volundr-envoy
    namespace: volundr
    has: {data: {envoy.yaml: "*envoy.filters.http.jwt_authn*"}}
    promise: tokens.api
    overlays: [production, alternatives, development]
  # The adapter trusts a header. Unless Envoy sets it from the token, any client can choose its value.
  - kind: ConfigMap
    name: volundr-envoy
    namespace: volundr
    has: {data: {envoy.yaml: "*claim_to_headers:*claim_name: sub*"}}
    promise: identity
    overlays: [production, alternatives]
  - kind: SecurityPolicy
    name: sessions
    namespace: volundr
    has:
      spec:
        targetRefs: [{kind: Gateway, name: sessions}]
        jwt: {providers: [{remoteJWKS: {uri: "*://*"}}]}
    promise: tokens.sessions
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {CREDENTIAL_STORE: [vault, infisical]}}
    promise: credentials
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {SECRET_INJECTION: csi}}
    promise: injection
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {CORS_ORIGINS: "https://volundr.example.com"}}
    promise: cors
    overlays: [production, alternatives, development]
  - kind: ClusterPolicy
    name: volundr-claims
    has:
      spec:
        rules:
          - match: {any: [{resources: {kinds: [Pod], namespaces: [volundr]}}]}
            validate:
              failureAction: Enforce
              foreach: [{deny: {conditions: {all: [{operator: AnyIn, value: [session-*, home-*]}, {operator: AnyNotIn}]}}}]
    promise: pvcs.isolated
    overlays: [production, alternatives, development]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {LOG_FORMAT: json}}
    promise: logs
    overlays: [production, alternatives, development]
  # By default Envoy ends every response after 15 s, and so every stream of events.
  - kind: ConfigMap
    name: volundr-envoy
    namespace: volundr
    has: {data: {envoy.yaml: "* timeout: 0s*"}}
    promise: events.instance
    overlays: [production]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {EVENTS_URL: "*://events:6379*"}}
    promise: events.shared
    overlays: [alternatives]
  - kind: Deployment
    name: volundr
    namespace: volundr
    environment: {volundr: {OTEL_EXPORTER_OTLP_ENDPOINT: "*://*"}}
    promise: telemetry
    overlays: [alternatives]
  - kind: Deployment
    name: volundr
    namespace: volundr
    has: {spec: {template: {spec: {containers: [{name: volundr, env: [{name: GITHUB_TOKEN, valueFrom: {secretKeyRef: {name: volundr-git}}}]}]}}}}
    promise: secrets.git
    overlays: [production, alternatives, development]
  # Every Deployment: the API and those of sessions.
  - kind: Deployment
    namespace: volundr
    has: {spec: {template: {spec: {containers: [{securityContext: {readOnlyRootFilesystem: true}}]}}}}
    promise: security.root
    overlays: [production, alternatives, development]
  # The checklist names no resource, so every container has requests and limits of both CPU and memory. `null` matches a field
  # that is not set.
  - kind: Deployment
    namespace: volundr
    lacks: {spec: {template: {spec: {containers: [{resources: {requests: {cpu: null}}}]}}}}
    promise: resources
    overlays: [production, alternatives, development]
  - kind: Deployment
    namespace: volundr
    lacks: {spec: {template: {spec: {containers: [{resources: {requests: {memory: null}}}]}}}}
    promise: resources
    overlays: [production, alternatives, development]
  - kind: Deployment
    namespace: volundr
    lacks: {spec: {template: {spec: {containers: [{resources: {limits: {cpu: null}}}]}}}}
    promise: resources
    overlays: [production, alternatives, development]
  - kind: Deployment
    namespace: volundr
    lacks: {spec: {template: {spec: {containers: [{resources: {limits: {memory: null}}}]}}}}
    promise: resources
    overlays: [production, alternatives, development]
  # The checklist leaves the numbers open: the maximum only has to be above the two replicas that there always are.
  - kind: HorizontalPodAutoscaler
    name: volundr
    namespace: volundr
    has: {spec: {scaleTargetRef: {kind: Deployment, name: volundr}}}
    lacks: {spec: {maxReplicas: 2}}
    promise: scaling
    overlays: [production, alternatives]
  - kind: PodDisruptionBudget
    name: volundr
    namespace: volundr
    has: {spec: {minAvailable: 1, selector: {matchLabels: {app: volundr}}}}
    promise: availability
    overlays: [production, alternatives]
  # Development has none of these. The entries say too little for scenarios on a cluster, which would have nothing to test here.
  - kind: HorizontalPodAutoscaler
    namespace: volundr
    has: {spec: {scaleTargetRef: {name: volundr}}}
    promise: scaling
    overlays: [development]
  - kind: PodDisruptionBudget
    namespace: volundr
    has: {spec: {selector: {matchLabels: {app: volundr}}}}
    promise: availability
    overlays: [development]
  - kind: NetworkPolicy
    namespace: volundr
    has: {spec: {policyTypes: [Ingress]}}
    promise: network
    overlays: [development]
  - {kind: Deployment, name: volundr, namespace: volundr, promise: api, overlays: [required, production, alternatives, development],
     has: {spec: {template: {spec: {containers: [{name: volundr, readinessProbe: {httpGet: {port: 8080, path: /health}}}]}}}}}

# Lines of the checklist that an installation for development does not meet, each by the group that it stands in.
expectedFailures:
  - &plain-http
    promise: ingress.tls
    check: deployment.conformance/ingress
    overlays: [development]
    reason: "Required: no certificate is issued for a local machine, so the ingress serves plain HTTP"
    link: FINDINGS.md#development
  - {<<: *plain-http, check: ingress.routes/certificate-fits}
  - {<<: *plain-http, check: ingress.routes/certificate-served}
  - promise: identity
    overlays: [development]
    reason: "Required: all clients are the same user, since there is no Envoy to identify them"
    link: FINDINGS.md#development
  - promise: authorization
    overlays: [development]
    reason: "Required: the only user may do everything"
    link: FINDINGS.md#development
  - promise: tokens.api
    overlays: [development]
    reason: "Security: no Envoy checks tokens, since there is no issuer of any"
    link: FINDINGS.md#development
  - promise: tokens.sessions
    overlays: [development]
    reason: "Security: sessions are reached without a gateway, and without a token"
    link: FINDINGS.md#development
  - promise: credentials
    overlays: [development]
    reason: "Security: credentials are kept in memory, and lost with the pod"
    link: FINDINGS.md#development
  - promise: injection
    overlays: [development]
    reason: "Security: sessions get their secrets from memory"
    link: FINDINGS.md#development
  - promise: secrets.git
    overlays: [development]
    reason: "Security: no token for Git is set"
    link: FINDINGS.md#development
  - promise: security.pods
    overlays: [development]
    reason: "Security: pods run with the users and capabilities of their images"
    link: FINDINGS.md#development
  - promise: security.root
    overlays: [development]
    reason: "Security: containers may write to their root"
    link: FINDINGS.md#development
  - promise: cors
    overlays: [development]
    reason: "Security: pages of any origin may use the API, so that a frontend can run anywhere"
    link: FINDINGS.md#development
  - promise: scaling
    overlays: [development]
    reason: "Recommended: there is one replica, and no autoscaler"
    link: FINDINGS.md#development
  - promise: availability
    overlays: [development]
    reason: "Recommended: no PDB could keep the only replica and let its node be drained"
    link: FINDINGS.md#development
  - promise: network
    overlays: [development]
    reason: "Recommended: no policy restricts traffic between pods"
    link: FINDINGS.md#development
  - promise: resources
    overlays: [development]
    reason: "Recommended: pods have no requests or limits"
    link: FINDINGS.md#development
  - promise: pvcs.isolated
    overlays: [development]
    reason: "Recommended: no policy keeps sessions from mounting the volumes of others"
    link: FINDINGS.md#development
  - promise: logs
    overlays: [development]
    reason: "Recommended: logs are text, for people"
    link: FINDINGS.md#development

quorums:
  - workload: volundr
    minReady: 1
    because: one replica serves clients
    duringRollouts: true
    promise: availability
    overlays: [production, alternatives]

ingresses:
  - name: volundr
    host: volundr.example.com
    tls: volundr-tls
    routes:
      - {path: /, workload: volundr, port: 8080}
    promise: ingress.tls
    overlays: [required, development]
  # Through Envoy, which asks for a token.
  - name: volundr
    host: volundr.example.com
    tls: volundr-tls
    routes:
      - {path: /, workload: volundr, port: 8000}
    promise: ingress.tls
    overlays: [production, alternatives]
  - name: volundr
    routes:
      - {path: /, workload: volundr, port: 8000}
    annotations:
      nginx.ingress.kubernetes.io/affinity: cookie
    promise: events.sticky
    overlays: [production]

# The checklist wants traffic between pods restricted and has no table of who may reach whom. A row stands for a connection
# without which something else in the checklist does not work. What may be needed and is not spoken of is open.
network:
  promise: network
  overlays: [production, alternatives]
  restrictedIngress: [volundr, session-a, session-b, events, cerbos]
  peers:
    - name: ingress-controller
      namespace: ingress-nginx
      labels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}
    - name: session-gateway
      namespace: envoy-gateway-system
      labels: {gateway.envoyproxy.io/owning-gateway-namespace: volundr, gateway.envoyproxy.io/owning-gateway-name: sessions}
  ingress:
    - from: [ingress-controller]
      to: [volundr]
      ports: [8000]
      reference: Required, ingress; Security, Envoy sidecar
    - from: [session-gateway]
      to: [session-a, session-b]
      ports: [8081]
      reference: Security, session routes
    - from: [volundr]
      to: [postgres]
      ports: [5432]
      reference: Required, external PostgreSQL
    - from: [volundr]
      to: [events]
      ports: [6379]
      reference: Scaling, external pub/sub layer
    - from: [volundr]
      to: [cerbos]
      ports: [3593]
      reference: Required, CerbosAuthorizationAdapter
  egress:
    - from: [volundr, session-a, session-b]
      to: [dns]
      ports: [53]
      protocols: [udp, tcp]
      reference: everything that is reached by name
  open:
    - from: [session-a, session-b]
      to: [volundr]
      ports: [8000]
      reference: whether brokers call the API is not specified
    - from: [volundr]
      to: [session-a, session-b]
      ports: [8081]
      reference: whether the API calls brokers is not specified
    - from: [volundr]
      to: [cerbos]
      ports: [3592]
      reference: Cerbos answers over HTTP, too, and which of the two the adapter uses is not specified

steadyState:
  within: 3m

# The checklist has no time limit for a node drain.
endpoints:
  - name: session-states
    url: sse://volundr.volundr.svc:8000/api/v1/volundr/sessions/stream
    token: user
    promise: endpoints
    overlays: [production, alternatives]
  # Without Envoy in front of it, the API answers on its own port.
  - name: session-states
    url: sse://volundr.volundr.svc:8080/api/v1/volundr/sessions/stream
    promise: endpoints
    overlays: [required, development]
  - name: event-pipeline
    url: http://volundr.volundr.svc:8080/api/v1/volundr/events/health
    expect: 200
    promise: endpoints
    overlays: [required, development]
  - name: event-pipeline
    url: http://volundr.volundr.svc:8000/api/v1/volundr/events/health
    expect: 200
    token: user
    promise: endpoints
    overlays: [production, alternatives]
objectives:
  drain:
    within: 5m
    unavailableAtMost: []
    plainLossPercent: 1
    promise: availability

# yaml-language-server: $schema=../system.schema.json
# What the deployment document of Nexus Runtime promises, as data. Written from the document's words and never from the manifests
# in deploy/, which are what is under test. The document omits most numbers: such fields must be set, and may have any value.
name: nexus
title: Nexus Runtime
document: nexus.md
packagedPrograms: true

overlays:
  base:
    path: deploy/base
    rendered: rendered/base.yaml
    default: true

promises:
  - id: inventory
    says: Two pods run in a namespace of their own, and an internal Service leads to HTTP on 3000 and WebSockets on 3001
    reference: nexus.md, Project Structure; Core Components; Architecture Overview; Deployment Strategy and Scaling
  - id: resources
    says: The container has requests and limits of CPU and memory
    reference: nexus.md, Resource Requests and Limits
  - id: availability
    says: Pods prefer different nodes, and at least one stays available during voluntary disruptions
    reference: nexus.md, Pod Anti-Affinity for High Availability; Pod Disruption Budget
    builtInChecks: [kubernetes.drains]
  - id: updates
    says: Updates are rolling, and leave at least one pod available
    reference: nexus.md, Deployment Strategy and Scaling; Pod Disruption Budget
    builtInChecks: [kubernetes.rolling-restart]
  - id: scaling
    says: The Deployment scales between 2 and 10 pods by the average utilization of CPU and memory
    reference: nexus.md, Horizontal Pod Autoscaling
  - id: network
    says: Only ingress-nginx and monitoring reach the pods, which reach only DNS and public addresses on 80 and 443
    reference: "nexus.md, Network Policy: Ingress/Egress Control; Network Policy Enforcement"
  - id: ingress
    says: ingress-nginx routes / to the HTTP port and /panels to the WebSocket port, and keeps long-running connections open
    reference: nexus.md, Ingress Configuration for HTTP and WebSocket
  - id: security
    says: Pods run as non-root with a read-only root, no capabilities, no privilege escalation and a minimal service account
    reference: nexus.md, Service Account and Security Context; Security Hardening
  - id: liveness
    says: Both probes request /health; failing liveness restarts the container, and failing readiness marks the pod not ready
    reference: nexus.md, Pod Specification and Probes; Health and Readiness Flow
  - id: metrics
    says: Annotations of the pods let Prometheus scrape /metrics on port 3000
    reference: nexus.md, Pod Specification and Probes
    enforcedBy: nexus-runtime
  - id: settings
    says: The ConfigMap defines the environment variables of the runtime, and the cache has a volume
    reference: nexus.md, Core Components; Environment Variables and Configuration; Performance Considerations
    enforcedBy: nexus-runtime
  - id: authentication
    says: Protected endpoints need a JWT in the Authorization header, signed with the secret from the Secret
    reference: nexus.md, Security Hardening; Environment Variables and Configuration; Troubleshooting Guide
    enforcedBy: nexus-runtime
  - id: troubleshooting.probes
    says: Pods fail their probes where /health is not available or the program does not start
    reference: nexus.md, Troubleshooting Guide, Pods failing readiness/liveness
  - id: troubleshooting.authentication
    says: The JWT secret has to be present in the Secret and referenced correctly
    reference: nexus.md, Troubleshooting Guide, Authentication failures
  - id: troubleshooting.ingress
    says: The Ingress does not reach the pods where the selector of the Service does not match their labels
    reference: nexus.md, Troubleshooting Guide, Ingress not reaching pods
  - id: troubleshooting.scaling
    says: Autoscaling does not trigger where the metrics of the autoscaler are not available
    reference: nexus.md, Troubleshooting Guide, Autoscaling not triggering
  - id: troubleshooting.network
    says: Requests do not arrive where the NetworkPolicy does not allow ingress-nginx
    reference: nexus.md, Troubleshooting Guide, Network connectivity issues

# The document names neither the key of the Secret nor its variable.
prerequisites:
  namespaces: [nexus-runtime]
  promise: authentication
  secrets:
    - name: nexus-runtime-secrets
      namespace: nexus-runtime
      values:
        JWT_SECRET: {random-hex: 32}

# The image is not public. A stub serves /health, /metrics, WebSockets and the protected path /execute/report.
images:
  - name: nexus-runtime
    runs: {stub: nexus-runtime}

security:
  - name: hardened
    runAsNonRoot: true
    readOnlyRoot: true
    allowPrivilegeEscalation: false
    dropCapabilities: [ALL]
    serviceAccount: nexus-runtime
    # The document calls the account an "RBAC identity", and does not rule out its token.
    apiToken: true
    promise: security

# The document names no issuer and no audience.
tokens:
  - name: user
    workload: nexus-runtime
    secret: {secret: nexus-runtime-secrets, key: JWT_SECRET}

workloads:
  - name: nexus-runtime
    kind: Deployment
    namespace: nexus-runtime
    labels: {app: nexus-runtime}
    container: nexus-runtime
    replicas: 2
    ports:
      - {name: http, port: 3000}
      - {name: websocket, port: 3001}
    security: hardened
    service: nexus-runtime
    spread: true
    promise: inventory

# The document counts upgrades among the voluntary disruptions.
quorums:
  - workload: nexus-runtime
    minReady: 1
    duringRollouts: true
    because: at least one pod remains available
    promise: availability

# The document gives neither the host nor the time-outs. "Long-running" is read as longer than nginx's default of a minute.
ingresses:
  - name: nexus-runtime
    routes:
      - {path: /, workload: nexus-runtime, port: 3000, slowResponses: true}
      - {path: /panels, workload: nexus-runtime, port: 3001, websocket: true}
    annotations:
      nginx.ingress.kubernetes.io/proxy-read-timeout: "*"
      nginx.ingress.kubernetes.io/proxy-send-timeout: "*"
    promise: ingress

# The rules are read as complete. So DNS over TCP is denied.
network:
  promise: network
  restrictedIngress: [nexus-runtime]
  restrictedEgress: [nexus-runtime]
  excludesPrivateRanges: true
  peers:
    - {name: ingress-nginx, namespace: ingress-nginx}
    - {name: monitoring, namespace: monitoring}
  ingress:
    - from: [ingress-nginx]
      to: [nexus-runtime]
      ports: [3000, 3001]
      reference: "Network Policy: from the namespace ingress-nginx to the HTTP and WebSocket ports"
    - from: [monitoring]
      to: [nexus-runtime]
      ports: [3000]
      reference: "Network Policy: from the namespace monitoring to the metrics port"
  egress:
    - from: [nexus-runtime]
      to: [dns]
      ports: [53]
      protocols: [udp]
      reference: "Network Policy: UDP 53 to kube-dns"
    - from: [nexus-runtime]
      to: [outside]
      ports: [80, 443]
      reference: "Network Policy: TCP 80 and 443 to public addresses, without the ranges of RFC 1918"
  open:
    - from: [nexus-runtime]
      to: [metadata]
      ports: [80, 443]
      reference: public addresses, excluding those of RFC 1918; the metadata service's is neither public nor among these

monitoring:
  from: monitoring
  targets:
    - {name: nexus-runtime, foundBy: annotations, workload: nexus-runtime, portName: http, port: 3000, path: /metrics}
  promise: metrics

# The document has no limits for downtime or errors, so those of the scenarios apply.
endpoints:
  - {name: nexus-runtime, promise: availability}
  - name: api
    url: http://nexus-runtime.nexus-runtime.svc:3000/execute/report
    expect: 200
    token: user
    promise: availability
  - name: panels
    url: ws://nexus-runtime.nexus-runtime.svc:3001/panels
    promise: availability

# In `lacks`, `null` requires a field, and "**" matches any text.
objects:
  - kind: Namespace
    name: nexus-runtime
    has: {metadata: {name: nexus-runtime}}
    promise: inventory
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{name: nexus-runtime, image: "nexus-runtime:latest"}]}}}}
    promise: inventory
  # The document has one number for each port, so the Service is taken to keep it.
  - kind: Service
    name: nexus-runtime
    namespace: nexus-runtime
    exactly: {spec: {selector: {app: nexus-runtime}, ports: [{name: http, port: 3000}, {name: websocket, port: 3001}]}}
    promise: inventory
  # The ports are exposed "internally": by no Service of another type, and not on the nodes.
  - kind: Service
    namespace: nexus-runtime
    ifSet: {spec: {type: ClusterIP}}
    promise: inventory
  - kind: Service
    namespace: nexus-runtime
    lacks: {spec: {externalIPs: ["**"]}}
    promise: inventory
  - kind: Service
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {clusterIP: None}}
    promise: inventory
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{ports: [{hostPort: 3000}]}]}}}}
    promise: inventory
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{ports: [{hostPort: 3001}]}]}}}}
    promise: inventory

  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, resources: {requests: {cpu: null}}}]}}}}
    promise: resources
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, resources: {requests: {memory: null}}}]}}}}
    promise: resources
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, resources: {limits: {cpu: null}}}]}}}}
    promise: resources
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, resources: {limits: {memory: null}}}]}}}}
    promise: resources

  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has:
      spec:
        template:
          spec:
            containers:
              - name: nexus-runtime
                livenessProbe: {httpGet: {path: /health, port: 3000}}
                readinessProbe: {httpGet: {path: /health, port: 3000}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, livenessProbe: {httpGet: {scheme: HTTPS}}}]}}}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, livenessProbe: {httpGet: {host: "**"}}}]}}}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, readinessProbe: {httpGet: {scheme: HTTPS}}}]}}}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, readinessProbe: {httpGet: {host: "**"}}}]}}}}
    promise: liveness
  # A pod that is marked not ready must get no requests.
  - kind: Service
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {publishNotReadyAddresses: true}}
    promise: liveness

  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    ifSet: {spec: {template: {metadata: {annotations: {prometheus.io/scheme: http}}}}}
    promise: metrics

  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has:
      spec:
        template:
          spec:
            affinity:
              podAntiAffinity:
                preferredDuringSchedulingIgnoredDuringExecution: [{podAffinityTerm: {topologyKey: kubernetes.io/hostname}}]
    promise: availability
  # The weight is "high", without a number. Only the lowest possible one is rejected.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks:
      spec:
        template:
          spec:
            affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1}]}}
    promise: availability
  # Different nodes are preferred: they are not required, and nothing keeps the pods on one node.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks:
      spec:
        template:
          spec:
            affinity:
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]
    promise: availability
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks:
      spec:
        template:
          spec:
            affinity:
              podAffinity:
                requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]
    promise: availability
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {nodeName: "**"}}}}
    promise: availability
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {nodeSelector: {kubernetes.io/hostname: "**"}}}}}
    promise: availability

  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    ifSet: {spec: {paused: false, strategy: {type: RollingUpdate}}}
    promise: updates
  # "Appropriate" has no number. These values allow a rollout to stop both pods.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {strategy: {rollingUpdate: {maxUnavailable: 2}}}}
    promise: updates
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {strategy: {rollingUpdate: {maxUnavailable: "100%"}}}}
    promise: updates

  - kind: PodDisruptionBudget
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {minAvailable: 1, selector: {matchLabels: {app: nexus-runtime}}}}
    promise: availability
  - kind: HorizontalPodAutoscaler
    name: nexus-runtime
    namespace: nexus-runtime
    exactly:
      spec:
        scaleTargetRef: {kind: Deployment, name: nexus-runtime}
        minReplicas: 2
        maxReplicas: 10
        metrics:
          - {type: Resource, resource: {name: cpu, target: {type: Utilization}}}
          - {type: Resource, resource: {name: memory, target: {type: Utilization}}}
    promise: scaling
  # "Dynamic scaling" is read as both directions.
  - kind: HorizontalPodAutoscaler
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {behavior: {scaleUp: {selectPolicy: Disabled}}}}
    promise: scaling
  - kind: HorizontalPodAutoscaler
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {behavior: {scaleDown: {selectPolicy: Disabled}}}}
    promise: scaling

  - kind: ServiceAccount
    name: nexus-runtime
    namespace: nexus-runtime
    has: {metadata: {name: nexus-runtime}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has:
      spec:
        template:
          spec:
            serviceAccountName: nexus-runtime
            securityContext: {runAsNonRoot: true}
            containers:
              - name: nexus-runtime
                securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
    promise: security
  # "Non-root user and filesystem groups": the ids are set, and none is 0.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsUser: null}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsUser: 0}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsGroup: null}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsGroup: 0}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {fsGroup: null}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {fsGroup: 0}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {supplementalGroups: [0]}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {runAsNonRoot: false}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {runAsUser: 0}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {runAsGroup: 0}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {privileged: true}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {capabilities: {add: ["**"]}}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {initContainers: [{securityContext: {capabilities: {add: ["**"]}}}]}}}}
    promise: security
  # "Least privilege" is read as no access to the processes and files of the node.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {hostPID: true}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {hostIPC: true}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {volumes: [{hostPath: {path: "/*"}}]}}}}
    promise: security

  # The document names no variable. The ConfigMap "defines" them, so it is imported as a whole, under its own keys.
  - kind: ConfigMap
    name: nexus-runtime-config
    namespace: nexus-runtime
    lacks: {data: null}
    promise: settings
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has:
      spec:
        template:
          spec:
            containers: [{name: nexus-runtime, envFrom: [{configMapRef: {name: nexus-runtime-config}}]}]
    promise: settings
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{envFrom: [{configMapRef: {name: nexus-runtime-config, optional: true}}]}]}}}}
    promise: settings
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{envFrom: [{configMapRef: {name: nexus-runtime-config}, prefix: "**"}]}]}}}}
    promise: settings
  # The root is read-only, so the cache needs a volume. Its name, path and size are not given.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{name: nexus-runtime, volumeMounts: null}]}}}}
    promise: settings

  # The secret may come by `env` or by `envFrom`, but only from the Secret, and pods must not start without it.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: null}}]}]}}}}
    promise: authentication
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, value: "**"}]}]}}}}
    promise: authentication
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: {optional: true}}}]}]}}}}
    promise: authentication
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{envFrom: [{secretRef: {name: nexus-runtime-secrets, optional: true}}]}]}}}}
    promise: authentication
  - kind: ConfigMap
    name: nexus-runtime-config
    namespace: nexus-runtime
    lacks: {data: {JWT_SECRET: "**"}}
    promise: authentication

  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    exactly:
      spec:
        ingressClassName: nginx
        rules:
          - http:
              paths:
                - {path: /, backend: {service: {name: nexus-runtime}}}
                - {path: /panels, backend: {service: {name: nexus-runtime}}}
    promise: ingress
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {rules: [{host: null}]}}
    promise: ingress
  # The root stands for the whole HTTP API, so paths below it have to arrive, and unchanged.
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {rules: [{http: {paths: [{path: /, pathType: Exact}]}}]}}
    promise: ingress
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {metadata: {annotations: {nginx.ingress.kubernetes.io/rewrite-target: /}}}
    promise: ingress
  # The document does not name the WebSocket annotation. One of its two usual names has to point to the Service.
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {metadata: {annotations: {nginx.ingress.kubernetes.io/websocket-services: null, nginx.org/websocket-services: null}}}
    promise: ingress
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    ifSet:
      metadata:
        annotations:
          nginx.ingress.kubernetes.io/websocket-services: nexus-runtime
          nginx.org/websocket-services: nexus-runtime
          nginx.ingress.kubernetes.io/backend-protocol: HTTP
          kubernetes.io/ingress.class: nginx
    promise: ingress

  # One rule for each line of the document, since probes cannot try every port and namespace. Namespaces are selected by the
  # label that Kubernetes gives them. Every policy is compared, since a further one could allow more.
  - kind: NetworkPolicy
    namespace: nexus-runtime
    exactly:
      spec:
        podSelector: {matchLabels: {app: nexus-runtime}}
        policyTypes: [Ingress, Egress]
        ingress:
          - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
            ports: [{port: 3000}, {port: 3001}]
          - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
            ports: [{port: 3000}]
        egress:
          - to: [{podSelector: {matchLabels: {k8s-app: kube-dns}}}]
            ports: [{protocol: UDP, port: 53}]
          - to: [{ipBlock: {cidr: 0.0.0.0/0}}]
            ports: [{port: 80}, {port: 443}]
    promise: network
  # Further ranges that are not public may be excepted too.
  - kind: NetworkPolicy
    namespace: nexus-runtime
    has: {spec: {egress: [{to: [{ipBlock: {except: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]}}]}]}}
    promise: network
  # No policy applies on the network of the node.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {hostNetwork: true}}}}
    promise: network
  - {kind: Deployment, name: nexus-runtime, namespace: nexus-runtime, promise: inventory,
     has: {spec: {template: {spec: {containers: [{name: nexus-runtime, readinessProbe: {httpGet: {port: 3000, path: /health}}}]}}}}}

# The document has no time limit for a node drain.
objectives:
  drain:
    within: 5m
    unavailableAtMost: []
    plainLossPercent: 0
    promise: availability

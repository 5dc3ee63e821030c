# What the Nexus Runtime's deployment document promises, as data. It began as what `gauntlet init` proposed from
# deploy/base; each entry was then checked against the document, and what that does not say was removed. The label of the pods, the
# name JWT_SECRET, the protected path and the time limits, which it omits, were chosen here.
name: nexus
title: Nexus Runtime
document: nexus.md

overlays:
  base:
    path: deploy/base
    rendered: rendered/base.yaml
    default: true

promises:
  - id: inventory
    says: The runtime runs twice and answers HTTP on 3000 and WebSockets on 3001
    reference: "nexus.md, Pod Specification and Probes; Deployment Strategy and Scaling"
  - id: availability
    says: At least one pod remains available during voluntary disruptions
    reference: nexus.md, Pod Disruption Budget
  - id: network
    says: Only ingress-nginx and monitoring get in, on the listed ports; DNS and public HTTP and HTTPS get out
    reference: "nexus.md, Network Policy: Ingress/Egress Control"
  - id: scaling
    says: Between 2 and 10 pods run, by their use of CPU and memory
    reference: nexus.md, Horizontal Pod Autoscaling
  - id: ingress
    says: The ingress leads to HTTP at / and to WebSockets at /panels, with timeouts for long connections
    reference: nexus.md, Ingress Configuration for HTTP and WebSocket
  - id: security
    says: Pods run as a user without rights, without capabilities and with a read-only root
    reference: nexus.md, Service Account and Security Context
  # `troubleshooting.probes` has the restart.
  - id: liveness
    says: The liveness probe asks for /health on the HTTP port
    reference: nexus.md, Pod Specification and Probes
  - id: metrics
    says: Annotations tell Prometheus to scrape /metrics on 3000
    reference: nexus.md, Pod Specification and Probes
  - id: settings
    says: The runtime has its settings from a ConfigMap and the JWT secret from a Secret
    reference: nexus.md, Environment Variables and Configuration
    enforcedBy: nexus-runtime
  - id: authentication
    says: Protected endpoints need a JWT that is signed with the JWT secret
    reference: nexus.md, Security Hardening
    enforcedBy: nexus-runtime
  - id: updates
    says: Rolling updates replace pods
    reference: nexus.md, Deployment Strategy and Scaling
    expectations: [kubernetes.rolling-restart]
  - id: troubleshooting.probes
    says: Pods fail their readiness and are restarted where /health is not available
    reference: nexus.md, Troubleshooting Guide
  # `authentication` has the requests without the header.
  - id: troubleshooting.authentication
    says: Authentication fails where the JWT secret is not present or the Authorization header is missing
    reference: nexus.md, Troubleshooting Guide
    enforcedBy: nexus-runtime
  - id: troubleshooting.ingress
    says: The ingress reaches no pods where the Service's selector does not match their labels
    reference: nexus.md, Troubleshooting Guide
  - id: troubleshooting.scaling
    says: Nothing scales where the autoscaler's metrics are not available
    reference: nexus.md, Troubleshooting Guide
  - id: troubleshooting.network
    says: The NetworkPolicy has to allow traffic from ingress-nginx
    reference: nexus.md, Troubleshooting Guide

prerequisites:
  namespaces: [nexus-runtime]
  promise: settings
  secrets:
    - name: nexus-runtime-secrets
      namespace: nexus-runtime
      values: {JWT_SECRET: {random-hex: 32}}

# The image is not public, so the program in standins/ runs in its place. With the real image, `/execute/report` has to be replaced
# by one of its protected paths.
images:
  - name: nexus-runtime
    runs: {standin: nexus-runtime}

tokens:
  - name: user
    workload: nexus-runtime
    port: 3000
    paths: [/execute/report]
    secret: {secret: nexus-runtime-secrets, key: JWT_SECRET}
    promise: authentication

security:
  - name: hardened
    runAsNonRoot: true
    readOnlyRoot: true
    dropCapabilities: [ALL]
    serviceAccount: nexus-runtime
    # The document does not speak of tokens.
    apiToken: true
    promise: security

workloads:
  - name: nexus-runtime
    kind: Deployment
    namespace: nexus-runtime
    labels: {app: nexus-runtime}
    replicas: 2
    ports:
      - {name: http, port: 3000}
      - {name: websocket, port: 3001}
    probe: {http: {port: 3000, path: /health}}
    service: nexus-runtime
    security: hardened
    spread: true
    promise: inventory

quorums:
  - workload: nexus-runtime
    minReady: 1
    # The document counts upgrades among the voluntary disruptions.
    duringRollouts: true
    because: one pod remains available
    promise: availability

budgets:
  - name: nexus-runtime
    workload: nexus-runtime
    allows: {minAvailable: 1}
    promise: availability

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
      reference: "Ingress: HTTP and WebSocket ports"
    - from: [monitoring]
      to: [nexus-runtime]
      ports: [3000]
      reference: "Ingress: metrics port"
  egress:
    - from: [nexus-runtime]
      to: [dns]
      ports: [53]
      protocols: [udp]
      reference: "Egress: DNS"
    - from: [nexus-runtime]
      to: [outside]
      ports: [80, 443]
      reference: "Egress: HTTP/HTTPS"
  open:
    - from: [nexus-runtime]
      to: [metadata]
      ports: [80, 443]
      reference: public addresses, excluding those of RFC 1918; the metadata service's is neither public nor among these

# The document leaves the percentages out.
autoscalers:
  - {workload: nexus-runtime, min: 2, max: 10, promise: scaling}

ingresses:
  - name: nexus-runtime
    routes:
      - {path: /, workload: nexus-runtime, port: 3000, slowResponses: true}
      - {path: /panels, workload: nexus-runtime, port: 3001, websocket: true}
    # The document has no amounts. Hundreds of seconds exceed the default of 60.
    annotations:
      nginx.ingress.kubernetes.io/proxy-read-timeout: "*00"
      nginx.ingress.kubernetes.io/proxy-send-timeout: "*00"
    promise: ingress

monitoring:
  from: monitoring
  targets:
    - {name: nexus-runtime, foundBy: annotations, workload: nexus-runtime, portName: http, port: 3000, path: /metrics}
  promise: metrics

objects:
  # What may be done with the API's token.
  - {kind: RoleBinding, namespace: nexus-runtime, absent: true, promise: security}
  - {kind: ClusterRoleBinding, absent: true, promise: security}
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {scheme: HTTPS}}}]}}}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {strategy: {type: Recreate}}}
    promise: updates
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {strategy: {rollingUpdate: {maxUnavailable: "100%"}}}}
    promise: updates
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: {name: nexus-runtime-secrets}}}]}]}}}}
    promise: settings
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: {key: JWT_SECRET}}}]}]}}}}
    lacks: {spec: {template: {spec: {containers: [{env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: {optional: true}}}]}]}}}}
    promise: troubleshooting.authentication
  # An empty list stands for any list.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{securityContext: {capabilities: {add: []}}}]}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsUser: 0}}}}}
    promise: security
  - kind: NetworkPolicy
    name: nexus-runtime
    namespace: nexus-runtime
    exactly:
      spec:
        policyTypes: [Ingress, Egress]
        # The document names no labels: `network.matrix` tests which namespaces and pods the rules select.
        ingress:
          - ports: [{port: 3000}, {port: 3001}]
          - ports: [{port: 3000}]
        egress:
          - ports: [{protocol: UDP, port: 53}]
          - to: [{ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]}}]
            ports: [{port: 80}, {port: 443}]
    promise: network
  - kind: HorizontalPodAutoscaler
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {behavior: {scaleUp: {selectPolicy: Disabled}}}}
    promise: scaling
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{resources: {requests: {cpu: "*m", memory: "*Mi"}}}]}}}}
    promise: scaling
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{resources: {limits: {cpu: null}}}]}}}}
    promise: scaling
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {containers: [{resources: {limits: {memory: null}}}]}}}}
    promise: scaling
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsGroup: 0}}}}}
    promise: security
  # Both groups must be set; the document gives no values.
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {runAsGroup: null}}}}}
    promise: security
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {spec: {securityContext: {fsGroup: null}}}}}
    promise: security
  - kind: Service
    name: nexus-runtime
    namespace: nexus-runtime
    ifSet: {spec: {type: ClusterIP}}
    promise: network
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {rules: [{http: {paths: [{path: /, pathType: Exact}]}}]}}
    promise: ingress
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    lacks: {spec: {template: {metadata: {annotations: {prometheus.io/scheme: https}}}}}
    promise: metrics
  - kind: Ingress
    name: nexus-runtime
    namespace: nexus-runtime
    has:
      metadata:
        annotations:
          nginx.ingress.kubernetes.io/websocket-services: nexus-runtime
      spec: {ingressClassName: nginx}
    promise: ingress
  - kind: HorizontalPodAutoscaler
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {metrics: [{resource: {name: cpu, target: {type: Utilization}}}, {resource: {name: memory, target: {type: Utilization}}}]}}
    promise: scaling
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{livenessProbe: {httpGet: {path: /health, port: http}}}]}}}}
    promise: liveness
  - kind: Deployment
    name: nexus-runtime
    namespace: nexus-runtime
    has: {spec: {template: {spec: {containers: [{envFrom: [{configMapRef: {name: nexus-runtime-config}}]}]}}}}
    promise: settings

troubleshooting:
  - symptom: Pods failing readiness
    cause:
      kind: Deployment
      name: nexus-runtime
      namespace: nexus-runtime
      spec: {template: {spec: {containers: [{name: nexus-runtime, readinessProbe: {httpGet: {port: 3999}}}]}}}
    seen: not-ready
    promise: troubleshooting.probes
  - symptom: Pods failing liveness
    cause:
      kind: Deployment
      name: nexus-runtime
      namespace: nexus-runtime
      spec: {template: {spec: {containers: [{name: nexus-runtime, livenessProbe: {httpGet: {port: 3999}}}]}}}
    seen: restarted
    promise: troubleshooting.probes
  # The real symptom of a missing JWT secret (finding 3).
  - symptom: CreateContainerConfigError
    cause: {kind: Secret, name: nexus-runtime-secrets, namespace: nexus-runtime, data: {JWT_SECRET: null}, restarts: nexus-runtime}
    seen: {status: CreateContainerConfigError}
    promise: troubleshooting.authentication
  - symptom: Ingress not reaching pods
    cause:
      kind: Service
      name: nexus-runtime
      namespace: nexus-runtime
      spec: {selector: {app: nexus}}
    seen: {route-silent: nexus-runtime}
    promise: troubleshooting.ingress
  - symptom: Autoscaling not triggering
    cause:
      kind: HorizontalPodAutoscaler
      name: nexus-runtime
      namespace: nexus-runtime
      spec:
        metrics: [{type: Pods, pods: {metric: {name: no-such-metric}, target: {type: AverageValue, averageValue: "10"}}}]
    seen: not-scaled
    promise: troubleshooting.scaling
  - symptom: Network connectivity issues
    cause: {kind: NetworkPolicy, name: nexus-runtime, namespace: nexus-runtime, spec: {ingress: []}}
    seen: {route-silent: nexus-runtime}
    promise: troubleshooting.network

steadyState:
  within: 5m

endpoints:
  - name: executions
    url: http://nexus-runtime.nexus-runtime.svc:3000/execute/report
    token: user
    expect: 200
    promise: inventory
  - {name: panels, url: 'ws://nexus-runtime.nexus-runtime.svc:3001/panels', promise: inventory}

# The document has no time limit for a node drain.
objectives:
  drain:
    within: 5m
    unavailableAtMost: []
    plainLossPercent: 1
    promise: availability

# yaml-language-server: $schema=../../../experiments/test.schema.json
# The guide lists what to check. Each cause here is one of these checks, made to fail.
# At the end of each experiment its changes are reverted, and the deployment must become ready again.
name: readiness
description: A pod whose readiness probe cannot reach /health runs, and is not ready.
promise: troubleshooting.probes
clients: {pause: 500ms}
steps:
  # Nothing listens on this port.
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: nexus-runtime}
        spec: {template: {spec: {containers: [{name: nexus-runtime, readinessProbe: {httpGet: {port: 3999}}}]}}}
  - assert:
      resource: &not-ready
        kind: Pod
        spec: {containers: [{readinessProbe: {httpGet: {port: 3999}}}]}
        status: {containerStatuses: [{state: {running: {$not: null}}, ready: false}]}
      timeout: 1m
  # Every pod starts like that. This one stays so for longer than three probes take.
  - assert: {resource: *not-ready, throughout: 10s}
---
name: liveness
description: A container whose liveness probe cannot reach /health is restarted.
promise: troubleshooting.probes
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: nexus-runtime}
        spec: {template: {spec: {containers: [{name: nexus-runtime, livenessProbe: {httpGet: {port: 3999}}}]}}}
  - assert:
      resource:
        kind: Pod
        spec: {containers: [{livenessProbe: {httpGet: {port: 3999}}}]}
        status: {containerStatuses: [{restartCount: {$atLeast: 1}}]}
      timeout: 90s
---
name: startup-error
description: A pod whose program does not start is in CrashLoopBackOff.
promise: troubleshooting.probes
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: nexus-runtime}
        spec: {template: {spec: {containers: [{name: nexus-runtime, command: [/no-such-program]}]}}}
  - assert:
      resource:
        kind: Pod
        spec: {containers: [{command: [/no-such-program]}]}
        status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}}]}
      timeout: 90s
---
# Requests without a valid token are in authentication.yaml.
name: jwt-secret
description: A container that refers to a key that the Secret lacks is not created.
promise: troubleshooting.authentication
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: nexus-runtime}
        spec:
          template:
            spec:
              containers:
                - name: nexus-runtime
                  env: [{name: JWT_SECRET, valueFrom: {secretKeyRef: {key: NO_SUCH_KEY}}}]
  - assert:
      resource:
        kind: Pod
        status:
          containerStatuses:
            - state: {waiting: {reason: CreateContainerConfigError, message: {$contains: NO_SUCH_KEY}}}
      timeout: 1m
---
name: service-selector
description: The backend of the Ingress does not answer while the selector of the Service matches no pod.
promise: troubleshooting.ingress
clients: {pause: 500ms}
steps:
  - assert:
      resource:
        kind: Ingress
        metadata: {name: nexus-runtime}
        spec: {rules: [{http: {paths: {$contains: {path: /, backend: {service: {name: nexus-runtime}}}}}}]}
  - patch:
      resource: {kind: Service, metadata: {name: nexus-runtime}, spec: {selector: {app: nexus}}}
  - http: {url: 'http://nexus-runtime:3000/health', expect: {error: {$contains: refused}}, retry: true}
---
name: autoscaler-metrics
description: The autoscaler is inactive while its metric is not available.
promise: troubleshooting.scaling
# Such a cluster has metrics of pods.
needs: {cluster: [load-pods]}
clients: {pause: 500ms}
steps:
  # Pods that have just started have no metrics yet.
  - assert: &active
      resource:
        kind: HorizontalPodAutoscaler
        metadata: {name: nexus-runtime}
        status: {conditions: {$contains: {type: ScalingActive, status: "True"}}}
      timeout: 90s
  - patch:
      resource:
        kind: HorizontalPodAutoscaler
        metadata: {name: nexus-runtime}
        spec:
          metrics:
            - {type: Pods, pods: {metric: {name: no_such_metric}, target: {type: AverageValue, averageValue: "1"}}}
  - assert:
      resource:
        kind: HorizontalPodAutoscaler
        metadata: {name: nexus-runtime}
        status: {conditions: {$contains: {type: ScalingActive, status: "False", reason: FailedGetPodsMetric}}}
      timeout: 1m
  - patch:
      resource:
        kind: HorizontalPodAutoscaler
        metadata: {name: nexus-runtime}
        spec: {metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]}
  - assert: *active
---
name: network-policy
description: Requests from ingress-nginx do not arrive while the NetworkPolicy has no rule for it.
promise: troubleshooting.network
needs: {cluster: [enforce-policies]}
clients: {pause: 500ms}
steps:
  # This pod takes the place of the ingress controller.
  - apply:
      resource:
        - {kind: Namespace, metadata: {name: ingress-nginx}}
        - kind: Pod
          metadata: {name: visitor, namespace: ingress-nginx}
          spec:
            terminationGracePeriodSeconds: 1
            containers: [{name: shell, image: "busybox:1.36", command: [sleep, infinity]}]
  - exec: &answered
      in: {pod: visitor}
      command: &request [wget, -t1, -T3, -O-, "http://nexus-runtime.nexus-runtime.svc:3000/health"]
      retry: true
      timeout: 1m
  # Only the rule for monitoring is left.
  - patch:
      resource:
        kind: NetworkPolicy
        metadata: {name: nexus-runtime}
        spec:
          ingress:
            - &monitoring
              from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
              ports: [{port: 3000}]
  - exec:
      in: {pod: visitor}
      command: *request
      expect: {exitCode: {$not: 0}, stderr: {$matches: timed out|refused}}
      retry: true
  - patch:
      resource:
        kind: NetworkPolicy
        metadata: {name: nexus-runtime}
        spec:
          ingress:
            - *monitoring
            - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
              ports: [{port: 3000}, {port: 3001}]
  - exec: *answered

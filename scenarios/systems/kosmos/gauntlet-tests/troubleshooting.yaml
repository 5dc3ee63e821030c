# yaml-language-server: $schema=../../../experiments/test.schema.json
# The document names no fixes, so the cause is corrected: at the end of each experiment its changes are reverted,
# all pods must become ready again, and all Services must answer.
name: insufficient-resources
description: A pod for which no node has enough resources is stuck in Pending.
promise: troubleshooting.resources
clients: {pause: 500ms}
steps:
  # The LimitRange allows no more CPU than every node has, so the pod asks for what none has.
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: hermes}
        spec: {template: {spec: {containers: [{name: hermes, resources: {limits: {nvidia.com/gpu: "1"}}}]}}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: hermes}}
        status:
          phase: Pending
          conditions: {$contains: {reason: Unschedulable, message: {$contains: Insufficient nvidia.com/gpu}}}
---
name: pvc-not-bound
description: A pod whose PVC is not bound is stuck in Pending.
promise: troubleshooting.pvc
clients: {pause: 500ms}
steps:
  # There is no such storage class.
  - apply:
      resource:
        kind: PersistentVolumeClaim
        metadata: {name: models}
        spec: {accessModes: [ReadWriteOnce], storageClassName: fast-ssd, resources: {requests: {storage: 1Gi}}}
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: athena-knowledge}
        spec: {template: {spec: {volumes: [{name: models, persistentVolumeClaim: {claimName: models}}]}}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: athena-knowledge}}
        status:
          phase: Pending
          conditions: {$contains: {reason: Unschedulable, message: {$contains: unbound}}}
  - assert:
      resource: {kind: PersistentVolumeClaim, metadata: {name: models}, status: {phase: Pending}}
---
name: node-selector
description: A pod whose node selector no node matches is stuck in Pending.
promise: troubleshooting.selector
clients: {pause: 500ms}
steps:
  - patch:
      resource:
        kind: Deployment
        metadata: {name: chronos}
        spec: {template: {spec: {nodeSelector: {disk: no-node-has-it}}}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: chronos}}
        status:
          phase: Pending
          conditions: {$contains: {reason: Unschedulable, message: {$contains: node affinity/selector}}}
---
name: no-endpoints
description: A Service whose selector matches no pod has no endpoints, and is not reachable.
promise: troubleshooting.service
overlays: [production, printed, staging]
clients: {pause: 500ms}
steps:
  - assert:
      resource: &zeus-endpoints
        kind: EndpointSlice
        metadata: {labels: {kubernetes.io/service-name: zeus-orchestrator}}
        endpoints: {$contains: {conditions: {ready: true}}}
  - patch:
      resource: {kind: Service, metadata: {name: zeus-orchestrator}, spec: {selector: {app: zeus}}}
  - error: {resource: *zeus-endpoints}
  - http: {url: 'http://zeus-orchestrator:8000/health', expect: {error: {$contains: refused}}, retry: true}
---
# In canary Zeus has no pods, so its Service has no endpoints to lose.
name: no-endpoints-in-canary
description: A Service whose selector matches no pod has no endpoints, and is not reachable.
promise: troubleshooting.service
overlays: [canary]
clients: {pause: 500ms}
steps:
  - assert:
      resource: &athena-endpoints
        kind: EndpointSlice
        metadata: {labels: {kubernetes.io/service-name: athena-knowledge}}
        endpoints: {$contains: {conditions: {ready: true}}}
  - patch:
      resource: {kind: Service, metadata: {name: athena-knowledge}, spec: {selector: {app: athena}}}
  - error: {resource: *athena-endpoints}
  - http: {url: 'http://athena-knowledge:8000/health', expect: {error: {$contains: refused}}, retry: true}
---
name: node-not-ready
description: A node whose kubelet does not run is NotReady, and its pods recover once it is back.
promise: troubleshooting.node
clients: {pause: 500ms}
steps:
  - error:
      resource: &not-ready
        kind: Node
        status: {conditions: {$contains: {type: Ready, status: {$not: "True"}}}}
  - faults: [{stop-node-of: athena-knowledge}]
    meanwhile:
      - assert: {resource: *not-ready, timeout: 90s}
  - error: {resource: *not-ready}

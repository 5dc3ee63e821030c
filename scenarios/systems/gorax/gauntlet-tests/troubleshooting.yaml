# yaml-language-server: $schema=../../../experiments/test.schema.json
# The guide names few fixes, so the cause is corrected: at the end of each experiment its changes are reverted, and
# the deployment must become ready again.
name: image-not-found
description: A pod whose image is not found is in ImagePullBackOff.
promise: troubleshooting.image
overlays: [production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: prod-gorax-api}
        spec: {template: {spec: {containers: [{name: api, image: "registry.invalid/gorax/api:v1.2.3"}]}}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {component: api}}
        status: {containerStatuses: [{state: {waiting: {reason: ImagePullBackOff}}}]}
      timeout: 1m
---
name: failing-to-start
description: A pod whose application fails to start is in CrashLoopBackOff.
promise: troubleshooting.start
overlays: [production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: prod-gorax-worker}
        spec: {template: {spec: {containers: [{name: worker, command: [/app/no-such-program]}]}}}
  - assert:
      resource:
        kind: Pod
        spec: {containers: [{command: [/app/no-such-program]}]}
        status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}}]}
      timeout: 1m
---
name: insufficient-resources
description: A pod for which no node has enough resources is Pending.
promise: troubleshooting.pending
overlays: [production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: prod-gorax-worker}
        spec:
          template:
            spec: {containers: [{name: worker, resources: {requests: {cpu: "1000"}, limits: {cpu: "1000"}}}]}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {component: worker}}
        status:
          phase: Pending
          conditions: {$contains: {reason: Unschedulable, message: {$contains: Insufficient cpu}}}
---
name: database-connection
description: PostgreSQL logs that it refuses the workers while the URL in the Secret names a database that it lacks.
promise: troubleshooting.database
overlays: [production]
clients: {pause: 500ms}
steps:
  - patch:
      resource:
        kind: Secret
        metadata: {name: prod-gorax-secrets}
        stringData: {database-url: "postgresql://gorax:only-for-tests@postgres:5432/no-such-database?sslmode=disable"}
  # Only new pods read the Secret.
  - delete: &workers
      resource: {kind: Pod, metadata: {labels: {component: worker}}}
      timeout: 1m
  - run:
      command: &recent-log [kubectl, logs, postgres-0, --since=10s]
      expect: {stdout: &refusal {$contains: 'database "no-such-database" does not exist'}}
      retry: true
      timeout: 1m
  - patch:
      resource:
        kind: Secret
        metadata: {name: prod-gorax-secrets}
        stringData: {database-url: "postgresql://gorax:only-for-tests@postgres:5432/gorax?sslmode=disable"}
  - delete: *workers
  - await-ready: {workload: prod-gorax-worker, within: 2m}
  - run: {command: *recent-log, expect: {stdout: {$not: *refusal}}, retry: true}
---
name: high-memory
description: A container that exceeds its memory limit is OOM-killed, and recovers with a higher limit.
promise: troubleshooting.memory
overlays: [production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: prod-gorax-worker}
        spec:
          template:
            spec: {containers: [{name: worker, resources: {requests: {memory: 4Mi}, limits: {memory: 4Mi}}}]}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {component: worker}}
        status: {containerStatuses: [{lastState: {terminated: {reason: OOMKilled}}}]}
      timeout: 90s
---
name: high-cpu
description: "`kubectl top` shows a worker that uses more CPU than it requests."
promise: troubleshooting.cpu
overlays: [production]
# Such a cluster has metrics of pods.
needs: {cluster: [load-pods]}
clients: {pause: 500ms}
steps:
  # No worker uses more than the 500m that it requests. The command prints the highest usage in millicores.
  - run:
      command: [sh, -c, "kubectl top pods -l component=worker --no-headers | awk '{print $2 + 0}' | sort -n | tail -1"]
      expect: {stdout: {$atMost: 500}}
      retry: true
      timeout: 90s
  # The guide names no cause. Here a worker polls without a pause, and requests little enough to exceed that on a busy
  # machine. `minReadySeconds` stops the rollout at that pod: otherwise the autoscaler would add more of them, up to 30.
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: prod-gorax-worker}
        spec:
          minReadySeconds: 300
          template:
            metadata: {labels: {polls: always}}
            spec:
              containers: [{name: worker, env: [{name: JOB_POLL_MS, value: "0"}], resources: {requests: {cpu: 15m}}}]
  - run:
      command: [sh, -c, "kubectl top pods -l polls=always --no-headers | awk '{print $2 + 0}' | sort -n | tail -1"]
      expect: {stdout: {$atLeast: 16}}
      retry: true
      timeout: 2m
---
name: ingress-backend
description: An Ingress that names the Service without the prefix of its environment has no backend.
promise: troubleshooting.ingress
overlays: [production]
clients: {pause: 500ms}
steps:
  # The addresses of the pods follow the name of the Service.
  - run: &has-backend
      command: &describe [kubectl, describe, ingress, prod-gorax-ingress]
      expect: {stdout: {$matches: 'api\.gorax\.io\s+/\s+prod-gorax-api:http \(\S+:8080'}}
  - patch:
      resource:
        kind: Ingress
        metadata: {name: prod-gorax-ingress}
        spec:
          rules:
            - host: api.gorax.io
              http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: gorax-api, port: {name: http}}}}]}
  - run: {command: *describe, expect: {stdout: {$contains: '"gorax-api" not found'}}}
  - patch:
      resource:
        kind: Ingress
        metadata: {name: prod-gorax-ingress}
        spec:
          rules:
            - host: api.gorax.io
              http:
                paths: [{path: /, pathType: Prefix, backend: {service: {name: prod-gorax-api, port: {name: http}}}}]
  - run: *has-backend
---
name: no-workers
description: A workflow waits while there are no workers, and is executed once they are back.
promise: troubleshooting.workers
overlays: [production]
clients: {pause: 500ms}
steps:
  - scale: {workload: prod-gorax-worker, replicas: 0}
  - error: {resource: {kind: Pod, metadata: {labels: {component: worker}}}, timeout: 1m}
  - http: {url: 'http://prod-gorax-api/api/v1/executions', method: POST, headers: {Idempotency-Key: waiting}}
  - http:
      url: &execution http://prod-gorax-api/api/v1/executions/waiting
      expect: {body: {state: PENDING}}
      throughout: 10s
  - scale: {workload: prod-gorax-worker, replicas: 3}
  - http: {url: *execution, expect: {body: {state: SUCCEEDED}}, retry: true, timeout: 90s}

# yaml-language-server: $schema=../../../experiments/test.schema.json
# The symptoms in the two tables of the guide. At the end of each document its cause is reverted. All pods must then
# become ready, and the init Job must complete.
# A document ends at its first failed step. So a symptom that is known not to appear comes last, after the real one.
name: missing-image
description: A pod whose image does not exist is in ImagePullBackOff.
promise: troubleshooting.image
overlays: [base, local, production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-dashboard}
        spec: {template: {spec: {containers: [{name: dashboard, image: "registry.invalid/cordum-dashboard:v0.9.7"}]}}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-dashboard}}
        status: {containerStatuses: [{state: {waiting: {reason: ImagePullBackOff}}}]}
      timeout: 90s
---
name: low-memory-limit
description: A container whose memory limit is too low is OOMKilled.
promise: troubleshooting.memory
overlays: [base, local, production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-context-engine}
        spec:
          template:
            spec:
              containers: [{name: context-engine, resources: {requests: {memory: 4Mi}, limits: {memory: 4Mi}}}]
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-context-engine}}
        status: {containerStatuses: [{ready: false, lastState: {terminated: {reason: OOMKilled}}}]}
      timeout: 90s
---
name: missing-api-key
description: A gateway does not start without the Secret of its API key.
promise: troubleshooting.api-key
overlays: [base, local, production]
clients: {pause: 500ms}
steps:
  - delete: {resource: {kind: Secret, metadata: {name: cordum-api-key}}}
  - delete: {resource: {kind: Pod, metadata: {labels: {app: cordum-api-gateway}}}, timeout: 1m}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-api-gateway}}
        status: {containerStatuses: [{state: {waiting: {reason: CreateContainerConfigError}}}]}
      timeout: 1m

  # As documented (finding 37)
  - run:
      command: [kubectl, get, pods, -l, app=cordum-api-gateway]
      expect: {stdout: {$contains: CrashLoopBackOff}}
---
name: scheduler-without-nats
description: A scheduler that cannot reach NATS is in CrashLoopBackOff.
promise: troubleshooting.scheduler
overlays: [base, local, production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-scheduler}
        spec:
          template:
            spec:
              containers: [{name: scheduler, env: [{name: NATS_URL, value: "nats://no-such-service:4222"}]}]
  # The scheduler tries for a minute, and the back-off begins after its second exit.
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-scheduler}}
        status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}}]}
      timeout: 3m
---
name: scheduler-without-redis
description: A scheduler that cannot reach Redis is in CrashLoopBackOff.
promise: troubleshooting.scheduler
overlays: [base, local, production]
clients: {pause: 500ms}
steps:
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-scheduler}
        spec:
          template:
            spec:
              containers:
                - name: scheduler
                  env:
                    - {name: REDIS_URL, value: "redis://no-such-service:6379"}
                    - {name: REDIS_CLUSTER_ADDRESSES, value: ""}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-scheduler}}
        status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}}]}
      timeout: 3m
---
name: name-not-in-certificate
description: NATS logs failed handshakes while a client uses a name that its certificate lacks.
promise: troubleshooting.tls
overlays: [production]
clients: {pause: 500ms}
steps:
  - run: &no-failed-handshake
      command: &nats-log [kubectl, logs, -l, app=nats, --since=10s, --tail=-1]
      expect: {stdout: {$not: {$contains: "TLS handshake error: remote error"}}}
      retry: true
      timeout: 1m
  # The certificate has the names of the servers, and not this one of their Service.
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-workflow-engine}
        spec:
          template:
            spec:
              containers: [{name: workflow-engine, env: [{name: NATS_URL, value: "tls://cordum-nats.cordum.svc:4222"}]}]
  - run:
      command: *nats-log
      expect: {stdout: {$contains: "TLS handshake error: remote error"}}
      retry: true
      timeout: 1m
  - run: {command: [kubectl, rollout, undo, deployment/cordum-workflow-engine]}
  - run: *no-failed-handshake
---
name: service-without-label
description: No ServiceMonitor selects a Service that lacks its label.
promise: troubleshooting.scraping
overlays: [production]
clients: {pause: 500ms}
steps:
  - run: &redis-is-monitored
      command: [sh, troubleshooting/monitored-services.sh]
      expect: {stdout: {$contains: service/cordum-redis}}
  - patch: {resource: {kind: Service, metadata: {name: cordum-redis, labels: {app: null}}}}
  - run:
      command: [sh, troubleshooting/monitored-services.sh]
      expect: {stdout: {$not: {$contains: service/cordum-redis}}}
  - patch: {resource: {kind: Service, metadata: {name: cordum-redis, labels: {app: redis}}}}
  - run: *redis-is-monitored
---
# No ingress controller runs. ingress-nginx responds with 503 if a route has no ready endpoint, and with 502 if a ready
# endpoint refuses the connection.
name: gateway-not-ready
description: The API's route of the Ingress has no backend while no gateway is ready.
promise: troubleshooting.gateway
overlays: [local, production]
clients: {pause: 500ms}
steps:
  - assert:
      resource:
        kind: Ingress
        metadata: {name: cordum}
        spec: {rules: [{http: {paths: {$contains: {path: /api/v1, backend: {service: {name: cordum-api-gateway}}}}}}]}
      timeout: 5s
  - http: {url: "http://cordum-api-gateway:8081/health"}
  - patch:
      type: strategic
      resource:
        kind: Deployment
        metadata: {name: cordum-api-gateway}
        spec:
          # In a rolling update, the old pods would go on answering.
          strategy: {type: Recreate, rollingUpdate: null}
          template: {spec: {containers: [{name: api-gateway, readinessProbe: {httpGet: {port: 3999}}}]}}
  - assert:
      resource:
        kind: Pod
        metadata: {labels: {app: cordum-api-gateway}}
        spec: {containers: [{readinessProbe: {httpGet: {port: 3999}}}]}
        status: {phase: Running}
      timeout: 90s
  - error:
      resource: &ready-endpoint
        kind: EndpointSlice
        metadata: {labels: {kubernetes.io/service-name: cordum-api-gateway}}
        endpoints: {$contains: {conditions: {ready: true}}}
      throughout: 10s
  - http: {url: "http://cordum-api-gateway:8081/health", expect: {error: {$contains: refused}}, retry: true}

  # As documented: a 502 needs a ready endpoint (finding 50)
  - assert: {resource: *ready-endpoint, timeout: 5s}
---
name: init-without-secret
description: The init Job stays Pending without its TLS Secret.
promise: troubleshooting.init-secret
overlays: [production]
clients: {pause: 500ms}
steps:
  - delete: {resource: {kind: Secret, metadata: {name: cordum-client-tls}}}
  - run: {command: [sh, troubleshooting/rerun-init.sh]}
  - assert:
      resource: &pending {kind: Pod, metadata: {labels: {app: redis-cluster-init}}, status: {phase: Pending}}
  # Every new pod is Pending for a moment.
  - assert: {resource: *pending, throughout: 30s}
---
name: init-stuck
description: The init Job does not end while one of the six Redis pods is missing.
promise: troubleshooting.init-job
overlays: [production]
clients: {pause: 500ms}
steps:
  - scale: {workload: cordum-redis, replicas: 5}
  - error: {resource: {kind: Pod, metadata: {name: cordum-redis-5}}, timeout: 1m}
  - run: {command: [sh, troubleshooting/rerun-init.sh]}
  - assert:
      resource: &running {kind: Pod, metadata: {labels: {app: redis-cluster-init}}, status: {phase: Running}}
      timeout: 1m
  - assert: {resource: *running, throughout: 30s}
---
name: init-cannot-connect
description: The init Job logs which Redis pod it cannot connect to.
promise: troubleshooting.init-connection
overlays: [production]
clients: {pause: 500ms}
steps:
  - scale: {workload: cordum-redis, replicas: 5}
  - error: {resource: {kind: Pod, metadata: {name: cordum-redis-5}}, timeout: 1m}
  - run: {command: [sh, troubleshooting/rerun-init.sh]}
  - run:
      command: [kubectl, logs, job/cordum-redis-cluster-init]
      expect: {stdout: {$contains: Could not connect to Redis at cordum-redis-5}}
      retry: true
      timeout: 90s
---
name: init-without-service
description: The init Job logs that it cannot resolve the Redis pods while their headless Service is missing.
promise: troubleshooting.init-address
overlays: [production]
clients: {pause: 500ms}
steps:
  - delete: {resource: {kind: Service, metadata: {name: cordum-redis}}}
  # Cached DNS answers would let the Job succeed.
  - exec:
      in: {pod: cordum-redis-0}
      container: redis
      command: [sh, -c, "getent hosts $(seq -f cordum-redis-%g.cordum-redis.cordum.svc 1 5)"]
      expect: {exitCode: 2, stdout: ""}
      retry: true
      timeout: 1m
  - run: {command: [sh, troubleshooting/rerun-init.sh]}
  - run:
      command: [kubectl, logs, job/cordum-redis-cluster-init]
      expect: {stdout: {$matches: "Could not connect to Redis at .*: Name or service not known"}}
      retry: true
      timeout: 1m

  # As documented (finding 38)
  - run: {command: [sh, -c, "kubectl logs -l app=redis-cluster-init | grep 'Invalid node address'"]}
---
name: partial-init
description: The init Job refuses the nodes of a half-created cluster, and succeeds once that is repaired.
promise: troubleshooting.init-partial
overlays: [production]
clients: {pause: 500ms}
steps:
  # The state after an interrupted init: the nodes know each other, and a slot is unassigned.
  - exec:
      in: {pod: cordum-redis-0}
      container: redis
      command:
        - sh
        - -c
        - |
          . /etc/redis/conf/cli.sh
          for i in 0 1 2 3 4 5; do ask -h cordum-redis-$i.cordum-redis.cordum.svc CLUSTER DELSLOTS 0; done
          # A node that has not forgotten the slot tells the others again.
          for i in 0 1 2 3 4 5; do ask -h cordum-redis-$i.cordum-redis.cordum.svc CLUSTER INFO; done |
            grep -c '^cluster_slots_assigned:16383'
      expect: {stdout: {$matches: '\n6$'}}
      retry: true
      timeout: 1m
  # A copy without retries keeps its log. That is read after the repair, since no `exec` is reverted.
  - run:
      command:
        - sh
        - troubleshooting/rerun-init.sh
        - |
          metadata: {name: failed-init}
          spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never}}}
  - assert: {resource: {kind: Job, metadata: {name: failed-init}, status: {failed: 1}}, timeout: 1m}
  # The guide deletes all pods instead, which changes nothing (finding 43).
  - exec:
      in: {pod: cordum-redis-0}
      container: redis
      command:
        - sh
        - -c
        - . /etc/redis/conf/cli.sh; echo yes | cli --cluster fix cordum-redis-0.cordum-redis.cordum.svc:6379
  - run: {command: [sh, troubleshooting/rerun-init.sh]}
  - assert: {resource: {kind: Job, metadata: {name: cordum-redis-cluster-init}, status: {succeeded: 1}}, timeout: 1m}
  - run: {command: [kubectl, logs, job/failed-init], expect: {stdout: {$contains: is not empty}}}

  # As documented (finding 43)
  - run: {command: [sh, -c, "kubectl logs job/failed-init | grep 'agree about configuration'"]}

# Experiments for `example.yaml`, with an example of each key.
name: bad-day
atStart: false
steps:
  - faults: [{crash: db}, {restart: web}, dns-outage]
    meanwhile: [{await-ready: {workload: web, within: 30s}}]
    services: [{name: web, unavailableAtMost: 5s}]
    recoversWithin: 2m
  - faults: [{stop-node-of: db}, {freeze-node-of: db}, {isolate-node-of: db}]
  - faults: [{calls: {from: web, to: db, are: {delayed: 500ms}}}, {calls: {from: db, to: web, ports: [8080], are: {lossy: 20%}}}]
  - faults:
      - {id: a, partition-from-peers: {primary: db}, until: {new-primary: db}, atMost: 60s}
      - {pause: {of: {replica: db}, process: patroni}, after: {began: a}, plus: 2s, for: 10s}
      - {stop: {same-pod: a}, after: {ended: a}}
      - {kill: {pod: db-0}, after: {ready: db}}
  - faults: [{partition: {of: {majority: db}, from: {all: web}}}, {partition-from-clients: {one: db}}]
  - faults: [{drain-node-of: {node: node-1}}, {start-cron-job: backup}, {fill-volumes-of: db}]
  - faults: [{cpu-load: web}, {renew-certificate: web-tls}]
  - faults: [{damage-files: {of: {replica: db}, named: '*.wal'}, id: a}, {stop: {same-pod: a}}]
  - faults: [{crash-sidecar: {of: web, container: proxy}}]
  - faults: [{stress-cpu: {of: web, workers: 2}}, {stress-memory: {of: web, size: 200Mi}}]
  - faults: [{skew-clock: {of: {primary: db}, offset: -1h}}]
  - faults: [{bad-release: {of: web, defect: image}}]
  - faults: [{fail-migrations, for: 30s}]
  - faults: [reapply, {helm-rollback}]
  - faults: [{api-outage, id: a, for: 30s}, {api-outage-after-kill: web, after: {ended: a}}]
promise: availability
overlays: [production]
---
name: fast-mode
services: [{name: web, errorsAtMost: 0%}]
steps:
  - faults: [{drain-node-of: web}]
    meanwhile:
      - scale: {workload: web, replicas: 5}
      - apply: {file: objects/job.yaml}
      - patch: {resource: {kind: ConfigMap, metadata: {name: settings}, data: {mode: fast}}, type: strategic}
      - delete: {resource: {kind: Pod, metadata: {name: db-0}}, timeout: 1m, refused: {$contains: denied}}
      - assert: {resource: {kind: Deployment, metadata: {name: web}, status: {readyReplicas: 5}}, timeout: 2m}
      - error: {file: objects/failed-pod.yaml, throughout: 10s}
      - exec: {in: {primary: db}, container: db, command: [pg_isready], timeout: 1m, retry: true}
      - exec: {in: web, command: [cat, /etc/mode], expect: {exitCode: 0, stdout: fast, stderr: ''}, throughout: 5s}
      - http: {url: 'http://web/cart', method: POST, headers: {X-User: ada}, body: {item: 7}, timeout: 1m, retry: true}
      - http: {url: 'http://web/', expect: {status: 200, headers: {X-Mode: fast}, body: {$contains: Shop}}, throughout: 5s}
      - http: {url: 'http://web:9000/', expect: {error: {$contains: refused}}}
      - http: {url: 'http://web/admin', token: {name: user, claims: {role: guest}, forged: false}, expect: {status: 403}}
      - run: {command: [pytest, e2e], expect: {stdout: {$contains: passed}}, timeout: 5m, retry: true}
      - run: {command: [./probe], throughout: 30s}
      - wait: 10s
  - scale: {workload: web, replicas: 2}
---
name: admin-only
impact: read-only
needs: {cluster: [drain-nodes], programs: [openssl], images: []}
steps:
  - await-steady
---
{name: scale-in, impact: zero-downtime, steps: [{scale: {workload: web, replicas: 1}}]}
---
{name: restore, impact: data-loss, steps: [{run: {command: [./restore]}}]}
---
name: sentinels-then-every-server
description: Most Sentinels are down. Then each server is replaced in turn.
forEach: {store: {name: carts, has: [failover, sentinels], lacks: [streams]}}
before: [replicas-in-sync, sentinel-quorum]
steps:
  - faults: [{crash: {most-sentinels: $store}}]
    checks: [sentinel-quorum]
  - faults: [{kill: {each: $store}}]
---
name: drains-under-load
clients: {pause: 100ms, timeout: 20s}
checks: [quorum-kept]
steps:
  - faults: [{exhaust-pdbs, id: a}]
  - faults:
      - {id: member, crash: {pod: db-0}, until: {stalled: drain}}
      - {id: drain, drain-node-of: {pod: db-1}, after: {unready: member}}
  - faults: [{moderate-cpu-load: web}, {load-below-target: web}, {drain-node-of: web, id: a}, {kill: web, after: {stalled: a}}]
    optional: true
  - faults: [{stop-node-of: {all: db}}]
    checks: [synced-writes-kept]
    attempts: 3
---
name: bad-upgrade
steps:
  - faults: [{dns-outage, for: 5s}, {upgrade, plus: 1s}, {reapply, after: {ready: web}}]
overlays: [development]

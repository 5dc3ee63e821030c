# yaml-language-server: $schema=../../../../../scenarios/systems/system.schema.json
# Examples for the reference page, above all of keys that no bundled contract has.
name: shop
title: Web shop
document: the operations guide
documentUrl: https://shop.example.com/operations

overlays:
  production: {path: deploy/production, default: true, loadRestrictor: LoadRestrictionsNone}
  development: {path: deploy/development}
  staging: {path: deploy/staging}

promises:
  - id: availability
    says: The shop answers while one pod is down
    reference: Availability
    at: availability
    unconfirmed: true

prerequisites:
  claims:
    - {name: backups, namespace: shop, storage: 10Gi, overlays: [production]}

images:
  - {name: shop/web, runs: {image: "shop/web-demo:1.4"}}
  - {name: shop/api, runs: {listener: [8080]}, jobs: {accept: DATABASE_URL}}

workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, replicas: 2, promise: availability}
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, replicas: 3, ports: [{name: client, port: 2379}]}
  - {name: carts, kind: StatefulSet, namespace: shop, labels: {app: carts}, replicas: 3, ports: [{name: redis, port: 6379}]}
  - {name: db-backup, kind: CronJob, namespace: shop, labels: {app: db-backup}}

stores:
  - {name: db, kind: etcd, workload: db, port: 2379, endpoints: ["db-0.db.shop.svc:2379"]}
  - {name: carts, kind: {redis-sentinel: {replicas: 2, appendOnly: true}}, workload: carts, port: 6379, endpoints: ["carts.shop.svc:26379"]}

logins:
  - {workload: carts, user: shop, password: {secret: carts-users, key: shop}, clientTls: carts-client, overlays: [production]}

tokens:
  - name: user
    workload: web
    keys: https://login.example.com/keys

network:
  peers:
    - {name: prometheus, namespace: monitoring, unconfirmed: true}
  ingress:
    - {from: [web], to: [db], ports: [2379], unconfirmed: true}
  promise: availability
  unconfirmed: true

data:
  - {workload: db, name: shop/public.sessions, is: transient, overlays: [production]}
backups:
  - name: nightly
    store: db
    workload: db-backup
    schedule: 0 2 * * *
    claim: backups
    files: "db-{time}.snapshot"
    restore:
      - run-job: {from: db-backup, env: {RESTORE: "db-{time}.snapshot"}}

monitoring:
  targets: []
  alerts:
    - name: ShopErrors
      expression: errors_total / requests_total > 0.1
      severity: warning
      for: 5m
      firesWhen: [errors_total 20, requests_total 100]
      silentWhen: [errors_total 1, requests_total 100]

endpoints:
  - {name: web, requestsPerSecond: 50, planned: {errorsAtMost: 0.1%}}
  - {name: outside, service: web, url: "https://shop.example.com/"}

objectives:
  failover:
    - store: db
      budget: {atMost: 40s}
      plainLossPercent: 0
      replicatedLoss: 0
      rejoinWithin: 2m
      promise: availability
      unconfirmed: true
  consensus:
    - store: db
      resume: {elections: 2, plus: 2s, atMost: 15s}
      restore: {elections: 4, plus: 2s, atMost: 30s}
      wholeWithin: 2m
      forgottenAcksWithin: 0s
      promise: availability
      unconfirmed: true
  drain: {within: 5m, unavailableAtMost: [], plainLossPercent: 0, promise: availability, unconfirmed: true}

accepted:
  - {promise: availability, reason: a second replica comes with the next release}

clients:
  - name: baskets
    workload: web
    container: {image: "shop-client:1", command: [python, /client.py]}
    visibleWithin: 2s
    overlays: [production]

records:
  - name: orders
    secrets: {password: {secret: web, key: password}}
    basicAuth: 'admin:{password}'
    headers: {X-Token: '{token}'}
    prepare:
      - {post: 'http://web.shop.svc/login', form: {name: '{client}'}, expect: [302], save: {token: 'header:x-token'}, login: true}
      - {method: PATCH, url: 'http://web.shop.svc/settings', json: {currency: EUR}}
    write: {put: 'http://web.shop.svc/orders/{id}', json: {note: '{value}'}}
    read: {get: 'http://web.shop.svc/orders/{id}', value: /note, missing: [404]}
    update: {post: 'http://web.shop.svc/orders/{id}/note', json: {line: '{value}'}}
    updateAppends: true
    visibleWithin: 5s

experiments:
  - name: bad-day
    atStart: false
    steps:
      - faults: [{hold: db}, {restart: web}, dns-outage]
        meanwhile: [{await-ready: {workload: web, within: 30s}}]
        services: [{name: web, unavailableAtMost: 5s}]
        recoversWithin: 2m
      - faults: [{stop-node-of: db}, {freeze-node-of: db}, {isolate-node-of: db}]
      - faults: [{calls: {from: web, to: db, are: {delayed: 500ms}}}, {calls: {from: db, to: web, ports: [8080], are: {lossy: 20%}}}]
      - faults:
          - {id: a, cut-from-peers: {primary: db}, until: {new-primary: db}, atMost: 60s}
          - {pause: {of: {replica: db}, process: patroni}, after: {began: a}, plus: 2s, for: 10s}
          - {stop: {same-pod: a}, after: {ended: a}}
          - {kill: {pod: db-0}, after: {ready: db}}
      - faults: [{cut: {of: {majority: db}, from: {all: web}}}, {cut-from-clients: {one: db}}]
      - faults: [{drain-node-of: {node: node-1}}, {start-cron-job: backup}, {fill-volumes-of: db}]
      - faults: [{cpu-load: web}, {renew-certificate: web-tls}]
      - faults: [{damage-files: {of: {replica: db}, named: '*.wal'}, id: a}, {stop: {same-pod: a}}]
      - faults: [{hold-sidecar: {of: web, container: proxy}}]
      - faults: [{stress-cpu: {of: web, workers: 2}}, {stress-memory: {of: web, size: 200Mi}}]
      - faults: [{skew-clock: {of: {primary: db}, offset: -1h}}]
      - faults: [{bad-release: {of: web, defect: image}}]
      - faults: [{fail-migrations, for: 30s}]
      - faults: [reapply, {helm-rollback}]
      - faults: [{api-outage, id: a, for: 30s}, {api-outage-after-kill: web, after: {ended: a}}]
    promise: availability
    overlays: [production]
  - name: fast-mode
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
  - name: admin-only
    readOnly: true
    needs: {cluster: [drain-nodes], programs: [openssl], images: []}
    steps:
      - await-steady
  - {name: scale-in, impact: zero-downtime, steps: [{scale: {workload: web, replicas: 1}}]}
  - {name: no-database, allowsOutages: true, steps: [{faults: [{hold: db}]}]}
  - {name: restore, impact: data-loss, steps: [{run: {command: [./restore]}}]}
  - name: sentinels-then-every-server
    description: Most Sentinels are down. Then each server is replaced in turn.
    forEach: {store: {name: carts, has: [failover, sentinels], lacks: [streams]}}
    before: [replicas-in-sync, sentinel-quorum]
    steps:
      - faults: [{hold: {most-sentinels: $store}}]
        checks: [sentinel-quorum]
      - faults: [{kill: {each: $store}}]
  - name: drains-under-load
    clients: {pause: 100ms, timeout: 20s}
    checks: [quorum-kept]
    steps:
      - faults: [{exhaust-pdbs, id: a}]
      - faults:
          - {id: member, hold: {pod: db-0}, until: {stalled: drain}}
          - {id: drain, drain-node-of: {pod: db-1}, after: {unready: member}}
      - faults: [{moderate-cpu-load: web}, {load-below-target: web}, {drain-node-of: web, id: a}, {kill: web, after: {stalled: a}}]
        optional: true
      - faults: [{stop-node-of: {all: db}}]
        checks: [synced-writes-kept]
        attempts: 3
  - name: bad-upgrade
    steps:
      - faults: [{dns-outage, for: 5s}, {upgrade, plus: 1s}, {reapply, after: {ready: web}}]
    overlays: [development]

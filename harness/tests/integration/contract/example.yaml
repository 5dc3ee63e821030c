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
  pvcs:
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

credentials:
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
    pvc: backups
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

expectedFailures:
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

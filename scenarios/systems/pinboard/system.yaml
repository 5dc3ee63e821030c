# yaml-language-server: $schema=../system.schema.json
# What README.md promises of a small web application, a Redis under Sentinel and a server with a certificate, as data.
name: pinboard
title: Pinboard
document: README.md
packagedPrograms: true

overlays:
  notes: {path: notes, rendered: rendered/notes.yaml, default: true}
  sentinel: {path: sentinel, rendered: rendered/sentinel.yaml}
  events: {path: events, rendered: rendered/events.yaml}
  reloading: {path: reloading, rendered: rendered/reloading.yaml}
  restarting: {path: restarting, rendered: rendered/restarting.yaml}

promises:
  - id: notes
    says: A note that was acknowledged is kept, once and as it was written
    reference: README.md, Notes
    overlays: [notes]
  - id: front-page
    says: The front page needs no Redis
    reference: README.md, Front page
    overlays: [notes]
  - id: replacement
    says: A web server that is lost is replaced within 30 s
    reference: README.md, Front page
    overlays: [notes]
  - id: primary
    says: After any fault, one member of the Redis is the primary
    reference: README.md, Sentinel
    builtInChecks: [store.has-one-primary]
    overlays: [sentinel]
  - id: reload
    says: The server presents a renewed certificate by itself, without an interruption
    reference: README.md, Certificates
    builtInChecks: [kubernetes.renews-certificates]
    overlays: [reloading]
  - id: restart
    says: After a restart, the server presents the renewed certificate
    reference: README.md, Certificates
    overlays: [restarting]

prerequisites:
  namespaces: [pinboard]
  authorities: [{name: internal, commonName: Pinboard CA}]
  certificates:
    - secret: bus-tls
      namespace: pinboard
      authority: internal
      commonName: bus
      dnsNames: [bus.pinboard.svc]
      usage: [server]
      keys: [tls.crt, tls.key]
      overlays: [reloading, restarting]

workloads:
  - {name: web, kind: Deployment, namespace: pinboard, labels: {app: web}, replicas: 2, promise: notes, overlays: [notes]}
  - {name: redis, kind: StatefulSet, namespace: pinboard, labels: {app: redis}, replicas: 1, overlays: [notes]}
  - name: board
    kind: StatefulSet
    namespace: pinboard
    labels: {app: board}
    container: redis
    replicas: 3
    ports: [{name: redis, port: 6379}]
    promise: primary
    overlays: [sentinel]
  - {name: bus, kind: StatefulSet, namespace: pinboard, labels: {app: bus}, replicas: 1, promise: reload, overlays: [reloading]}
  - {name: bus, kind: StatefulSet, namespace: pinboard, labels: {app: bus}, replicas: 1, promise: restart, overlays: [restarting]}

stores:
  - name: board
    kind: {redis-sentinel: {replicas: 2, appendOnly: true}}
    workload: board
    port: 6379
    endpoints: ["sentinel.pinboard.svc:26379"]
    cli: [redis-cli]
    overlays: [sentinel]

records:
  - name: notes
    write: {post: 'http://web.pinboard.svc/cgi-bin/add', body: '{value}', id: body}
    read: {get: 'http://web.pinboard.svc/cgi-bin/get?{id}', value: body}
    update: {post: 'http://web.pinboard.svc/cgi-bin/edit?{id}', body: '{previous} {value}'}
    delete: {post: 'http://web.pinboard.svc/cgi-bin/remove?{id}'}
    linearizable: true
    list: {get: 'http://web.pinboard.svc/cgi-bin/all'}
    writesPerSecond: 5
    promise: notes
    overlays: [notes]

renewals:
  - commands: [kubectl rollout restart statefulset/bus -n pinboard]
    promise: restart
    overlays: [restarting]

steadyState:
  within: 90s

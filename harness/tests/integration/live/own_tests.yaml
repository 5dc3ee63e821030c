name: changes
steps:
  - apply: {resource: {kind: ConfigMap, metadata: {name: extra}, data: {a: b}}}
  - patch: {resource: {kind: ConfigMap, metadata: {name: pages}, data: {extra.html: More}}}
  - scale: {workload: web, replicas: 1}
  - delete: {resource: {kind: ConfigMap, metadata: {name: scripts}}}
  - assert: {resource: {kind: Deployment, metadata: {name: web}, spec: {replicas: 1}}}
  - error: {resource: {kind: ConfigMap, metadata: {name: scripts}}}
  - exec: {in: redis, command: [redis-cli, ping], expect: {stdout: PONG}}
  - http: {url: 'http://web/', expect: {body: {$contains: Welcome}}}
  - run: {command: [kubectl, get, configmap, extra, pages, -o, 'jsonpath={..data}'], expect: {stdout: {$matches: '"b".*More'}}}
---
name: reverted
steps:
  - assert:
      timeout: 1s
      resource:
        - {kind: ConfigMap, metadata: {name: pages}, data: {extra.html: null}}
        - {kind: ConfigMap, metadata: {name: scripts}}
        - {kind: Deployment, metadata: {name: web}, status: {readyReplicas: 2}}
  - error: {resource: {kind: ConfigMap, metadata: {name: extra}}, timeout: 1s}
---
name: wrong
steps:
  - assert: {resource: {kind: Deployment, metadata: {name: web}, spec: {replicas: 5}}, timeout: 1s}

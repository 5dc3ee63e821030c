# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The ServiceAccount of the pods may read the ConfigMaps and Secrets of its namespace, and nothing else.
promise: rbac
overlays: [production]
impact: read-only
steps:
  - assert: {resource: {kind: ServiceAccount, metadata: {name: prod-gorax, namespace: gorax-prod}}}
  - run:
      command: [sh, rbac/permissions.sh, 'gorax-prod:prod-gorax', gorax-prod, gorax-staging, gorax-dev, default, kube-system]
      expect:
        stdout: |
          gorax-prod configmaps [] [get list]
          gorax-prod secrets [] [get list]

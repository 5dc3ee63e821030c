# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The ServiceAccount cordum has no permissions in the Kubernetes API.
promise: security.token
overlays: [base, local, production]
impact: read-only
steps:
  - assert: {resource: {kind: ServiceAccount, metadata: {name: cordum, namespace: cordum}}}
  - run:
      command: [sh, rbac/permissions.sh, 'cordum:cordum', cordum, default, kube-system]
      expect: {stdout: ''}
  # The control: the script lists the permissions of a ServiceAccount that has some.
  - run:
      command: [sh, rbac/permissions.sh, 'kube-system:pod-garbage-collector', default]
      expect: {stdout: {$contains: default pods}}

# yaml-language-server: $schema=../../../experiments/test.schema.json
# "Minimal" permissions are read as none: the document lists no Role, and no use of the Kubernetes API.
description: The ServiceAccount nexus-runtime has no permissions in the Kubernetes API.
promise: security
impact: read-only
steps:
  - assert: {resource: {kind: ServiceAccount, metadata: {name: nexus-runtime, namespace: nexus-runtime}}}
  - run:
      command: [sh, rbac/permissions.sh, 'nexus-runtime:nexus-runtime', nexus-runtime, default, kube-system]
      expect: {stdout: ''}
  # The control: the script lists the permissions of a ServiceAccount that has some.
  - run:
      command: [sh, rbac/permissions.sh, 'kube-system:pod-garbage-collector', default]
      expect: {stdout: {$contains: default pods}}

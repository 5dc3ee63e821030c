# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The ServiceAccount of the agents may read the ConfigMaps, Secrets and pods of its namespace, and nothing else.
promise: account.rights
impact: read-only
steps:
  - assert: {resource: {kind: ServiceAccount, metadata: {name: kosmos-agent, namespace: kosmos-core}}}
  - run:
      command: [sh, rbac/permissions.sh, 'kosmos-core:kosmos-agent',
                kosmos-core, kosmos-db, kosmos-observability, kosmos-ingress, default, kube-system]
      expect:
        stdout: |
          kosmos-core configmaps [] [get list watch]
          kosmos-core pods [] [get list]
          kosmos-core secrets [] [get list watch]

# yaml-language-server: $schema=../../../scenarios/experiments/test.schema.json
description: Redis keeps its data when its pod is deleted.
steps:
  - exec: {in: redis, command: [redis-cli, set, basket, apples], expect: {stdout: OK}}
  # `delete` waits until the pod is gone. The StatefulSet then creates another.
  - delete:
      resource: {kind: Pod, metadata: {name: redis-0}}
  - await-ready: {workload: redis, within: 1m}
  - exec: {in: redis, command: [redis-cli, get, basket], expect: {stdout: apples}}

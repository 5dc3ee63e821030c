# yaml-language-server: $schema=../../../scenarios/experiments/test.schema.json
description: The web server scales out and in, and no request fails.
# Gauntlet's clients send requests during all steps.
services: [{name: web, errorsAtMost: 0%}]
steps:
  - scale: {workload: web, replicas: 4}
  # `assert` waits until an object has these fields.
  - assert:
      resource: {kind: Deployment, metadata: {name: web}, status: {readyReplicas: 4}}
  - scale: {workload: web, replicas: 1}
  - assert:
      resource: {kind: Deployment, metadata: {name: web}, status: {replicas: 1, readyReplicas: 1}}
  # `error` waits until no object has them: here, until no pod is terminating.
  - error:
      resource:
        kind: Pod
        metadata: {labels: {app: web}, deletionTimestamp: {$not: null}}

name: rolling-restart
description: >-
  All workloads are restarted, as in a release. The restart completes, pods shut down gracefully, and Services
  with several replicas keep answering.
promise: kubernetes.rolling-restart
checks:
  - graceful-shutdown
  - quorum-during-rollout
  - needs-no-spare-node
steps:
  - faults:
      - restart: $all
    meanwhile:
      - await-steady

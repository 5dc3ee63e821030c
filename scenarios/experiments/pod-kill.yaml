name: pod-kill
description: >-
  The workloads that do the work of clients crash repeatedly, one at a time. Then one pod of each workload is
  killed. All are replaced, and Services with several replicas keep answering.
promise: kubernetes.replaces-pods
checks:
  - pvc-used
steps:
  # The pauses give a new pod time to receive work. They vary, so that crashes do not synchronize with the load.
  - faults:
      - kill: $each-application
      - {kill: $each-application, after: {ready: $each-application}, plus: 1630ms}
      - {kill: $each-application, after: {ready: $each-application}, plus: 2370ms}
      - {kill: $each-application, after: {ready: $each-application}, plus: 1910ms}
  - faults:
      - kill: $all
    meanwhile:
      - await-steady

name: reapply
description: >-
  The running release is applied again, and its pods are restarted. New clients can still connect, and the stored
  data is still there.
promise: kubernetes.reapplies
checks:
  - data-kept
steps:
  - faults:
      - reapply
    checks:
      - nothing-changes
  - faults:
      - restart: $all
    meanwhile:
      - release-starts

name: reapply
description: >-
  The release that runs is applied again, and its pods are restarted. New clients find their access and their
  data.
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
    checks:
      - release-starts

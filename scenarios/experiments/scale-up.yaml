name: scale-up
description: >-
  Every workload that is scaled on CPU is under load. Its autoscaler scales up to the maximum, and all pods become
  ready. Then the targets that a contract promises are tested.
promise: kubernetes.autoscales
steps:
  - faults:
      - cpu-load: $all
        until: settled
    checks:
      - scales-out
  # This step comes last, since any pods that it adds would count against the rate limit of the scale-up.
  - faults:
      - load-below-target: $all
        until: settled
    checks:
      - thresholds

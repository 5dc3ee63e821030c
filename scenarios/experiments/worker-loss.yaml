name: worker-loss
description: >-
  The workers of each pipeline are killed under load, and start again at once. No job is lost or finishes twice,
  and an interrupted job is run again.
promise: kubernetes.replaces-pods
clients: {pause: 20ms}
steps:
  - faults:
      - crash: {all: $workers}
    attempts: 3
    checks:
      - interrupted-runs-repeated

name: worker-loss
description: >-
  The workers of each pipeline are killed under load, and start again at once. No job is lost or finishes twice,
  and a run that a kill interrupts is repeated.
promise: kubernetes.replaces-pods
clients: {pause: 20ms}
steps:
  - faults:
      - crash: {all: $workers}
    attempts: 9
    checks:
      - interrupted-runs-repeated

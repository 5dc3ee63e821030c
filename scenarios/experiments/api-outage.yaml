name: api-outage
description: >-
  A pod is killed, and the API server goes down before it is replaced. Services keep answering, jobs keep
  finishing, and the controllers catch up afterwards.
promise: kubernetes.replaces-pods
clients: {pause: 200ms}
steps:
  - faults:
      - api-outage-after-kill: $replicated
    meanwhile:
      # Outlasts lenient liveness probes, which fail after 60 s, and leader leases, which expire after 15 s.
      - wait: 2m
    checks:
      - controllers-catch-up
      - jobs-done

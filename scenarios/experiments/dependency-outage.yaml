name: dependency-outage
description: >-
  The calls of each workload to each other one fail for longer than its probes tolerate. It is not restarted,
  recovers by itself, and does not acknowledge what it then loses.
promise: kubernetes.survives-dependency-outage
clients: {pause: 200ms}
steps:
  - faults:
      - calls: {from: $all, to: $each, are: refused}
    checks:
      - caller-not-restarted
  - faults:
      - calls: {from: $all, to: $each, are: unanswered}
    optional: true
    checks:
      - caller-not-restarted
  - faults:
      - calls: {from: $all, to: $each, are: reset}
    optional: true
    checks:
      - caller-not-restarted

name: dependency-outage
description: >-
  Calls between workloads fail for longer than the caller's probes tolerate. The caller is not restarted, recovers
  by itself, and loses nothing that it has acknowledged.
promise: kubernetes.survives-dependency-outage
clients: {pause: 200ms}
steps:
  - faults:
      - calls: {from: $all, to: $each, are: refused}
        until: settled
    checks:
      - caller-not-restarted
  - faults:
      - calls: {from: $all, to: $each, are: unanswered}
        until: settled
    optional: true
    checks:
      - caller-not-restarted
  - faults:
      - calls: {from: $all, to: $each, are: reset}
        until: settled
    optional: true
    checks:
      - caller-not-restarted

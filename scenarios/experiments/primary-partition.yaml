name: primary-partition
description: >-
  A network partition separates a primary from its peers, but not from its clients. Then a primary is frozen and
  resumes. Each time the store returns to one primary, and loses no more than its settings allow.
forEach: {store: {has: [failover]}}
promise: store.has-one-primary
before:
  - one-primary
steps:
  - faults:
      - partition-from-peers: {primary: $store}
        until: settled
    checks:
      - one-primary
  - faults:
      - freeze-node-of: {primary: $store}
        until: settled
    checks:
      - one-primary

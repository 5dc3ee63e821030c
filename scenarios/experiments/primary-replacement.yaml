name: primary-crash
description: >-
  The pod of a primary is killed in a store in which nothing promotes a replica.
  The primary returns with its data, and its replicas follow it again.
forEach: {store: {has: [fixed-primary, synced-writes]}}
before:
  - replicas-in-sync
steps:
  - faults:
      - kill: {primary: $store}
    checks:
      - primary-returns
      - replicas-in-sync
---
name: primary-shutdown
description: The same with a graceful shutdown, for a server that saves its data only then.
forEach: {store: {has: [fixed-primary], lacks: [synced-writes]}}
before:
  - replicas-in-sync
steps:
  - faults:
      - stop: {primary: $store}
    checks:
      - primary-returns
      - replicas-in-sync

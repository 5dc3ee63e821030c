name: node-failover
description: >-
  The node of a store's primary loses its power. A replica takes over in time, and clients are served again.
  Once the node is back, the old primary rejoins as a replica.
forEach: {store: {has: [failover]}}
before:
  - replicas-in-sync
  - commits-confirmed
  - settings-as-promised
steps:
  - faults:
      - stop-node-of: {primary: $store}
        until: settled
    checks:
      - replica-takeover
      - served-again
      - primary-rejoins
      - one-primary

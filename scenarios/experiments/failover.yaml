name: failover
description: >-
  The primary of a store is killed and kept down. A replica takes over in time, and clients are served again.
  Once the old primary may start, it rejoins as a replica.
forEach: {store: {has: [failover]}}
before:
  - replicas-in-sync
  - commits-confirmed
  - settings-as-promised
steps:
  - faults:
      - crash: {primary: $store}
        until: settled
    checks:
      - replica-takeover
      - served-again
      - primary-rejoins
      - one-primary

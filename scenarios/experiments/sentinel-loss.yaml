name: sentinel-loss
description: >-
  Sentinels are killed and kept down until the rest cannot agree on a failover. Once they are back, all Sentinels
  find the primary, its replicas and each other again.
forEach: {store: {has: [failover, sentinels]}}
before:
  - replicas-in-sync
  - sentinel-quorum
steps:
  - faults:
      - crash: {most-sentinels: $store}
        until: settled
    checks:
      - sentinel-quorum

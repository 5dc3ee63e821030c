name: sentinel-loss
description: >-
  So many Sentinels are killed and kept down that the others cannot agree on a failover.
  Once they may start, all find the primary, its replicas and each other again.
forEach: {store: {has: [failover, sentinels]}}
before:
  - replicas-in-sync
  - sentinel-quorum
steps:
  - faults:
      - crash: {most-sentinels: $store}
    checks:
      - sentinel-quorum

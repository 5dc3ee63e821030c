name: quorum-loss
description: >-
  So many members are kept down that the others have no quorum, for longer than their liveness probes tolerate.
  Nothing is acknowledged meanwhile. Once the members may start, clients are served again in time.
forEach: {store: {has: [voters]}}
before:
  - members-agree
  - stream-replicas
steps:
  - faults:
      - crash: {majority: $store}
    checks:
      - nothing-acknowledged
      - survivors-keep-running
      - served-again
      - members-catch-up

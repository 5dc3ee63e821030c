name: quorum-loss
description: >-
  Members are kept down until the rest has no quorum, for longer than liveness probes tolerate. No write is
  acknowledged meanwhile. Once the members are back, clients are served again in time.
forEach: {store: {has: [voters]}}
before:
  - members-agree
  - stream-replicas
steps:
  - faults:
      - crash: {majority: $store}
        until: settled
    checks:
      - nothing-acknowledged
      - survivors-keep-running
      - served-again
      - members-catch-up

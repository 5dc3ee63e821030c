name: voter-loss
description: >-
  Each member of a store that votes is killed in turn and kept down, the leader first.
  The others serve clients again in time, and the member catches up once it may start.
forEach: {store: {has: [voters]}}
before:
  - members-agree
  - stream-replicas
steps:
  - faults:
      - crash: {each: $store}
    checks:
      - served-again
      - survivors-keep-running
      - members-catch-up

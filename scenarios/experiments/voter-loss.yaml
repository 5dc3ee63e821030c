name: voter-loss
description: >-
  Each voting member of a store is killed in turn and kept down, the leader first. The other members serve clients
  again in time, and the killed member catches up once it is back.
forEach: {store: {has: [voters]}}
before:
  - members-agree
  - stream-replicas
steps:
  - faults:
      - crash: {each: $store}
        until: settled
    checks:
      - served-again
      - survivors-keep-running
      - members-catch-up

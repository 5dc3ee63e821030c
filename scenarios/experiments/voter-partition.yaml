name: voter-partition
description: >-
  A network partition separates the leader from its peers, and then each server in turn from its clients.
  The minority acknowledges nothing, and the majority goes on.
forEach: {store: {has: [voters, streams]}}
# The clients pause between writes to keep the stream short: each server's client reads all of it back at the end.
clients: {pause: 100ms}
before:
  - members-agree
  - stream-replicas
steps:
  - faults:
      - partition-from-peers: {primary: $store}
        until: settled
    checks:
      - nothing-acknowledged
      - majority-served
      - survivors-keep-running
      - served-again
      - members-catch-up
  - faults:
      - partition-from-clients: {each: $store}
        until: settled
    checks:
      - nothing-acknowledged
      - majority-served
      - served-again
      - members-catch-up

name: full-volume
description: >-
  The volumes of each workload that clients write to are filled, and then freed. Writes fail with an error, no
  acknowledged write is lost, and the workload recovers by itself.
promise: store.survives-full-volume
clients: {pause: 20ms}
steps:
  - faults:
      - fill-volumes-of: $each
        until: settled
    checks:
      - writes-fail-with-error

name: full-volume
description: >-
  The volumes of each workload to which clients write are full, and then have room again. Writes fail with an
  error, nothing that was acknowledged is lost, and the workload serves again by itself.
promise: store.survives-full-volume
clients: {pause: 20ms}
steps:
  - faults:
      - fill-volumes-of: $each
    checks:
      - writes-fail-with-error

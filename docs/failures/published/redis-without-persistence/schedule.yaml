name: primary-restarts-at-once
description: crashes the Redis primary, which restarts at once
steps:
  - faults: [{crash: {primary: redis}, for: 0s}]

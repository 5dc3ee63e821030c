name: primary-restarts-at-once
steps:
  - faults: [{crash: {primary: redis}, for: 0s}]

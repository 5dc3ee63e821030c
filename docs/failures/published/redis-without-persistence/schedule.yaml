name: primary-restarts-at-once
steps:
  - faults: [{hold: {primary: redis}, for: 0s}]

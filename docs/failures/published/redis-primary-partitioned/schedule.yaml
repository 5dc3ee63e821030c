name: primary-is-cut-off
steps:
  - faults: [{partition-from-peers: {primary: redis}, until: {new-primary: redis}, atMost: 30s}]

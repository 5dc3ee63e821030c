name: primary-is-cut-off
steps:
  - faults: [{cut-from-peers: {primary: redis}, until: {new-primary: redis}, atMost: 30s}]

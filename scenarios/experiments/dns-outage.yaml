name: dns-outage
description: >-
  DNS lookups fail, and a pod of each workload is replaced during the outage. Everything recovers by itself, and
  no store is left with two primaries.
promise: kubernetes.survives-dns-outage
steps:
  - faults:
      - dns-outage
      - kill: {replica: $all}
    meanwhile:
      - await-settled
      # The outage lasts longer than resolvers and clients commonly cache a name.
      - wait: 30s
    checks:
      - new-pods-start
      - stores-have-one-primary

name: known
steps:
  - faults:
      - {id: a, dns-outage, for: 20s}
      - {crash: pool-db, after: {began: a}, plus: 3s, for: 8s}
promise: works

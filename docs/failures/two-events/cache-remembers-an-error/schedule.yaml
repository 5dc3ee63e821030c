name: known
steps:
  - faults:
      - {id: a, kill: miss-cache, plus: 10s}
      - {crash: miss-db, after: {began: a}, plus: 1s, for: 20s}
promise: works

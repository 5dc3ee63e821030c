name: known
steps:
  - faults:
      - {id: a, kill: miss-cache, plus: 10s}
      - {hold: miss-db, after: {began: a}, plus: 1s, for: 20s}
promise: works

name: known
steps:
  - faults:
      - {id: a, crash: ids-db, for: 20s}
      - {kill: ids-web, after: {began: a}, plus: 2s}
promise: works

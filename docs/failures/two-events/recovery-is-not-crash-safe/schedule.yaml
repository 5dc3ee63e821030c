name: known
steps:
  - faults:
      - {id: a, kill: redo-web}
      - {kill: redo-web, after: {began: a}, plus: 6s}
promise: works

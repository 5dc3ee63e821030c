name: known
steps:
  - faults:
      - {id: a, fill-volumes-of: pack-web, for: 20s}
      - {restart: pack-web, after: {began: a}, plus: 5s}
promise: works

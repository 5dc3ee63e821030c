name: procedures
description: >-
  The commands in `procedures` of the contract are run as they are printed. Each succeeds and has its documented
  effect. Before the changes are reverted, the deployment is ready and all clients are served.
promise: kubernetes.rolling-restart
clients: {pause: 200ms}
steps:
  - faults:
      - run-procedures
    meanwhile:
      - await-steady

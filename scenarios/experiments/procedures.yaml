experiments:
  - name: procedures
    description: >-
      The commands in `procedures` of the contract are run as they are printed. Each succeeds and has its documented
      effect, and the deployment is ready before the changes are reverted.
    promise: kubernetes.rolling-restart
    clients: {pause: 200ms}
    steps:
      - faults:
          - run-procedures
        meanwhile:
          - await-steady

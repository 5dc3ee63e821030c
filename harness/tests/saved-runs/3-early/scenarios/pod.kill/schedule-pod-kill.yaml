experiments:
  - name: pod-kill
    steps:
      - faults:
          - {kill: till}
        meanwhile: [await-steady]

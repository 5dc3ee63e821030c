name: helm
description: >-
  Helm tests the installed charts, upgrades them to themselves, rolls them back and uninstalls them. Each command
  succeeds with its hooks, and clients are served until the uninstallation.
promise: kubernetes.upgrades
before:
  - helm-tests-pass
steps:
  - faults:
      - reapply
  - faults:
      - helm-rollback
  - helm-uninstalls

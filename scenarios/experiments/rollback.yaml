name: rollback
description: >-
  Bad releases are rolled out and rolled back in turn: three whose pods do not start, one that starts, and one
  whose database migration fails halfway. The old pods go on serving.
promise: kubernetes.rolls-back
checks:
  - quorum-during-rollout
steps:
  - faults:
      - bad-release: {of: $all, defect: image}
    checks: [rollback-possible]
  - faults:
      - bad-release: {of: $all, defect: program}
    checks: [rollback-possible]
  - faults:
      - bad-release: {of: $all, defect: settings}
    checks: [rollback-possible]
  - faults:
      - bad-release: {of: $all, defect: unnoticed}
    checks: [rollback-possible]
  - faults:
      - fail-migrations
    checks: [rollback-possible]

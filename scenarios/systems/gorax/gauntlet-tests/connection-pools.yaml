# yaml-language-server: $schema=../../../experiments/test.schema.json
# The last step fails, which the contract expects (finding 11). The steps before it show that the scripts work.
name: production
description: PostgreSQL accepts the connections of all pools at once, at the maximum of the HPAs and during a rollout.
promise: scaling.production
overlays: [production]
impact: read-only
steps:
  - run: {command: [sh, connection-pools/needed.sh, prod], expect: {stdout: {$atLeast: 1}}}
  - run: {command: [sh, connection-pools/open.sh, '80'], timeout: 2m}
  - run: {command: [sh, -c, 'sh connection-pools/open.sh $(sh connection-pools/needed.sh prod)'], timeout: 2m}
---
name: staging
description: PostgreSQL accepts the connections of all pools at once, at the maximum of the HPAs and during a rollout.
promise: scaling.staging
overlays: [staging]
impact: read-only
steps:
  - run: {command: [sh, connection-pools/needed.sh, staging], expect: {stdout: {$atLeast: 1}}}
  - run: {command: [sh, connection-pools/open.sh, '80'], timeout: 2m}
  - run: {command: [sh, -c, 'sh connection-pools/open.sh $(sh connection-pools/needed.sh staging)'], timeout: 2m}

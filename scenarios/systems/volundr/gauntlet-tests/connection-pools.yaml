# yaml-language-server: $schema=../../../experiments/test.schema.json
description: PostgreSQL accepts the connections of all pools at once, at the maximum of the HPA and during a rollout.
promise: database.connections
overlays: [production, alternatives, development]
impact: read-only
steps:
  - run: {command: [sh, connection-pools/needed.sh], expect: {stdout: {$atLeast: 1}}}
  - run: {command: [sh, -c, 'sh connection-pools/open.sh $(sh connection-pools/needed.sh)'], timeout: 2m}

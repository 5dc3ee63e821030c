# yaml-language-server: $schema=../../../experiments/test.schema.json
description: A replica loses its power right after the start, and returns as a replica.
promise: primary
overlays: [sentinel]
atStart: true
steps:
  - faults: [{stop-node-of: {replica: board}}]

# yaml-language-server: $schema=../../../experiments/test.schema.json
description: A replica knows its role after a power loss, also if it has only just got it (finding 55).
promise: redis.init
overlays: [production]
atStart: true
steps:
  - faults: [{stop-node-of: {replica: cordum-redis}}]
    recoversWithin: 2m

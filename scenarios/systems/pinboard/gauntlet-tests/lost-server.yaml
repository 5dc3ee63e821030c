# yaml-language-server: $schema=../../../experiments/test.schema.json
description: A web server is replaced in time, also if its replacement crashes while Redis refuses connections.
promise: replacement
overlays: [notes]
steps:
  - faults: [{kill: web}]
    meanwhile: [{await-ready: {workload: web, within: 30s}}]
  - faults:
      - {calls: {from: web, to: redis, are: refused}, until: {began: crash}}
      - {id: loss, kill: web}
      - {id: crash, crash: {same-pod: loss}, for: 1s}

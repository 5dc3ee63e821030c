# yaml-language-server: $schema=../../../experiments/test.schema.json
description: The steps of deploy/k8s/migrate lead from base.yaml to production, with all keys, messages and jobs (finding 35).
promise: migration
overlays: [production]
# The stubs have to run for the images that kubectl applies.
needs: {cluster: [restore-data, map-images]}
# The stores are replaced by others with other addresses.
impact: data-loss
steps:
  - run: {command: [sh, migration/start-from-base.sh], timeout: 6m}
  - apply: {file: data/redis-client.yaml}
  - apply: {file: data/nats-client.yaml}
  - apply: {file: migration/api-client.yaml}
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, ping, --development], retry: true, timeout: 2m}
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, write, --development]}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, ping, --development], retry: true, timeout: 2m}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, write, --development], timeout: 1m}

  # One job has finished before the migration, and another one still waits for a scheduler.
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, submit, finished]}
  - exec:
      in: {pod: api-client}
      command: [sh, /scripts/jobs.sh, show, finished]
      # It has ended exactly once.
      expect: &succeeded {stdout: {state: SUCCEEDED, ends: 1}}
      retry: true
  - run: {command: [kubectl, scale, deployment/cordum-scheduler, --replicas=0]}
  - error: {resource: {kind: Pod, metadata: {labels: {app: cordum-scheduler}}}, timeout: 1m}
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, submit, waiting]}

  - run: {command: [sh, migration/migrate.sh], timeout: 10m}
  - await-steady

  # No pod of a development store is left for the Services to select.
  - error:
      resource: {kind: Pod, metadata: {name: {$matches: '^(redis|nats)-'}, labels: {app: {$matches: '^(redis|nats)$'}}}}
      timeout: 5s
  - exec: {in: {pod: redis-client}, command: [sh, /scripts/data.sh, verify]}
  - exec: {in: {pod: nats-client}, command: [sh, /scripts/data.sh, verify], timeout: 1m}
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, show, finished], expect: *succeeded}
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, show, waiting], expect: *succeeded, retry: true, timeout: 1m}
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, submit, new]}
  - exec: {in: {pod: api-client}, command: [sh, /scripts/jobs.sh, show, new], expect: *succeeded, retry: true}

overlays: {production: {path: redis.yaml}}
credentials:
  - {workload: redis, password: {secret: redis-users, key: default}}

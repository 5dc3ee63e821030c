namespace: notes
resources: [namespace.yaml, postgres.yaml, redis.yaml, web.yaml, worker.yaml]

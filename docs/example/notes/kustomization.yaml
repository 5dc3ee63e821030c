# Gives the program a Redis for notes, and a liveness probe.
resources: [../fixed, redis.yaml]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: visits}
      spec:
        template:
          spec:
            containers:
              - name: visits
                env: [{name: REDIS, value: "redis:6379"}]
                livenessProbe: {httpGet: {port: 8080}, periodSeconds: 3, timeoutSeconds: 3}

apiVersion: v1
kind: LimitRange
metadata:
  name: memory-cap
  namespace: cordum
spec:
  limits:
    - type: Container
      max: {memory: 2Gi}

apiVersion: v1
kind: LimitRange
metadata:
  name: limits
  namespace: gorax-prod
spec:
  limits:
    - type: Container
      max: {memory: 1Gi}
      default: {memory: 512Mi}
      defaultRequest: {memory: 64Mi}

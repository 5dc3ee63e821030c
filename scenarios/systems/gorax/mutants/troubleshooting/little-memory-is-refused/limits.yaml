apiVersion: v1
kind: LimitRange
metadata:
  name: limits
  namespace: gorax-prod
spec:
  limits:
    - type: Container
      min: {memory: 16Mi}
      default: {memory: 512Mi}
      defaultRequest: {memory: 64Mi}

apiVersion: v1
kind: LimitRange
metadata:
  name: limits
  namespace: gorax-prod
spec:
  limits:
    - type: Container
      min: {cpu: 20m}
      default: {cpu: 500m}
      defaultRequest: {cpu: 100m}

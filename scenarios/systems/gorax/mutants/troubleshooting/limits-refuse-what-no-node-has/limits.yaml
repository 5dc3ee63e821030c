apiVersion: v1
kind: LimitRange
metadata:
  name: limits
  namespace: gorax-prod
spec:
  limits:
    - type: Container
      max: {cpu: "4"}
      default: {cpu: 500m}
      defaultRequest: {cpu: 100m}

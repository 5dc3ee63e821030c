apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres
  namespace: gorax-prod
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: postgres}

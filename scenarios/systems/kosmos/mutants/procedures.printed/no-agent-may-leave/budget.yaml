apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: agents
  namespace: kosmos-core
spec:
  maxUnavailable: 0
  selector: {}

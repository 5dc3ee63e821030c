apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: session-b
  namespace: volundr
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: session, session: b}

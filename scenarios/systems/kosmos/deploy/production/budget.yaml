# 17: a drain must leave one pod of Zeus, also when the autoscaler has only two and they share a node.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zeus-orchestrator
  namespace: kosmos-core
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app: zeus-orchestrator

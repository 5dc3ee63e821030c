# 5: drains evict one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-follower
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: redis, role: follower}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: frontend
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: guestbook, tier: frontend}

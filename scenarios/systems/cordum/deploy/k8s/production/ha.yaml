# PodDisruptionBudgets: one pod of each service may be unavailable; the data stores keep quorum and data.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-api-gateway
  namespace: cordum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: cordum-api-gateway
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-scheduler
  namespace: cordum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: cordum-scheduler
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-workflow-engine
  namespace: cordum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: cordum-workflow-engine
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-safety-kernel
  namespace: cordum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: cordum-safety-kernel
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-dashboard
  namespace: cordum
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: cordum-dashboard
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-nats
  namespace: cordum
spec:
  minAvailable: 2
  selector:
    matchLabels:
      app: nats
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cordum-redis
  namespace: cordum
spec:
  minAvailable: 4
  selector:
    matchLabels:
      app: redis
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: cordum-api-gateway
  namespace: cordum
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: cordum-api-gateway
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
    - type: Resource
      resource:
        name: memory
        target:
          type: Utilization
          averageUtilization: 80
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: cordum-scheduler
  namespace: cordum
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: cordum-scheduler
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
    - type: Resource
      resource:
        name: memory
        target:
          type: Utilization
          averageUtilization: 80

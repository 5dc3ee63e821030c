# `edge` and `relay` take three nodes each, and share a PDB.
apiVersion: apps/v1
kind: Deployment
metadata: {name: edge}
spec:
  replicas: 3
  selector: {matchLabels: {app: edge}}
  template:
    metadata: {labels: {app: edge, tier: front}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: edge}}}
      containers:
        - {name: main, image: busybox, command: [sh, -c, "trap exit TERM; sleep 1d & wait"]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: relay}
spec:
  replicas: 3
  selector: {matchLabels: {app: relay}}
  template:
    metadata: {labels: {app: relay, tier: front}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: relay}}}
      containers:
        - {name: main, image: busybox, command: [sh, -c, "trap exit TERM; sleep 1d & wait"]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: front}
spec: {maxUnavailable: 1, selector: {matchLabels: {tier: front}}}
---
# Its PDB protects nothing. With nine such pods on four nodes, the fullest node has one of each workload.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  replicas: 3
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: worker}}}
      containers:
        - {name: main, image: busybox, command: [sh, -c, "trap exit TERM; sleep 1d & wait"]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: worker}
spec: {maxUnavailable: 100%, selector: {matchLabels: {app: worker}}}
---
# Its PDB has no pod to evict.
apiVersion: apps/v1
kind: Deployment
metadata: {name: idle}
spec:
  replicas: 0
  selector: {matchLabels: {app: idle}}
  template:
    metadata: {labels: {app: idle}}
    spec:
      containers:
        - {name: main, image: busybox, command: [sh, -c, "trap exit TERM; sleep 1d & wait"]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: idle}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: idle}}}

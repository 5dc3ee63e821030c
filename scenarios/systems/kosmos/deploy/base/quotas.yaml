# Quota and limits of kosmos-core are the document's. For the other namespaces it gives two values each, in a table: their names
# and default limits were chosen here. Defaults are required, since a quota on limits rejects pods that have none.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: kosmos-core-quota
  namespace: kosmos-core
spec:
  hard:
    requests.cpu: "6"
    requests.memory: 12Gi
    limits.cpu: "8"
    limits.memory: 16Gi
    pods: "50"
    services: "20"
    persistentvolumeclaims: "10"
---
apiVersion: v1
kind: LimitRange
metadata:
  name: kosmos-default-limits
  namespace: kosmos-core
spec:
  limits:
    - type: Container
      default: {cpu: 500m, memory: 512Mi}
      defaultRequest: {cpu: 100m, memory: 128Mi}
    - type: Container
      max: {cpu: "2", memory: 4Gi}
      min: {cpu: 50m, memory: 64Mi}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: kosmos-db-quota
  namespace: kosmos-db
spec:
  hard:
    limits.cpu: "4"
    limits.memory: 12Gi
---
apiVersion: v1
kind: LimitRange
metadata:
  name: kosmos-default-limits
  namespace: kosmos-db
spec:
  limits:
    - type: Container
      default: {cpu: 100m, memory: 128Mi}
      defaultRequest: {cpu: 50m, memory: 64Mi}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: kosmos-observability-quota
  namespace: kosmos-observability
spec:
  hard:
    limits.cpu: "2"
    limits.memory: 4Gi
---
apiVersion: v1
kind: LimitRange
metadata:
  name: kosmos-default-limits
  namespace: kosmos-observability
spec:
  limits:
    - type: Container
      default: {cpu: 100m, memory: 128Mi}
      defaultRequest: {cpu: 50m, memory: 64Mi}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: kosmos-ingress-quota
  namespace: kosmos-ingress
spec:
  hard:
    limits.cpu: "1"
    limits.memory: 2Gi
---
apiVersion: v1
kind: LimitRange
metadata:
  name: kosmos-default-limits
  namespace: kosmos-ingress
spec:
  limits:
    - type: Container
      default: {cpu: 100m, memory: 128Mi}
      defaultRequest: {cpu: 50m, memory: 64Mi}

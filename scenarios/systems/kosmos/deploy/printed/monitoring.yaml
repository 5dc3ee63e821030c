apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: kosmos-agents
  namespace: kosmos-observability
spec:
  selector:
    matchLabels:
      app.kubernetes.io/part-of: kosmos
  namespaceSelector:
    matchNames: [kosmos-core]
  endpoints:
    - port: metrics
      interval: 30s
      path: /metrics
---
# The table of key metrics as rules. Metric, threshold and severity are the document's, the names are not.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: kosmos-key-metrics
  namespace: kosmos-observability
spec:
  groups:
    - name: kosmos
      rules:
        - alert: KosmosPodFailed
          expr: kube_pod_status_phase{phase="Failed"} > 0
          for: 5m
          labels: {severity: critical}
        - alert: KosmosReplicasUnavailable
          expr: kube_deployment_status_replicas_unavailable > 0
          for: 10m
          labels: {severity: warning}
        - alert: KosmosNodeMemoryLow
          expr: node_memory_MemAvailable_bytes < 1 * 1024 ^ 3
          for: 0s
          labels: {severity: critical}
        - alert: KosmosNodeDiskLow
          expr: node_filesystem_avail_bytes < 10 * 1024 ^ 3
          for: 0s
          labels: {severity: warning}
        - alert: KosmosContainerRestarts
          expr: increase(kube_pod_container_status_restarts_total[1h]) > 5
          for: 0s
          labels: {severity: warning}

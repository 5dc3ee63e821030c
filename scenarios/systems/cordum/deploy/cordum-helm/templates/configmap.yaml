apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "cordum.metadata" "cordum-config" | nindent 2 }}
data:
  pools.yaml: |
    topics:
      job.default: default
      job.batch: batch
  timeouts.yaml: |
    dispatch_timeout_seconds: 30
    running_timeout_seconds: 60
    reconciler_interval_seconds: 5
  safety.yaml: |
    default: allow
    rules:
      - topic: job.forbidden
        decision: deny

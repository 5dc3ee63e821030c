{{- if include "cordum.hasNats" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "cordum.metadata" "cordum-nats-config" | nindent 2 }}
data:
  nats.conf: |
    port: 4222
    jetstream {
      store_dir: /data/jetstream
      sync_interval: "1s"
    }
{{- end }}

{{/* Whether a part is deployed: not where an external one is named. Empty means no. */}}
{{- define "cordum.hasNats" -}}{{ if and .Values.nats.enabled (not .Values.external.natsUrl) }}yes{{ end }}{{- end -}}
{{- define "cordum.hasRedis" -}}{{ if and .Values.redis.enabled (not .Values.external.redisUrl) }}yes{{ end }}{{- end -}}

{{/* The name of an object and the label of its pods. */}}
{{- define "cordum.metadata" -}}
name: {{ . }}
labels: {app: {{ . }}, app.kubernetes.io/part-of: cordum}
{{- end -}}

{{/* What the pods of every part have, for a user id. */}}
{{- define "cordum.pod" -}}
serviceAccountName: cordum
securityContext:
  runAsNonRoot: true
  runAsUser: {{ . }}
  runAsGroup: {{ . }}
  fsGroup: {{ . }}
  seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{/* Both probes, for a handler such as `tcpSocket: {port: 1}`. */}}
{{- define "cordum.probes" -}}
readinessProbe: { {{ . }}, periodSeconds: 5, timeoutSeconds: 3}
livenessProbe: { {{ . }}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 3, failureThreshold: 6}
{{- end -}}

{{/* The services of the control plane: their settings in the values, ports, probe, and files of the ConfigMap. */}}
{{- define "cordum.controlPlane" -}}
api-gateway:
  values: gateway
  ports: {grpc: 8080, http: 8081, metrics: 9092}
  probe: "httpGet: {path: /health, port: http}"
  files: [pools.yaml]
scheduler:
  values: scheduler
  ports: {metrics: 9090}
  probe: "httpGet: {path: /metrics, port: metrics}"
  files: [pools.yaml, timeouts.yaml]
{{- if not .Values.external.safetyKernelAddr }}
safety-kernel:
  values: safetyKernel
  ports: {grpc: 50051}
  probe: "grpc: {port: 50051}"
  files: [safety.yaml]
{{- end }}
workflow-engine:
  values: workflowEngine
  ports: {http: 9093}
  probe: "httpGet: {path: /health, port: http}"
  files: [timeouts.yaml]
context-engine:
  values: contextEngine
  ports: {grpc: 50070}
  probe: "grpc: {port: 50070}"
  files: []
{{- end -}}

{{/* A store with one pod, which a PVC follows where it has one. */}}
{{- define "cordum.store" -}}
{{- if .persistence.enabled }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "cordum.metadata" .name | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ .persistence.size }}}}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "cordum.metadata" .name | nindent 2 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: {{ .name }}}}
  template:
    metadata: {labels: {app: {{ .name }}, app.kubernetes.io/part-of: cordum}}
    spec:
      {{- include "cordum.pod" .user | nindent 6 }}
      containers:
        - name: {{ .name }}
          image: {{ .image }}
          args: {{ toJson .args }}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false}
          ports: [{name: client, containerPort: {{ .port }}}]
          {{- include "cordum.probes" "tcpSocket: {port: client}" | nindent 10 }}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: 500m, memory: 512Mi}}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if .configMap }}
            - {name: config, mountPath: /etc/{{ .name }}, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          {{- if .persistence.enabled }}
          persistentVolumeClaim: {claimName: {{ .name }}}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- if .configMap }}
        - {name: config, configMap: {name: {{ .configMap }}}}
        {{- end }}
{{- end -}}

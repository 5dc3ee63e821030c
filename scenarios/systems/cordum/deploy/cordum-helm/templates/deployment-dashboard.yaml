apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "cordum.metadata" "cordum-dashboard" | nindent 2 }}
spec:
  replicas: {{ .Values.dashboard.replicaCount }}
  selector: {matchLabels: {app: cordum-dashboard}}
  template:
    metadata: {labels: {app: cordum-dashboard, app.kubernetes.io/part-of: cordum}}
    spec:
      {{- include "cordum.pod" 65532 | nindent 6 }}
      containers:
        - name: dashboard
          image: {{ .Values.global.image.repository }}-dashboard:{{ .Values.global.image.tag }}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false}
          ports: [{name: http, containerPort: 8080}]
          env:
            - {name: GATEWAY_URL, value: "http://cordum-api-gateway:8081"}
            - {name: API_KEY, valueFrom: {secretKeyRef: {name: cordum-secrets, key: API_KEY}}}
          {{- include "cordum.probes" "httpGet: {path: /, port: http}" | nindent 10 }}
          resources: {{ toJson .Values.dashboard.resources }}

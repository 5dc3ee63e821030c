{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "cordum.metadata" "cordum" | nindent 2 }}
  {{- with .annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .tls }}
  tls: {{ toJson . }}
  {{- end }}
  rules:
    - http:
        paths:
          - {path: /api/v1, pathType: Prefix, backend: {service: {name: cordum-api-gateway, port: {name: http}}}}
          - {path: /health, pathType: Exact, backend: {service: {name: cordum-api-gateway, port: {name: http}}}}
      {{- with .api.host }}
      host: {{ . }}
      {{- end }}
    - http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: cordum-dashboard, port: {name: http}}}}
      {{- with .dashboard.host }}
      host: {{ . }}
      {{- end }}
{{- end }}
{{- end }}

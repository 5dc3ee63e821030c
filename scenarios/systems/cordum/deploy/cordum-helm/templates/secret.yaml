apiVersion: v1
kind: Secret
metadata:
  {{- include "cordum.metadata" "cordum-secrets" | nindent 2 }}
stringData:
  API_KEY: {{ required "secrets.apiKey is required" .Values.secrets.apiKey | quote }}
  {{- with .Values.secrets.adminPassword }}
  CORDUM_ADMIN_PASSWORD: {{ quote . }}
  {{- end }}

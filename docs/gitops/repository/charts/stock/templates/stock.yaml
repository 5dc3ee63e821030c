apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-stock
data:
  namespace: {{ .Release.Namespace }}
  stock.json: {{ toJson .Values | quote }}

apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "cordum.metadata" "cordum" | nindent 2 }}
automountServiceAccountToken: false

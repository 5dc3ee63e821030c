# Argo CD runs a hook for upgrades at every sync, also the first, and never runs a test.
{{- range list "post-upgrade" "test" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  annotations:
    helm.sh/hook: {{ . }}
spec:
  template:
    spec:
      restartPolicy: Never
      volumes:
        - name: stock
          configMap:
            name: {{ $.Release.Name }}-stock
      containers:
        - name: count
          image: busybox:1.36
          command: [grep, apples, /stock/stock.json]
          volumeMounts: [{name: stock, mountPath: /stock}]
{{- end }}

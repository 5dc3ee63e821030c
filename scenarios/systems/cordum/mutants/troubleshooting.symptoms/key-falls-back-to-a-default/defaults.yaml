apiVersion: v1
kind: ConfigMap
metadata:
  name: cordum-defaults
  namespace: cordum
data:
  API_KEY: change-me

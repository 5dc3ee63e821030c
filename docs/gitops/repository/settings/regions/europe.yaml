apiVersion: v1
kind: ConfigMap
metadata: {name: europe}
data: {CURRENCY: EUR}

apiVersion: v1
kind: ConfigMap
metadata: {name: greeting}
data: {index.html: Welcome}
